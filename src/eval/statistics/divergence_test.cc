#include "eval/statistics/divergence.h"

#include <gtest/gtest.h>

#include <cmath>
#include <utility>

#include "base/token_lists_for_test.h"

namespace muster::eval {
namespace {

// The estimate for a model with this error, and the divergence from all probabilities.
std::pair<Divergence, double> estimate_and_truth(double error, uint32_t texts,
                                                 uint32_t vocabulary = 300) {
  DivergenceEstimator estimator;
  double sum = 0, positions = 0;
  for (uint32_t text = 0; text < texts; ++text) {
    const ListedModel baseline{0, vocabulary, text}, other{error, vocabulary, text};
    estimator.add(baseline.lists(), other.lists());
    for (uint32_t i = 0; i < baseline.positions; ++i, ++positions) {
      const std::vector<double> p = baseline.logprobs(i), q = other.logprobs(i);
      for (size_t id = 0; id < p.size(); ++id) sum += std::exp(p[id]) * (p[id] - q[id]);
    }
  }
  return {estimator.result(), sum / positions};
}

TEST(Divergence, RepeatedTextsDoNotNarrowTheInterval) {
  DivergenceEstimator repeated;
  for (uint32_t row = 0; row < 40; ++row) {
    const ListedModel baseline{0, 300, row % 5}, other{0.3, 300, row % 5};
    repeated.add(baseline.lists(), other.lists());
  }
  const Interval once = estimate_and_truth(0.3, 5).first.interval.value_or(Interval{-1, -1});
  const Interval eight_times = repeated.result().interval.value_or(Interval{-2, -2});
  EXPECT_NEAR(eight_times.low, once.low, 1e-12);
  EXPECT_NEAR(eight_times.high, once.high, 1e-12);
  EXPECT_EQ(repeated.result().tokens, 320);
}

TEST(Divergence, IsZeroForAModelItself) {
  const Divergence same = estimate_and_truth(0, 3).first;
  EXPECT_EQ(same.mean, 0);
  EXPECT_EQ(same.interval, Interval());
  EXPECT_EQ(same.same_top_token, 1);
  EXPECT_EQ(same.tokens, 24);
  EXPECT_FALSE(same.is_lower_bound);
}

TEST(Divergence, IsCloseToThatOfAllProbabilities) {
  for (const double error : {0.01, 1.0}) {
    const auto [estimate, truth] = estimate_and_truth(error, 25);
    EXPECT_FALSE(estimate.is_lower_bound) << error;
    EXPECT_NEAR(estimate.mean / truth, 1, 0.03) << error;
    EXPECT_LT(estimate.interval.value().low, truth);
    EXPECT_GT(estimate.interval.value().high, truth);
    EXPECT_EQ(estimate.same_top_token < 1, error == 1.0);
  }
}

TEST(Divergence, IsExactIfTheListsHoldAllTokens) {
  const auto [estimate, truth] = estimate_and_truth(2, 2, 20);
  EXPECT_NEAR(estimate.mean, truth, 1e-6);
  EXPECT_FALSE(estimate.interval) << "two texts show no spread";
}

TEST(Divergence, IsALowerBoundForDistantModels) {
  const auto [estimate, truth] = estimate_and_truth(12, 10);
  EXPECT_TRUE(estimate.is_lower_bound);
  EXPECT_FALSE(estimate.interval);
  EXPECT_LT(estimate.mean, truth);
  EXPECT_GT(estimate.mean, truth / 4);
}

}  // namespace
}  // namespace muster::eval
