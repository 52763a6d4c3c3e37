#include "engine/math/portable_math.h"

#include <cmath>
#include <cstdint>
#include <limits>
#include <numbers>

namespace muster::engine::portable {
namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();
constexpr double kNan = std::numeric_limits<double>::quiet_NaN();

// log(2) in two parts. The first has 32 significant bits, so its product with an exponent is exact.
constexpr double kLn2High = 0x1.62e42feep-1, kLn2Low = 0x1.a39ef35793c76p-33;
// pi / 2 in two parts.
constexpr double kHalfPiHigh = std::numbers::pi / 2, kHalfPiLow = 0x1.1a62633145c07p-54;

// 1 - x^2 / (n (n + 1)) (1 - x^2 / ((n + 2) (n + 3)) (...)): cos(x) for n = 1, sin(x) / x for n
// = 2.
double alternating_series(double x, int n) {
  double sum = 1;
  for (int k = n + 16; k >= n; k -= 2) sum = 1 - sum * (x * x) / (k * (k + 1));
  return sum;
}

}  // namespace

double exp(double x) {
  if (std::isnan(x)) return x;
  if (x > 710) return kInfinity;
  if (x < -746) return 0;
  const double exponent = std::floor(x * std::numbers::log2e + 0.5);
  const double rest = (x - exponent * kLn2High) - exponent * kLn2Low;
  double sum = 1;
  for (int k = 13; k >= 1; --k) sum = 1 + sum * (rest / k);
  return std::ldexp(sum, static_cast<int>(exponent));
}

double log(double x) {
  if (!(x > 0)) return x == 0 ? -kInfinity : kNan;
  if (x == kInfinity) return x;
  int exponent = 0;
  double mantissa = std::frexp(x, &exponent);
  if (mantissa < std::numbers::sqrt2 / 2) {
    mantissa *= 2;
    --exponent;
  }
  // log(m) = 2 atanh(s), with |s| < 0.172.
  const double s = (mantissa - 1) / (mantissa + 1);
  double sum = 0;
  for (int k = 21; k >= 1; k -= 2) sum = sum * (s * s) + 1.0 / k;
  return exponent * kLn2High + (2 * s * sum + exponent * kLn2Low);
}

double pow(double base, double exponent) { return exp(exponent * log(base)); }

SineCosine sin_cos(double radians) {
  if (!std::isfinite(radians)) return {kNan, kNan};
  if (std::fabs(radians) >= 0x1p40) radians = std::fmod(radians, 2 * std::numbers::pi);
  const double quarters = std::floor(radians / kHalfPiHigh + 0.5);
  const double rest = std::fma(-quarters, kHalfPiHigh, radians) - quarters * kHalfPiLow;
  const double sine = rest * alternating_series(rest, 2), cosine = alternating_series(rest, 1);
  switch (static_cast<int64_t>(quarters) & 3) {
    case 0:
      return {sine, cosine};
    case 1:
      return {cosine, -sine};
    case 2:
      return {-sine, -cosine};
    default:
      return {-cosine, sine};
  }
}

}  // namespace muster::engine::portable
