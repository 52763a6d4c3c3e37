#pragma once

#include <span>

#include "eval/item.h"
#include "roles/coordinator/voting/votes.h"

namespace muster::roles::coordinator {

// How one vote on a settled item relates to the item's value.
struct Judgement {
  double tolerance = kMinTolerance;  // That it was compared with.
  bool agrees = false;
  // It disagrees, and an honest machine cannot be that far off. A vote can also be neither.
  bool is_outvoted = false;
  // Instead of that: only one vote, or only the machines of one other owner, contradict it. Either
  // side may be wrong.
  bool is_contested = false;
  // It is outvoted, its machine gave it in this run, and each vote has its own machine's numbers.
  bool is_charged = false;
};

// Use Decision::judge(). `value` has the item's tolerance, and `support` of the standing votes have
// settled it.
//
// The value may come from a machine that used up the whole tolerance, which can put an honest vote
// beyond it. So a vote is outvoted only if it also disagrees with every vote that supports the
// value. A vote for other generated tokens is outvoted only if it rejected the settled tokens as a
// draft, or if all votes for those rejected its own.
Judgement judgement_of(const Vote& vote, std::span<const Vote* const> standing, const Vote& value,
                       size_t support);

// What Vote::choices holds for these responses to the item.
uint64_t choices_of(const eval::Item& item, const std::vector<pb::Response>& responses);

}  // namespace muster::roles::coordinator
