#include "eval/statistics/wilson_interval.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"

namespace muster::eval {
namespace {

// `c` is share * n.
Interval wilson_roots(double share, double c, double n, double z) {
  // The ends are the roots of (n + z^2) p^2 - (2c + z^2) p + c^2 / n. The smaller one comes from
  // the product of both: as a difference it would lose its digits near 0.
  const double numerator = 2 * c + z * z + z * std::sqrt(z * z + 4 * c * (n - c) / n);
  if (numerator == 0) return {0, 0};
  return {std::min(2 * c * share / numerator, share),
          std::clamp(numerator / (2 * (n + z * z)), share, 1.0)};
}

double effective_size(const MeanShare& share) {
  constexpr double kRoundingError = 1e-12;
  const auto count = static_cast<double>(share.count);
  const double variance = share.mean * (1 - share.mean), error = share.standard_error;
  if (share.count == 1 || variance < kRoundingError || error < kRoundingError) return count;
  // The standard error divides by count - 1, and Wilson's variance by count.
  const double size = std::max(1.0, variance / (error * error) * count / (count - 1));
  return share.samples > share.count ? std::min(size, static_cast<double>(share.samples)) : size;
}

}  // namespace

Interval wilson_interval(int64_t correct, int64_t total, double z) {
  MUSTER_CHECK(total >= 1 && correct >= 0 && correct <= total && z >= 0);
  const auto c = static_cast<double>(correct), n = static_cast<double>(total);
  return wilson_roots(c / n, c, n, z);
}

Interval wilson_interval(const MeanShare& share, double z) {
  MUSTER_CHECK(share.mean >= 0 && share.mean <= 1 && share.count >= 1 && z >= 0);
  MUSTER_CHECK(std::isfinite(share.standard_error) && share.standard_error >= 0);
  const double size = effective_size(share);
  return wilson_roots(share.mean, share.mean * size, size, z);
}

}  // namespace muster::eval
