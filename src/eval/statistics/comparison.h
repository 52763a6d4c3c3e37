#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/result.h"
#include "base/rng.h"
#include "eval/statistics/bootstrap.h"
#include "eval/statistics/interval.h"
#include "eval/statistics/paired_counts.h"

namespace muster::eval {

enum class PairedTest { kMcNemar, kPairedBootstrap };

// Two runs on the same items. The interval includes 0 exactly if the p-value is at least one minus
// its coverage. Where two methods disagree on that, the more cautious one decides.
struct Comparison {
  int64_t items = 0;
  std::optional<PairedCounts> counts;  // Only where an item is right or wrong.
  double difference = 0;               // Mean of B minus mean of A, in the values' unit.
  std::optional<Interval> interval;    // Of the difference; none for a single item.
  double p_value = 1;                  // Two-sided, that there is no difference.
  PairedTest test = PairedTest::kMcNemar;
};

// Where every value is 0 or 1: McNemar's exact test and Tango's interval. Else the paired bootstrap
// of both, which alone uses the options besides their coverage, and `rng`. Several comparisons at
// once want holm_adjusted, and a fork of the rng each.
//
// If all values lie between 0 and 1 and all items differ alike, the bootstrap's interval has no
// width. Other items might differ by anything from -1 to 1, and Wilson's interval for 0 of n bounds
// their share. That gives the interval, which equals Tango's where both apply.
//
//   a, b  one value an item, of the same items in the same order: equally many (checked)
//
// kUnsupported when there are no items, or when a value cannot be resampled: it says whose, and of
// which item. Costs O(items), or what the bootstrap's options allow.
Result<Comparison> compare(std::span<const double> a, std::span<const double> b,
                           const BootstrapOptions& options, Rng rng);

// Two runs' values of the same questions. A question with several rows has their mean.
struct PairedValues {
  std::vector<double> a, b;
  std::vector<double> weights{};  // Positive, on any scale. Empty: they are equal.

  [[nodiscard]] double weight(size_t index) const { return weights.empty() ? 1 : weights[index]; }
  [[nodiscard]] double total_weight() const;
  // The weighted mean of `a` or `b`, which are not empty.
  [[nodiscard]] double mean_of(const std::vector<double>& values) const;
  [[nodiscard]] bool are_shares() const;  // All values lie between 0 and 1.
};

// As compare(), for the difference of the weighted means. The bootstrap is too sure of a few dozen
// questions, so Student's t sets a bound to it. That test alone decides if the options'
// `most_draws` do not allow all resamples; the two agree on many questions.
Result<Comparison> compare_questions(const PairedValues& values, const BootstrapOptions& options,
                                     Rng rng);

// The mean of several tasks' differences, in which each task weighs the same. There is at least
// one, and each has at least two questions, whose values lie between 0 and 1 (checked).
//
// The variance is that under random signs of the questions' differences, as in McNemar's test. A
// small task whose questions all change alike therefore does not count as certain.
Comparison compare_over_tasks(std::span<const PairedValues* const> tasks, const Coverage& coverage);

}  // namespace muster::eval
