#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "roles/coordinator/voting/judging.h"
#include "roles/coordinator/voting/votes.h"

// The one place that decides an item from its votes (docs/internals/voting.md).
namespace muster::roles::coordinator {

// What is known about one item. Facts are only added, and their order does not matter.
struct Ballot {
  std::vector<Vote> votes;
  std::set<std::string> distrusted;  // Machines whose votes count for nothing.
  // Machines that have contradicted an earlier answer, and whose own answer was not stored.
  std::set<std::string> objectors;
};

struct VotingRules {
  size_t votes = 2;              // That must agree.
  bool distinct_owners = false;  // The machines of one owner count once.
  // These two hold once nobody else can vote.
  bool counts_late = false;
  bool accepts_near_ties = false;
  std::string_view first_class{};  // It gives the value if it is among the supporters.
  std::function<bool(const Vote&)> stands_alone{};  // Whether that vote needs no second one.
};

// The value with which an item has settled, and the number of votes that it had then.
struct Settlement {
  const Vote* value = nullptr;
  size_t votes = 0;
};

// The part of a Decision that refers to no vote.
struct VoteCount {
  size_t support = 0;      // The supporters that count.
  size_t missing = 0;      // Further agreeing votes, unless `is_lone` is enough.
  size_t most_owners = 0;  // Behind one answer, late or not.
  double tolerance = kMinTolerance;
  bool is_disputed = false;  // Two standing votes do not support each other.
  // Two machines have differed by more than a near tie or a repair. One vote then settles nothing,
  // even if the other no longer stands.
  bool is_contradicted = false;
  bool was_repaired = false;
  bool is_lone = false;  // Votes are missing, but one of the supporters may stand alone.

  bool operator==(const VoteCount&) const = default;
};

// Its pointers refer to the ballot's votes.
struct Decision : VoteCount {
  // The votes that stand, by digest: each machine's latest, unless its text was repaired or it is
  // set aside. A machine without one may vote.
  std::vector<const Vote*> standing;
  // Those that support the leading answer. The first gives the value once no vote is missing.
  std::vector<const Vote*> supporters;
  std::vector<const Vote*> repaired;  // Their machines are to check the repair.
  // In a dispute: the owners behind each of the answers that most machines support.
  std::set<std::set<std::string>> leading_owners;
  Settlement settled;

  // How a standing vote relates to the settled value, or else to the leading answer.
  [[nodiscard]] Judgement judge(const Vote& vote) const;
};

// Pure. Its cost is quadratic in the number of votes.
Decision decide(const Ballot& ballot, const VotingRules& rules, Settlement settled = {});

}  // namespace muster::roles::coordinator
