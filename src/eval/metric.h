#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "eval/item.h"
#include "eval/scoring.h"

namespace muster::eval {

// Nats of a choice as a measure compares them: for kAccuracyPerLength per code point of the choice,
// of which an empty one has none (minus infinity).
//
//   nats    a log-likelihood, or how far two of them may differ
//   length  of the choice in code points
double as_compared_by(Measure measure, double nats, int64_t length);

// The indices of the choices that kAccuracy and kAccuracyPerLength take. Ties go to the lowest
// index. `responses` has one entry per request of the item (checked).
struct Picks {
  size_t plain = 0, per_length = 0;
};
Picks picks_of(const Item& item, const std::vector<Response>& responses);

// Sum over count, in the order given; `values` is not empty (checked).
double mean(const std::vector<double>& values);

// Standard error of the mean from the sample variance (n - 1); none for a single value, which
// lm-eval prints as "N/A".
std::optional<double> mean_stderr(const std::vector<double>& values);

}  // namespace muster::eval
