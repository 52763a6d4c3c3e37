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

}  // namespace

double as_compared_by(Measure measure, double nats, int64_t length) {
  if (measure != Measure::kAccuracyPerLength) return nats;
  return length > 0 ? nats / static_cast<double>(length) : -std::numeric_limits<double>::infinity();
}

Picks picks_of(const Item& item, const std::vector<Response>& responses) {
  MUSTER_CHECK(responses.size() == item.requests.size());
  std::vector<double> plain, per_length;
  for (size_t i = 0; i < responses.size(); ++i) {
    plain.push_back(responses[i].loglikelihood);
    per_length.push_back(as_compared_by(Measure::kAccuracyPerLength, plain[i], item.lengths[i]));
  }
  return {arg_max(plain), arg_max(per_length)};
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

}  // namespace muster::eval
