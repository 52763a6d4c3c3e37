#include "eval/metric.h"

#include <cmath>
#include <limits>

#include "base/check.h"

namespace muster::eval {
namespace {

size_t arg_max(const std::vector<double>& values) {
  size_t best = 0;
  for (size_t i = 1; i < values.size(); ++i) {
    if (values[i] > values[best]) best = i;
  }
  return best;
}

MetricValue metric(std::string name, const std::vector<double>& values) {
  return {std::move(name), mean(values), mean_stderr(values)};
}

}  // namespace

double as_compared_by(std::string_view metric, double nats, int64_t length) {
  return as_compared_by(metric == kAccNormRaw ? Measure::kAccuracyPerLength : Measure::kAccuracy,
                        nats, length);
}

double as_compared_by(Measure measure, double nats, int64_t length) {
  if (measure != Measure::kAccuracyPerLength) return nats;
  return length > 0 ? nats / static_cast<double>(length) : -std::numeric_limits<double>::infinity();
}

Picks picks_of(const Item& item, const std::vector<Response>& responses) {
  MUSTER_CHECK(responses.size() == item.requests.size());
  std::vector<double> plain, per_length;
  for (size_t i = 0; i < responses.size(); ++i) {
    plain.push_back(responses[i].loglikelihood);
    per_length.push_back(as_compared_by(kAccNormRaw, plain[i], item.lengths[i]));
  }
  return {arg_max(plain), arg_max(per_length)};
}

ItemScore score_item(const Item& item, const std::vector<Response>& responses) {
  const Picks picks = picks_of(item, responses);
  const auto gold = static_cast<size_t>(item.gold);
  return {picks.plain == gold ? 1.0 : 0.0, picks.per_length == gold ? 1.0 : 0.0};
}

double mean(const std::vector<double>& values) {
  MUSTER_CHECK(!values.empty());
  double sum = 0;
  for (double value : values) sum += value;
  return sum / static_cast<double>(values.size());
}

std::optional<double> mean_stderr(const std::vector<double>& values) {
  if (values.size() < 2) return std::nullopt;
  const double centre = mean(values);
  double squares = 0;
  for (double value : values) squares += (value - centre) * (value - centre);
  const auto n = static_cast<double>(values.size());
  return std::sqrt(squares / (n - 1)) / std::sqrt(n);
}

std::vector<MetricValue> aggregate(const std::vector<ItemScore>& scores) {
  std::vector<double> acc, acc_norm;
  for (const ItemScore& score : scores) {
    acc.push_back(score.acc);
    acc_norm.push_back(score.acc_norm);
  }
  return {metric(metric_names()[0], acc), metric(metric_names()[1], acc_norm)};
}

const std::vector<std::string>& metric_names() {
  static const std::vector<std::string> names{std::string(kAcc), std::string(kAccNormRaw)};
  return names;
}

}  // namespace muster::eval
