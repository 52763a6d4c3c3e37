#pragma once

#include <string>
#include <string_view>

#include "eval/tasks/floor.h"
#include "wire/pb.h"

namespace muster::wire {

using Metrics = google::protobuf::RepeatedPtrField<pb::Metric>;

// The traits of a metric of the task or group with this name. Results of release 1 store none:
// their metrics are proportions, and the main one is acc_norm_raw for tinyHellaswag, else acc.
pb::MetricTraits traits_of(std::string_view task, const pb::Metric& metric);

// The metric that stands for the task or group. Null for an unscored task, for a group that
// aggregates nothing, and if the metric could not be computed, which the task's note explains.
const pb::Metric* main_metric(const pb::TaskResult& task);
const pb::Metric* main_metric(const pb::GroupResult& group);

// Null if none has this name.
const pb::Metric* find_metric(const Metrics& metrics, std::string_view name);

// Requires pb::Metric::has_floor(). Its numbers are shares, whatever a foreign result has.
eval::Floor stored_floor(const pb::Metric& metric);
void set_floor(const eval::Floor& floor, pb::Metric& metric);

// The parts of pb::Metric::name: "exact_match" and "strict-match", or "acc" and "none".
struct MetricName {
  std::string metric, filter;
};
MetricName split_metric_name(std::string_view name);

// Whether the pool computes no metrics for the task, as for the lm-eval plugin's uploads.
bool is_unscored(const pb::TaskResult& task);

// Whether the metric's name says that it lies between 0 and 1. Some tasks scale such a metric to
// 100, so also look at its values.
bool is_share_metric(const pb::TaskResult& task, const pb::Metric& metric);

// Whether the score lies between 0 and 1, and higher is better.
bool is_share_score(const pb::TaskResult& task, const pb::Metric& metric);

// A share in percent, as in "32.5", or another score with four significant digits.
std::string score_number(double value, bool is_share);

// The same with its unit: "32.5%".
inline std::string score_text(double value, bool is_share) {
  return score_number(value, is_share) + (is_share ? "%" : "");
}

}  // namespace muster::wire
