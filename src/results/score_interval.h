#pragma once

#include <optional>

#include "eval/statistics/interval.h"
#include "wire/pb.h"

namespace muster::results {

// Two-sided intervals of a value, and where they come from.
struct ScoreInterval {
  eval::Interval wide, narrow;  // That hold the true value in 95 % and in 50 % of all samples.
  bool is_wilson = false;       // Else value -+ z * stderr.

  bool operator==(const ScoreInterval&) const = default;
};

// The intervals of a metric of a task or group. A proportion gets Wilson's. Any other metric needs
// a standard error. One that lies between 0 and 1 by its definition, such as avg@K of an accuracy,
// then gets Wilson's at its effective sample size, and the rest get the normal interval. If rows
// repeat a question, the standard error is that over the questions.
//
// The intervals of a subset are for the score of the full run. They have the finite population
// correction, so they shrink to nothing as the subset approaches the whole.
[[nodiscard]] std::optional<ScoreInterval> interval_of(const pb::TaskResult& task,
                                                       const pb::Metric& metric);

}  // namespace muster::results
