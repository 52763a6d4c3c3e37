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
// - An idle job keeps its machines, unless it has been idle for kIdleGrace and a job that is not
//   one of its peers wants them.
// - Peers are one researcher's open jobs that had work within kDormantAfter, such as a model and
//   its judge. If there are enough machines, they divide them in groups of --redundancy, whether
//   they are idle or not.
// - A peer that has work and lacks a group takes one: at once from an idle peer, and otherwise
//   after that peer's turn. The one that has waited longest goes first.
class OpenShares {
 public:
  static constexpr Duration kIdleGrace = seconds(5);  // Covers the pause between two turns.
  static constexpr Duration kDormantAfter = seconds(600);
  // A turn lasts until an item was settled in it, so that a slow load is not wasted.
  static constexpr Duration kMinTurn = seconds(60), kMaxTurn = seconds(600);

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
