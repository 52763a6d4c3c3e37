#include "host/scores/repeat_metrics.h"

#include <gtest/gtest.h>

#include "eval/tasks/evaluate.h"
#include "wire/results/metric_traits.h"

namespace muster::host {
namespace {

TEST(RepeatMetricsTest, WithoutAFilterTheWholeTextVotes) {
  const eval::Scoring scoring{
      .output = eval::Output::kGenerate,
      .metrics = {{.name = "exact_match", .measure = eval::Measure::kExactMatch}}};
  const eval::Item item{.requests = {{.kind = eval::Kind::kGenerate}}, .target = "Paris"};
  TaskScores scores;
  pb::Metric& metric = *scores.result.add_metrics();
  metric.set_name("exact_match");
  metric.mutable_traits()->set_is_proportion(true);
  metric.mutable_traits()->set_value_index(0);
  for (const char* text : {"Rome", "Paris", "Oslo", "Paris"})
    scores.verdicts.push_back(eval::judge(scoring, item, {{.text = text}}));
  derive_repeat_metrics(4, scores);
  const pb::Metric* majority = wire::find_metric(scores.result.metrics(), "exact_match_maj@4");
  ASSERT_NE(majority, nullptr);
  EXPECT_EQ(majority->value(), 1);
}

}  // namespace
}  // namespace muster::host
