#include "engine/model/tolerance.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "engine/model/network.h"
#include "engine/model/predictor.h"

namespace muster::engine {
namespace {

constexpr double kMinTolerance = 1e-4;
// From the root mean square error of one token to a bound for all requests of a job.
constexpr double kSafetyFactor = 6;

// A 16-bit product is accumulated in float32 and rounded once. A float32 product is rounded at each
// step of its sum, which adds up to several units.
double unit_roundoff(std::string_view dtype) {
  if (dtype == "bfloat16") return 0x1p-8;
  if (dtype == "float16") return 0x1p-11;
  return 4 * 0x1p-24;
}

}  // namespace

double measure_tolerance(const DecoderSpec& spec, const DecoderWeights& weights,
                         const Kernels& kernels, ThreadPool& pool, std::span<const TokenId> probe,
                         std::string_view dtype) {
  const Sequence sequence{.tokens = probe.first(probe.size() - 1), .targets = probe.subspan(1)};
  const auto predict = [&](double roundoff) {
    return Network(spec, weights, kernels, pool, {.noise = {roundoff}}).predict({&sequence, 1})[0];
  };
  const std::vector<Prediction> precise = predict(0), noisy = predict(unit_roundoff(dtype));
  const double tolerance = kSafetyFactor * typical_difference(precise, noisy);
  return std::isfinite(tolerance) ? std::max(kMinTolerance, tolerance) : kMinTolerance;
}

}  // namespace muster::engine
