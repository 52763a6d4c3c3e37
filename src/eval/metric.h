#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "eval/item.h"
#include "eval/scoring.h"
#include "eval/task.h"

namespace muster::eval {

// Metrics, as the results file names them.
constexpr std::string_view kAcc = "acc", kAccNormRaw = "acc_norm_raw";

// One item judged: 1 when the most likely choice is the right one, else 0. Ties go to the lowest
// index.
struct ItemScore {
  double acc = 0;
  double acc_norm = 0;  // Likelihood per code point of the choice; an empty choice never wins.

  [[nodiscard]] double by(std::string_view metric) const {
    return metric == kAccNormRaw ? acc_norm : acc;
  }
};

// Nats of a choice as a metric compares them: for acc_norm_raw per code point of the choice, of
// which an empty one has none (minus infinity).
//
//   nats    a log-likelihood, or how far two of them may differ
//   length  of the choice in code points
double as_compared_by(std::string_view metric, double nats, int64_t length);
double as_compared_by(Measure measure, double nats, int64_t length);

// `responses` has one entry per request of the item (checked).
ItemScore score_item(const Item& item, const std::vector<Response>& responses);

// The indices of the choices that acc and acc_norm_raw take. `responses` as above.
struct Picks {
  size_t plain = 0, per_length = 0;
};
Picks picks_of(const Item& item, const std::vector<Response>& responses);

// Sum over count, in the order given; `values` is not empty (checked).
double mean(const std::vector<double>& values);

// Standard error of the mean from the sample variance (n - 1); none for a single value, which
// lm-eval prints as "N/A".
std::optional<double> mean_stderr(const std::vector<double>& values);

// A metric of a task over its items.
struct MetricValue {
  std::string name;
  double value = 0;
  std::optional<double> stderr_value;
};

// Their names, in the order of aggregate(). Which one stands for a task is the task's to say.
const std::vector<std::string>& metric_names();

// acc and acc_norm over the items, in item order. tinyBenchmarks' own acc_norm is an estimate by
// item response theory; the plain mean is therefore called acc_norm_raw.
std::vector<MetricValue> aggregate(const std::vector<ItemScore>& scores);

}  // namespace muster::eval
