#include "eval/statistics/wilson_interval.h"

#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <vector>

#include "eval/statistics/coverage.h"
#include "eval/statistics/reference_for_test.h"

namespace muster::eval {
namespace {

TEST(WilsonInterval, IsStatsmodels) {
  for (const Json& row : reference("wilson")) {
    const Interval got = wilson_interval(row["correct"], row["total"], row["z"]);
    // statsmodels takes the lower end for a difference, which leaves about 1e-17 of nothing.
    EXPECT_NEAR(got.low, row["low"], 1e-12 * row["low"].get<double>() + 1e-16) << row;
    EXPECT_LT(relative_error(got.high, row["high"]), 1e-12) << row;
  }
}

TEST(WilsonInterval, OfSixteenInAHundredIsAsPublished) {
  const Interval got = wilson_interval(16, 100, kCoverage95.z);
  EXPECT_NEAR(got.low, 0.101, 5e-4);
  EXPECT_NEAR(got.high, 0.244, 5e-4);
}

TEST(WilsonInterval, StaysInItsRangeAndHoldsTheShare) {
  for (int64_t total = 1; total <= 300; ++total) {
    for (int64_t correct = 0; correct <= total; ++correct) {
      const double share = static_cast<double>(correct) / static_cast<double>(total);
      const Interval got = wilson_interval(correct, total, kCoverage95.z);
      ASSERT_TRUE(0 <= got.low && got.low <= share && share <= got.high && got.high <= 1)
          << correct << " of " << total;
    }
  }
}

TEST(WilsonInterval, OfNoneOrAllEndsThereAndHasAWidth) {
  EXPECT_EQ(wilson_interval(0, 5, kCoverage95.z).low, 0);
  EXPECT_GT(wilson_interval(0, 5, kCoverage95.z).high, 0.4);
  EXPECT_EQ(wilson_interval(5, 5, kCoverage95.z).high, 1);
  EXPECT_LT(wilson_interval(5, 5, kCoverage95.z).low, 0.6);
}

TEST(WilsonInterval, WithoutCoverageIsTheShare) {
  for (int64_t correct : {0, 1, 2, 4}) {
    const double share = static_cast<double>(correct) / 4;
    EXPECT_EQ(wilson_interval(correct, 4, 0), (Interval{share, share}));
  }
}

TEST(WilsonInterval, RefusesCountsThatAreNone) {
  EXPECT_DEATH(wilson_interval(0, 0, 1.96), "invariant");
  EXPECT_DEATH(wilson_interval(-1, 5, 1.96), "invariant");
  EXPECT_DEATH(wilson_interval(6, 5, 1.96), "invariant");
}

MeanShare mean_share(const std::vector<double>& values, int64_t samples) {
  const auto n = static_cast<double>(values.size());
  double sum = 0, squares = 0;
  for (const double value : values) sum += value;
  for (const double value : values) squares += (value - sum / n) * (value - sum / n);
  return {sum / n, std::sqrt(squares / (n - 1) / n), std::ssize(values), samples};
}

TEST(WilsonInterval, OfAMeanIsWilsonsOwnForZerosAndOnes) {
  const Interval got = wilson_interval(mean_share({1, 0, 1, 1, 1}, 20), kCoverage95.z);
  EXPECT_NEAR(got.low, wilson_interval(4, 5, kCoverage95.z).low, 1e-12);
  EXPECT_NEAR(got.high, wilson_interval(4, 5, kCoverage95.z).high, 1e-12);
}

TEST(WilsonInterval, OfAMeanOfManyValuesIsTheNormalOne) {
  const Interval got = wilson_interval(MeanShare{0.4, 0.002, 10'000}, kCoverage95.z);
  EXPECT_NEAR(got.low, 0.4 - kCoverage95.z * 0.002, 1e-4);
  EXPECT_NEAR(got.high, 0.4 + kCoverage95.z * 0.002, 1e-4);
}

// Every outcome of 4 samples of 4 documents, each sample being right with the same chance.
TEST(WilsonInterval, OfAnAverageStaysWithinZeroAndOneAndCovers) {
  constexpr std::array<double, 5> kWays{1, 4, 6, 4, 1};
  for (const double truth : {0.02, 0.2, 0.5, 0.9}) {
    double covered = 0;
    for (size_t outcome = 0; outcome < 625; ++outcome) {
      std::vector<double> values;
      double chance = 1;
      for (size_t rest = outcome; values.size() < 4; rest /= 5) {
        const auto right = static_cast<double>(rest % 5);
        values.push_back(right / 4);
        chance *= kWays.at(rest % 5) * std::pow(truth, right) * std::pow(1 - truth, 4 - right);
      }
      const MeanShare share = mean_share(values, 16);
      const auto [low, high] = wilson_interval(share, kCoverage95.z);
      ASSERT_TRUE(0 <= low && low <= share.mean && share.mean <= high && high <= 1) << outcome;
      ASSERT_GT(high - low, 0.2) << outcome;
      if (low <= truth && truth <= high) covered += chance;
    }
    EXPECT_GT(covered, 0.93) << truth;
  }
}

}  // namespace
}  // namespace muster::eval
