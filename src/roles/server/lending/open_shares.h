#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "roles/server/state/situation.h"

namespace muster::roles::server {

// Decides how many machines each open job may have, and which it must give back. An open job never
// finishes by itself, and a machine that changes jobs loads another model and loses its cache.
//
// - An idle job keeps its machines. After kIdleGrace it gives back those that a closed job or
//   another researcher wants, and after kDormantAfter those that any job wants.
// - One researcher's open jobs, such as a model and its judge, divide their machines in groups of
//   --redundancy if there are enough. An idle job has its share until it is dormant.
// - A job that has work and lacks a group takes one from other open jobs: at once from an idle one,
//   and otherwise after that one's turn. The job that has waited longest goes first. It takes from
//   other researchers only if its own researcher has no group.
class OpenShares {
 public:
  static constexpr Duration kIdleGrace = seconds(5);  // Covers the pause between two turns.
  static constexpr Duration kDormantAfter = seconds(600);
  // A turn lasts until an item was settled in it, so that a slow load is not wasted.
  static constexpr Duration kMinTurn = Turns::kMinTurn, kMaxTurn = Turns::kMaxTurn;

  struct Plan {
    std::map<std::string, size_t> limits;                  // By job. Absent: no limit.
    std::map<std::string, std::set<std::string>> recalls;  // By job.
    bool depends_on_time = false;
  };
  // It costs one look at each job unless an open job has company. Then it also costs the number of
  // open jobs times the number of machines.
  [[nodiscard]] Plan plan(Instant now, const Situation& pool);

  // What plan() remembers of a job.
  struct History {
    std::optional<Instant> idle_since, starved_since, turn_since;
    int64_t settled_before_turn = 0;
  };

 private:
  std::map<std::string, History> histories_;
};

}  // namespace muster::roles::server
