#include "eval/perplexity.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "eval/python_random.h"

namespace muster::eval {
namespace {

constexpr size_t kResamplesPerSeed = 1000, kMaxBootstrapDraws = 2'000'000'000;

double resampled_perplexity(const std::vector<double>& loglikelihoods, PythonRandom& random) {
  const auto count = static_cast<double>(loglikelihoods.size());
  double sum = 0;
  for (size_t left = loglikelihoods.size(); left > 0; --left) {
    sum += loglikelihoods[static_cast<size_t>(random.random() * count)];
  }
  return std::exp(-sum / count);
}

}  // namespace

double compensated_sum(const std::vector<double>& values) {
  double sum = 0, lost = 0;
  for (const double value : values) {
    const double next = sum + value;
    lost += std::abs(sum) >= std::abs(value) ? (sum - next) + value : (value - next) + sum;
    sum = next;
  }
  return std::isfinite(lost) ? sum + lost : sum;
}

double perplexity(const std::vector<double>& loglikelihoods) {
  MUSTER_CHECK(!loglikelihoods.empty());
  return std::exp(-compensated_sum(loglikelihoods) / static_cast<double>(loglikelihoods.size()));
}

size_t perplexity_resamples(size_t items) {
  const size_t seeds = kMaxBootstrapDraws / kResamplesPerSeed / std::max<size_t>(items, 1);
  return std::clamp(seeds * kResamplesPerSeed, kResamplesPerSeed, kPerplexityResamples);
}

double perplexity_stderr(const std::vector<double>& loglikelihoods) {
  MUSTER_CHECK(!loglikelihoods.empty());
  const size_t resamples = perplexity_resamples(loglikelihoods.size());
  std::vector<double> values;
  values.reserve(resamples);
  for (uint64_t seed = 0; values.size() < resamples; ++seed) {
    PythonRandom random(seed);
    for (size_t i = 0; i < kResamplesPerSeed; ++i) {
      values.push_back(resampled_perplexity(loglikelihoods, random));
    }
  }
  const double centre = compensated_sum(values) / static_cast<double>(resamples);
  for (double& value : values) value = (value - centre) * (value - centre);
  return std::sqrt(compensated_sum(values) / static_cast<double>(resamples - 1));
}

}  // namespace muster::eval
