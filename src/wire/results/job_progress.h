#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>

#include "wire/pb.h"

namespace muster::wire {

// How far a running job is. The coordinator computes these figures, and the terminal, the website
// and the metrics show them unchanged.
struct Progress {
  int64_t total = 0;
  int64_t answered = 0;         // Items with at least one answer, including the settled ones.
  int64_t settled = 0;          // Items that need no further vote.
  double items_per_second = 0;  // An item with one of two votes counts as half. 0: unknown.
  std::optional<double> seconds_left;
  // Until every item has an answer. Only if the checks will take much longer.
  std::optional<double> seconds_to_first_score;
};

inline Progress progress_of(const pb::JobRow& row) {
  constexpr double kMaxValue = 1e9, kMuchLonger = 2;
  const auto plausible = [](bool is_known, double value) {
    return is_known && value >= 0 && value < kMaxValue ? std::optional(value) : std::nullopt;
  };
  const pb::Activity& activity = row.activity();
  Progress progress{
      .total = row.total_items(),
      .answered = std::max(row.settled_items(), std::min(activity.answered(), row.total_items())),
      .settled = row.settled_items(),
      .items_per_second = plausible(true, activity.items_per_second()).value_or(0),
      .seconds_left = plausible(activity.has_seconds_left(), activity.seconds_left())};
  const auto first = plausible(activity.has_seconds_to_answers(), activity.seconds_to_answers());
  if (first && progress.seconds_left.value_or(kMaxValue) > kMuchLonger * *first)
    progress.seconds_to_first_score = first;
  return progress;
}

}  // namespace muster::wire
