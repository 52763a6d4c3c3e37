#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "eval/statistics/comparison.h"
#include "eval/statistics/student.h"

namespace muster::eval {
namespace {

double drawn_share(Rng& rng) { return static_cast<double>(rng.below(1'000'000)) / 1e6; }

// Counts the verdicts of many simulated comparisons.
struct SimulatedVerdicts {
  double runs = 0, different = 0, covering = 0;

  void add(const Comparison& found, double truth) {
    const Interval interval = found.interval.value();
    EXPECT_EQ(found.p_value<0.05, interval.low> 0 || interval.high < 0);
    ++runs;
    different += found.p_value < 0.05 ? 1 : 0;
    covering += interval.low <= truth && truth <= interval.high ? 1 : 0;
  }
  void record() const {
    testing::Test::RecordProperty("different_per_10000", static_cast<int>(1e4 * different / runs));
    testing::Test::RecordProperty("covering_per_10000", static_cast<int>(1e4 * covering / runs));
  }
};

// Each model has its own chance on each question, so the rows of one question are alike.
SimulatedVerdicts simulate_repeated_rows(double loss) {
  constexpr int kRuns = 2000, kQuestions = 40, kRows = 8;
  Rng rng(1);
  const auto mean_of_rows = [&](double chance) {
    int right = 0;
    for (int row = 0; row < kRows; ++row) right += drawn_share(rng) < chance ? 1 : 0;
    return static_cast<double>(right) / kRows;
  };
  SimulatedVerdicts verdicts;
  for (int run = 0; run < kRuns; ++run) {
    PairedValues values;
    for (int question = 0; question < kQuestions; ++question) {
      values.a.push_back(mean_of_rows(drawn_share(rng)));
      values.b.push_back(mean_of_rows((1 - 2 * loss) * drawn_share(rng)));
    }
    // The bootstrap only ever widens the interval, and would take most of the time.
    verdicts.add(compare_questions(values, {.most_draws = 0}, Rng(1)).value(), -loss);
  }
  return verdicts;
}

// Seven tasks of 100 questions, in which a fifth of the answers flip.
SimulatedVerdicts simulate_seven_tasks(double loss) {
  constexpr int kRuns = 2000, kTasks = 7, kQuestions = 100;
  Rng rng(1);
  SimulatedVerdicts verdicts;
  for (int run = 0; run < kRuns; ++run) {
    std::vector<PairedValues> tasks(kTasks);
    std::vector<const PairedValues*> all;
    for (PairedValues& task : tasks) {
      for (int question = 0; question < kQuestions; ++question) {
        const double drawn = drawn_share(rng);
        const bool is_lost = drawn < 0.1 + loss / 2, is_gained = !is_lost && drawn < 0.2;
        task.a.push_back(is_lost || drawn > 0.6 ? 1 : 0);
        task.b.push_back(is_gained || drawn > 0.6 ? 1 : 0);
      }
      all.push_back(&task);
    }
    verdicts.add(compare_over_tasks(all, kCoverage95), -loss);
  }
  return verdicts;
}

TEST(QuestionComparison, RarelyCallsEqualModelsDifferent) {
  const SimulatedVerdicts equal = simulate_repeated_rows(0);
  equal.record();
  EXPECT_LE(equal.different / equal.runs, 0.06);
  EXPECT_GE(equal.covering / equal.runs, 0.93);
}

TEST(QuestionComparison, CoversATrueLoss) {
  const SimulatedVerdicts worse = simulate_repeated_rows(0.1);
  worse.record();
  EXPECT_GE(worse.covering / worse.runs, 0.93);
}

TEST(QuestionComparison, KeepsTheWeights) {
  const PairedValues values{{0, 1, 1, 1}, {1, 0, 1, 1}, {5, 1, 1, 1}};
  const Comparison found = compare_questions(values, {}, Rng(1)).value();
  EXPECT_DOUBLE_EQ(found.difference, 0.5);
  EXPECT_GE(found.p_value, 0.5) << "only two questions have changed";
  const Comparison same =
      compare_questions({values.a, values.a, values.weights}, {}, Rng(1)).value();
  EXPECT_LT(same.interval.value().low, -0.4);
}

TEST(QuestionComparison, OneQuestionGivesNoInterval) {
  EXPECT_FALSE(compare_questions({{0}, {1}, {8}}, {}, Rng(1)).value().interval);
  EXPECT_FALSE(compare_questions({{0.25}, {1}, {8}}, {}, Rng(1)).value().interval);
}

TEST(QuestionComparison, TheIntervalNeverContradictsTheTest) {
  for (size_t count = 2; count < 40; ++count) {
    for (size_t changed = 0; changed <= std::min<size_t>(count, 9); ++changed) {
      for (const double gain : {1.0, 0.25}) {
        std::vector<double> a(count), b(changed, gain);
        b.resize(count);
        SimulatedVerdicts().add(compare(a, b, {.resamples = 200}, Rng(1)).value(), 0);
        SimulatedVerdicts().add(compare_questions({a, b}, {.resamples = 200}, Rng(1)).value(), 0);
      }
    }
  }
}

TEST(TaskMean, RarelyCallsEqualModelsDifferent) {
  const SimulatedVerdicts equal = simulate_seven_tasks(0);
  equal.record();
  EXPECT_LE(equal.different / equal.runs, 0.06);
  EXPECT_GE(equal.covering / equal.runs, 0.93);
}

TEST(TaskMean, FindsFivePointsOnSevenTasks) {
  const SimulatedVerdicts worse = simulate_seven_tasks(0.05);
  worse.record();
  EXPECT_GE(worse.different / worse.runs, 0.75);
  EXPECT_GE(worse.covering / worse.runs, 0.93);
}

TEST(TaskMean, ATinyTaskWeighsTheSameButProvesLittle) {
  const PairedValues tiny{{1, 1}, {0, 0}};
  PairedValues large{std::vector<double>(1000), std::vector<double>(1000)};
  for (size_t i = 0; i < 100; ++i) (i % 2 == 0 ? large.a : large.b)[i] = 1;
  const std::vector<const PairedValues*> tasks{&tiny, &large};
  const Comparison found = compare_over_tasks(tasks, kCoverage95);
  EXPECT_NEAR(found.difference, -0.5, 1e-12);
  EXPECT_GT(found.p_value, 0.1);
}

// The quantile of 9 degrees of freedom is 2.262157.
TEST(Student, MatchesTheTables) {
  EXPECT_NEAR(student_interval({0, 1, 10}, kCoverage95).high, 2.262157, 1e-6);
  EXPECT_NEAR(student_p({-2.262157, 1, 10}), 0.05, 1e-6);
  EXPECT_EQ(student_p({0, 0, 10}), 1);
  EXPECT_EQ(student_p({1, 0, 10}), 0);
}

}  // namespace
}  // namespace muster::eval
