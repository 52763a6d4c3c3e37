#include "results/score_interval.h"

#include <gtest/gtest.h>

namespace muster::results {
namespace {

// Of 4 documents with 4 samples each.
std::optional<ScoreInterval> sampled_interval(const char* name, double value, double error,
                                              const char* sibling = "other") {
  pb::TaskResult task;
  task.set_items(16);
  task.set_evaluated_documents(4);
  task.add_metrics()->set_name(sibling);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name(name);
  metric.set_value(value);
  metric.set_stderr(error);
  metric.mutable_traits()->set_is_mean(true);
  return interval_of(task, metric);
}

TEST(ScoreIntervalTest, OfAShareLiesWithinZeroAndOneAndHasAWidth) {
  for (const char* name : {"exact_match_avg@4,strict-match", "pass@2,create_test", "judge_maj@4",
                           "muster_acc_avg@4,number", "acc", "qa_f1_score"}) {
    for (const auto& [value, error] : {std::pair(0.0, 0.0), {1, 0}, {0.5, 1e-17}, {0.625, 0.239}}) {
      const ScoreInterval got = sampled_interval(name, value, error).value();
      EXPECT_TRUE(got.wide.low >= 0 && got.wide.high <= 1) << name << " " << value;
      EXPECT_TRUE(got.narrow.low <= value && value <= got.narrow.high) << name << " " << value;
      EXPECT_GT(got.wide.high - got.wide.low, 0.4) << name << " " << value;
    }
  }
  EXPECT_TRUE(sampled_interval("judge_avg@4,x", 0.625, 0.239, "judge_pass@4,x").value().is_wilson);
}

TEST(ScoreIntervalTest, OfASubsetIsForTheFullScore) {
  pb::TaskResult task;
  task.set_items(100);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("perplexity");
  metric.set_value(10);
  metric.set_stderr(1);
  task.mutable_subset()->set_drawn(100);
  const auto margin = [&](int64_t questions) {
    task.mutable_subset()->set_questions(questions);
    return interval_of(task, metric).value().wide.high - 10;
  };
  EXPECT_NEAR(margin(1'000'000), 1.96, 1e-3);
  EXPECT_NEAR(margin(133), 1.96 / 2, 1e-3);
  EXPECT_NEAR(margin(100), 1.96, 1e-3) << "a whole task has the interval of any full run";
}

TEST(ScoreIntervalTest, OfAnotherMetricIsNotClamped) {
  for (const char* name : {"bleu_avg@4", "mcc", "perplexity"})
    EXPECT_NEAR(sampled_interval(name, 0.625, 0.239).value().wide.high, 1.093, 1e-3) << name;
  EXPECT_NEAR(sampled_interval("f1", 62.5, 1).value().wide.high, 64.46, 1e-2);
  EXPECT_FALSE(sampled_interval("bleu_avg@4", 0, 0));
}

}  // namespace
}  // namespace muster::results
