#pragma once

#include <optional>
#include <string>

#include "eval/scoring.h"
#include "roles/coordinator/state/items.h"

namespace muster::roles::coordinator {

// What came of a settled item, for the server to keep: its value, its marks
// (wire/results/item_marks.h), and each vote beside the value, the one that gave it first, the
// others in order of digest. A failed item has only its mark and the cause, and a reopened one
// nothing. Pure.
//
//   scoring  its task's: the main metric decides whether the item is right, and a tie
//   wanted   agreeing votes, where not one trusted machine was enough
//   is_file  as for failure_of()
pb::ItemResult item_result(const Item& item, const eval::Scoring& scoring, size_t wanted,
                           bool is_file = false);

// Why the item has no score. None if it is open, or its value counts. A benchmark's prompt is cut
// to fit the model, as in lm-eval. If the task is a user's file, the item fails instead, because
// the cut removes its instructions. Every voter must report that cut, so no single one can fail it.
std::optional<std::string> failure_of(const Item& item, bool is_file);

// Whether the two best choices of a settled item are within the tolerance of each other, as the
// main metric compares them. False if that metric does not pick a choice.
bool is_tie(const Item& item, const eval::Scoring& scoring);

}  // namespace muster::roles::coordinator
