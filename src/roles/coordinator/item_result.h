#pragma once

#include <string_view>

#include "eval/metric.h"
#include "roles/coordinator/items.h"

namespace muster::roles::coordinator {

// A settled item by its task's metrics.
eval::ItemScore score_of(const Item& item);

// What came of a settled item, for the server to keep: its value, its marks (wire/item_marks.h),
// and each vote beside the value, the one that gave it first, the others in order of digest. Pure.
//
//   metric  its task's main one: by it the item is right, and a tie
//   wanted  agreeing votes, where not one trusted machine was enough
pb::ItemResult item_result(const Item& item, std::string_view metric, size_t wanted);

// Whether the two best choices of a settled item are within the tolerance of each other, as the
// metric compares them.
bool is_tie(const Item& item, std::string_view metric);

}  // namespace muster::roles::coordinator
