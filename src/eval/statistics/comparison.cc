#include "eval/statistics/comparison.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>
#include <string>

#include "base/check.h"
#include "eval/statistics/mcnemar.h"
#include "eval/statistics/normal_interval.h"
#include "eval/statistics/paired_bootstrap.h"
#include "eval/statistics/student.h"
#include "eval/statistics/tango_interval.h"
#include "eval/statistics/wilson_interval.h"

namespace muster::eval {
namespace {

Status check_values(const std::string& run, std::span<const double> values) {
  const auto bad = std::find_if_not(values.begin(), values.end(), can_resample);
  if (bad == values.end()) return {};
  return fail(Code::kUnsupported, "run " + run + ", item " + std::to_string(bad - values.begin()) +
                                      ": its value is not finite, or too large to compare");
}

// Smaller differences and widths are rounding errors.
constexpr double kNoWidth = 1e-12;

bool lie_in_unit_range(std::span<const double> values) {
  return std::ranges::all_of(values, [](double value) { return value >= 0 && value <= 1; });
}

double normal_p(double z) { return std::erfc(std::abs(z) / std::numbers::sqrt2); }

// The least that the signs of this many differences can show.
double least_p_of_signs(size_t changed) {
  return std::min(1.0, std::pow(0.5, static_cast<double>(changed) - 1));
}

// Gives an interval of shares a width if it has none; see compare().
void allow_for_other_items(const Coverage& coverage, Comparison& found) {
  if (!found.interval || found.interval->high - found.interval->low >= kNoWidth) return;
  const double others = wilson_interval(0, found.items, coverage.z).high, mean = found.difference;
  found.interval = Interval{mean - others * (1 + mean), mean + others * (1 - mean)};
  if (found.interval->low > 0 || found.interval->high < 0 || found.p_value >= 1 - coverage.share)
    return;
  // At this quantile, the interval would end at 0.
  found.p_value = normal_p(std::sqrt(static_cast<double>(found.items) * std::abs(mean)));
}

// Exact tests are more cautious than the intervals, as for five changes in one direction.
Comparison with_agreeing_interval(const Coverage& coverage, Comparison found) {
  if (found.items == 1) found.interval.reset();
  if (found.interval && found.p_value >= 1 - coverage.share) {
    found.interval =
        Interval{std::min(found.interval->low, 0.0), std::max(found.interval->high, 0.0)};
  }
  return found;
}

Comparison as_difference_of_shares(const Coverage& coverage, Comparison found) {
  allow_for_other_items(coverage, found);
  if (found.interval) {
    found.interval =
        Interval{std::max(found.interval->low, -1.0), std::min(found.interval->high, 1.0)};
  }
  return found;
}

Comparison compare_counts(const PairedCounts& counts, const Coverage& coverage) {
  const auto more = static_cast<double>(counts.only_b - counts.only_a);
  return with_agreeing_interval(
      coverage, {counts.items(), counts, more / static_cast<double>(counts.items()),
                 tango_interval(counts, coverage.z), mcnemar_exact(counts.only_a, counts.only_b),
                 PairedTest::kMcNemar});
}

Status check_paired_values(std::span<const double> a, std::span<const double> b) {
  MUSTER_CHECK(a.size() == b.size());
  if (a.empty()) return fail(Code::kUnsupported, "the two runs have no item in common");
  MUSTER_TRY_STATUS(check_values("A", a));
  return check_values("B", b);
}

size_t count_changes(const PairedValues& values) {
  size_t changed = 0;
  for (size_t i = 0; i < values.a.size(); ++i)
    changed += std::abs(values.b[i] - values.a[i]) > kNoWidth ? 1 : 0;
  return changed;
}

// Unweighted values whose mean has the value and the variance of the weighted `difference`.
std::vector<double> linearized_differences(const PairedValues& values, double difference) {
  const double scale = static_cast<double>(values.a.size()) / values.total_weight();
  std::vector<double> linear;
  for (size_t i = 0; i < values.a.size(); ++i)
    linear.push_back(difference +
                     values.weight(i) * scale * (values.b[i] - values.a[i] - difference));
  return linear;
}

SampleMean sample_mean_of(const std::vector<double>& values, double mean) {
  double squares = 0;
  for (const double value : values) squares += (value - mean) * (value - mean);
  const auto count = static_cast<double>(values.size());
  return {mean, std::sqrt(squares / (count - 1) / count), values.size()};
}

}  // namespace

double PairedValues::total_weight() const {
  return weights.empty() ? static_cast<double>(a.size())
                         : std::accumulate(weights.begin(), weights.end(), 0.0);
}

double PairedValues::mean_of(const std::vector<double>& values) const {
  double sum = 0;
  for (size_t i = 0; i < values.size(); ++i) sum += weight(i) * values[i];
  return sum / total_weight();
}

bool PairedValues::are_shares() const { return lie_in_unit_range(a) && lie_in_unit_range(b); }

Result<Comparison> compare(std::span<const double> a, std::span<const double> b,
                           const BootstrapOptions& options, Rng rng) {
  MUSTER_TRY_STATUS(check_paired_values(a, b));
  if (const auto counts = paired_counts(a, b)) return compare_counts(*counts, options.coverage);
  const PairedBootstrap drawn = paired_bootstrap(a, b, options, rng);
  Comparison found{std::ssize(a),  std::nullopt,  drawn.difference,
                   drawn.interval, drawn.p_value, PairedTest::kPairedBootstrap};
  if (lie_in_unit_range(a) && lie_in_unit_range(b))
    found = as_difference_of_shares(options.coverage, found);
  return with_agreeing_interval(options.coverage, found);
}

Result<Comparison> compare_questions(const PairedValues& values, const BootstrapOptions& options,
                                     Rng rng) {
  MUSTER_TRY_STATUS(check_paired_values(values.a, values.b));
  const std::vector<double>& weights = values.weights;
  if (weights.empty() || std::ranges::min(weights) == std::ranges::max(weights)) {
    if (const auto counts = paired_counts(values.a, values.b))
      return compare_counts(*counts, options.coverage);
  }
  Comparison found{.items = std::ssize(values.a),
                   .difference = values.mean_of(values.b) - values.mean_of(values.a),
                   .test = PairedTest::kPairedBootstrap};
  if (std::abs(found.difference) < kNoWidth) found.difference = 0;
  if (found.items == 1) return found;
  const std::vector<double> linear = linearized_differences(values, found.difference);
  const SampleMean sample = sample_mean_of(linear, found.difference);
  found.interval = student_interval(sample, options.coverage);
  found.p_value = std::max(student_p(sample), least_p_of_signs(count_changes(values)));
  if (found.items * options.resamples <= options.most_draws &&
      std::ranges::all_of(linear, can_resample)) {
    const PairedBootstrap drawn =
        paired_bootstrap(std::vector<double>(linear.size()), linear, options, rng);
    found.interval = Interval{std::min(found.interval->low, drawn.interval->low),
                              std::max(found.interval->high, drawn.interval->high)};
    found.p_value = std::max(found.p_value, drawn.p_value);
  }
  if (values.are_shares()) found = as_difference_of_shares(options.coverage, found);
  return with_agreeing_interval(options.coverage, found);
}

Comparison compare_over_tasks(std::span<const PairedValues* const> tasks,
                              const Coverage& coverage) {
  MUSTER_CHECK(!tasks.empty());
  Comparison found{.test = PairedTest::kPairedBootstrap};
  double variance = 0;
  size_t changed = 0;
  for (const PairedValues* task : tasks) {
    MUSTER_CHECK(task->a.size() >= 2 && task->are_shares());
    const double scale = 1 / (task->total_weight() * static_cast<double>(tasks.size()));
    for (size_t i = 0; i < task->a.size(); ++i) {
      const double part = task->weight(i) * scale * (task->b[i] - task->a[i]);
      found.difference += part;
      variance += part * part;
    }
    found.items += std::ssize(task->a);
    changed += count_changes(*task);
  }
  if (std::abs(found.difference) < kNoWidth) found.difference = 0;
  const double error = std::sqrt(variance);
  found.interval = normal_interval(found.difference, error, coverage.z);
  if (changed > 0)
    found.p_value = std::max(normal_p(found.difference / error), least_p_of_signs(changed));
  return with_agreeing_interval(coverage, as_difference_of_shares(coverage, found));
}

}  // namespace muster::eval
