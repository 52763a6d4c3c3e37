#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <string>

#include "base/rng.h"
#include "roles/server/state/situation.h"

namespace muster::roles::server {

// The fewest machines that can finish a job: one for each vote that its open items still need, of
// distinct owners as far as the pool has them. Each further machine costs another model load.
//
// The object is a snapshot for one decision. Building it visits each node at most once.
class VotingGroup {
 public:
  // The job's machines are its first members, except those that load too slowly. Both arguments
  // outlive the object.
  VotingGroup(const Situation& pool, const pb::JobRow& job);

  [[nodiscard]] const pb::JobRow& job() const { return *job_; }
  [[nodiscard]] bool is_full() const { return places_ == 0; }
  // Whether the job takes the next free machine, whatever was planned. That is so if it has lost a
  // member, has a dispute, or has begun to generate: long texts need all their voters at once.
  [[nodiscard]] bool is_urgent() const;

  // Both take a connected machine. add() returns false if the group has no place for it.
  [[nodiscard]] bool has_place_for(const std::string& machine) const;
  bool add(const std::string& machine);

 private:
  [[nodiscard]] bool fits(const std::string& machine) const;
  void take_place(const std::string& machine);
  [[nodiscard]] std::string owner_of_machine(const std::string& machine) const;

  const Situation* pool_;
  const pb::JobRow* job_;
  size_t places_;
  size_t loans_ = 0;              // During the whole run.
  std::set<std::string> owners_;  // Of the members, and of machines that have given their votes.
  size_t other_owners_ = 0;       // With a suitable machine. Counted only up to `places_`.
};

// The group that a machine should join, or null if none has a place for it. `groups` are of one
// researcher, oldest job first, and `machines` is how many that researcher has.
//
// The choice is random among the first few, so that machines cannot become partners by finishing
// together. It depends only on the arguments.
[[nodiscard]] VotingGroup* choose_group(std::span<VotingGroup> groups, const std::string& machine,
                                        size_t machines, const Rng& rng);

}  // namespace muster::roles::server
