#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "roles/coordinator/voting/decision.h"

namespace muster::roles::coordinator {

// The ballot of one item, and what decide() has last made of it. Scheduling reads that many times
// between two facts. Each new fact must be followed by recount().
class ItemVotes {
 public:
  // These two bound the ballot. No machine is asked for a vote that would exceed them.
  static constexpr size_t kMaxVoters = 10, kMaxVotesOfMachine = 10;
  // Five, or as many as it takes for `redundancy` to agree though one fewer are wrong.
  [[nodiscard]] static constexpr size_t most_asked(size_t redundancy) {
    return redundancy > 3 ? 2 * redundancy - 1 : 5;
  }

  enum class Added : uint8_t { kNew, kRepeat, kTooMany };
  // A machine has one vote per turn.
  Added add(Vote vote);
  // The machine is not asked again either. Returns whether that changes what is known.
  bool distrust(const std::string& machine);
  void add_objector(const std::string& machine) { ballot_.objectors.insert(machine); }
  // The machine may replace its standing vote.
  void ask_again(const std::string& machine) { asked_again_.push_back(machine); }
  void recount(const VotingRules& rules, Settlement settled = {});

  [[nodiscard]] const Ballot& ballot() const { return ballot_; }
  [[nodiscard]] const VoteCount& count() const { return count_; }
  [[nodiscard]] bool disputed() const { return count_.is_disputed; }
  // The votes that stand, by digest.
  [[nodiscard]] std::span<const Vote> all() const { return {ballot_.votes.data(), standing_}; }
  [[nodiscard]] size_t size() const { return standing_; }
  // The vote that would give the value. Null if none stands.
  [[nodiscard]] const Vote* leading() const {
    return standing_ == 0 ? nullptr : &ballot_.votes[leading_];
  }
  [[nodiscard]] const Vote* find(const std::string& machine) const;  // Null: none that stands.
  [[nodiscard]] bool has_owner(const std::string& owner) const;
  // The machine may not vote on the item any more.
  [[nodiscard]] bool has(const std::string& machine) const;
  // The standing votes whose machines may not vote again.
  [[nodiscard]] size_t final_votes() const;
  // The machine's text was repaired, and it has not checked that yet.
  [[nodiscard]] bool is_repaired(const std::string& machine) const;
  [[nodiscard]] bool awaits_recheck() const { return repaired_ > 0 || !asked_again_.empty(); }
  [[nodiscard]] bool has_asked_again() const { return !asked_again_.empty(); }

 private:
  [[nodiscard]] bool may_replace(const Vote& vote) const;
  [[nodiscard]] bool has_room_for(const std::string& machine) const;

  Ballot ballot_;  // Its votes begin with those that stand, and then those that were repaired.
  VoteCount count_;
  uint32_t standing_ = 0, repaired_ = 0, leading_ = 0;
  std::vector<std::string> asked_again_;
};

}  // namespace muster::roles::coordinator
