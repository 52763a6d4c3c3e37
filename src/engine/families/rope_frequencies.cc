#include "engine/families/rope_frequencies.h"

#include <algorithm>
#include <cmath>
#include <numbers>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

constexpr double kFullTurn = 2 * std::numbers::pi;

float to_float32(double value) { return static_cast<float>(value); }

// theta^(2i / dims) for each pair i of dimensions.
std::vector<float> positions_per_radian(double theta, int64_t dims) {
  std::vector<float> powers;
  for (int64_t i = 0; i < dims; i += 2) {
    const float exponent = static_cast<float>(i) / static_cast<float>(dims);
    powers.push_back(to_float32(portable::pow(to_float32(theta), exponent)));
  }
  return powers;
}

}  // namespace

std::vector<float> plain_frequencies(double theta, int64_t dims) {
  std::vector<float> frequencies = positions_per_radian(theta, dims);
  for (float& value : frequencies) value = 1 / value;
  return frequencies;
}

std::vector<float> linear_frequencies(double theta, int64_t dims, double factor) {
  std::vector<float> frequencies = plain_frequencies(theta, dims);
  for (float& frequency : frequencies) frequency /= to_float32(factor);
  return frequencies;
}

std::vector<float> llama3_frequencies(double theta, int64_t dims, const Llama3Scaling& scaling) {
  std::vector<float> frequencies = plain_frequencies(theta, dims);
  const float band = to_float32(scaling.high_frequency_factor - scaling.low_frequency_factor);
  for (float& frequency : frequencies) {
    // PyTorch divides a number by a tensor by multiplying it with the reciprocal.
    const float wavelength = 1 / frequency * to_float32(kFullTurn);
    const float turns = 1 / wavelength * to_float32(scaling.original_positions);
    const float kept =
        std::clamp((turns - to_float32(scaling.low_frequency_factor)) / band, 0.0F, 1.0F);
    frequency = (1 - kept) * frequency / to_float32(scaling.factor) + kept * frequency;
  }
  return frequencies;
}

std::vector<float> yarn_frequencies(double theta, int64_t dims, const YarnScaling& scaling) {
  const auto pair_that_turns = [&](double times) {
    return static_cast<double>(dims) *
           portable::log(scaling.original_positions / (times * kFullTurn)) /
           (2 * portable::log(theta));
  };
  double first = pair_that_turns(scaling.beta_fast), last = pair_that_turns(scaling.beta_slow);
  if (scaling.truncate) {
    first = std::floor(first);
    last = std::ceil(last);
  }
  first = std::max(first, 0.0);
  last = std::min(last, static_cast<double>(dims - 1));
  if (first == last) last += 0.001;

  std::vector<float> frequencies = positions_per_radian(theta, dims);
  for (size_t i = 0; i < frequencies.size(); ++i) {
    const float ramp = (static_cast<float>(i) - to_float32(first)) / to_float32(last - first);
    const float kept = 1 - std::clamp(ramp, 0.0F, 1.0F);
    const float plain = 1 / frequencies[i];
    const float stretched = 1 / (to_float32(scaling.factor) * frequencies[i]);
    frequencies[i] = stretched * (1 - kept) + plain * kept;
  }
  return frequencies;
}

std::vector<float> long_rope_frequencies(double theta, std::span<const float> factors) {
  std::vector<float> frequencies = positions_per_radian(theta, 2 * std::ssize(factors));
  for (size_t i = 0; i < factors.size(); ++i) frequencies[i] = 1 / (factors[i] * frequencies[i]);
  return frequencies;
}

}  // namespace muster::engine
