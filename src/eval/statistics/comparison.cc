#include "eval/statistics/comparison.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "eval/statistics/mcnemar.h"
#include "eval/statistics/paired_bootstrap.h"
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

Comparison compare_counts(const PairedCounts& counts, const Coverage& coverage) {
  const auto more = static_cast<double>(counts.only_b - counts.only_a);
  return {counts.items(),
          counts,
          more / static_cast<double>(counts.items()),
          tango_interval(counts, coverage.z),
          mcnemar_exact(counts.only_a, counts.only_b),
          PairedTest::kMcNemar};
}

bool are_shares(std::span<const double> values) {
  return std::ranges::all_of(values, [](double value) { return value >= 0 && value <= 1; });
}

Interval around_equal_differences(double difference, int64_t items, double z) {
  const double others = wilson_interval(0, items, z).high;
  return {difference - others * (1 + difference), difference + others * (1 - difference)};
}

}  // namespace

Result<Comparison> compare(std::span<const double> a, std::span<const double> b,
                           const BootstrapOptions& options, Rng rng) {
  MUSTER_CHECK(a.size() == b.size());
  if (a.empty()) return fail(Code::kUnsupported, "the two runs have no item in common");
  if (const auto counts = paired_counts(a, b)) return compare_counts(*counts, options.coverage);
  MUSTER_TRY_STATUS(check_values("A", a));
  MUSTER_TRY_STATUS(check_values("B", b));
  PairedBootstrap found = paired_bootstrap(a, b, options, rng);
  constexpr double kNoWidth = 1e-12;
  if (found.interval && found.interval->high - found.interval->low < kNoWidth && are_shares(a) &&
      are_shares(b)) {
    found.interval = around_equal_differences(found.difference, std::ssize(a), options.coverage.z);
  }
  return Comparison{
      static_cast<int64_t>(a.size()), std::nullopt, found.difference, found.interval, found.p_value,
      PairedTest::kPairedBootstrap};
}

}  // namespace muster::eval
