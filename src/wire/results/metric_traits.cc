#include "wire/results/metric_traits.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/lower_case.h"
#include "compat/results.h"
#include "eval/scoring.h"
#include "eval/text.h"

namespace muster::wire {
namespace {

const pb::Metric* main_among(std::string_view task, const Metrics& metrics) {
  for (const pb::Metric& metric : metrics) {
    if (traits_of(task, metric).is_main()) return &metric;
  }
  return nullptr;
}

// Results do not record a metric's range, and its value does not show it: a BLEU of 0.5 is out of
// 100. These parts of a name denote a share.
constexpr auto kShareWords =
    std::to_array<std::string_view>({"_acc_", "_accuracy_", "_exact_match_", "_em_", "_f1_",
                                     "_precision_", "_recall_", "_pass@", "_maj@", "_muster_"});

}  // namespace

pb::MetricTraits traits_of(std::string_view task, const pb::Metric& metric) {
  return metric.has_traits() ? metric.traits() : compat::traits_in_release_1(task, metric);
}

const pb::Metric* main_metric(const pb::TaskResult& task) {
  return main_among(task.task(), task.metrics());
}

const pb::Metric* main_metric(const pb::GroupResult& group) {
  return main_among(group.group(), group.metrics());
}

const pb::Metric* find_metric(const Metrics& metrics, std::string_view name) {
  for (const pb::Metric& metric : metrics) {
    if (metric.name() == name) return &metric;
  }
  return nullptr;
}

eval::Floor stored_floor(const pb::Metric& metric) {
  const pb::Floor& stored = metric.floor();
  const auto as_share = [](double value) { return value > 0 ? std::min(value, 1.0) : 0; };
  eval::Floor floor{.value = as_share(stored.value()), .is_exceeded = stored.is_exceeded()};
  if (pb::Floor::Control_IsValid(stored.control()))
    floor.control = static_cast<eval::Control>(stored.control());
  for (const double share : stored.option_shares()) floor.option_shares.push_back(as_share(share));
  return floor;
}

void set_floor(const eval::Floor& floor, pb::Metric& metric) {
  pb::Floor& stored = *metric.mutable_floor();
  stored.set_control(static_cast<pb::Floor::Control>(floor.control));
  stored.set_value(floor.value);
  stored.set_is_exceeded(floor.is_exceeded);
  stored.mutable_option_shares()->Assign(floor.option_shares.begin(), floor.option_shares.end());
}

MetricName split_metric_name(std::string_view name) {
  const size_t comma = name.find(',');
  if (comma == std::string_view::npos) return {std::string(name), "none"};
  return {std::string(name.substr(0, comma)), std::string(name.substr(comma + 1))};
}

bool is_unscored(const pb::TaskResult& task) {
  return task.metrics().empty() && task.output_type() == eval::to_string(eval::Output::kUnscored);
}

bool is_share_metric(const pb::TaskResult& task, const pb::Metric& metric) {
  const std::string name = lower("_" + split_metric_name(metric.name()).metric + "_");
  const auto is_in_name = [&](std::string_view word) {
    return name.find(word) != std::string::npos;
  };
  if (std::ranges::any_of(kShareWords, is_in_name)) return true;
  // Only a proportion has pass@K beside its avg@K.
  const std::string pass = eval::replace_all(metric.name(), "avg@", "pass@");
  return pass != metric.name() && find_metric(task.metrics(), pass) != nullptr;
}

bool is_share_score(const pb::TaskResult& task, const pb::Metric& metric) {
  const pb::MetricTraits traits = traits_of(task.task(), metric);
  return (traits.is_proportion() || is_share_metric(task, metric)) && !traits.lower_is_better() &&
         !traits.direction_is_unknown() && metric.value() >= 0 && metric.value() <= 1;
}

std::string score_number(double value, bool is_share) {
  return is_share ? fmt::format("{:.1f}", 100 * value) : fmt::format("{:.4g}", value);
}

}  // namespace muster::wire
