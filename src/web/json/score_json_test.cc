#include "web/json/score_json.h"

#include <gtest/gtest.h>

namespace muster::web {
namespace {

pb::TaskResult result_of(const std::string& task, const std::vector<std::string>& metrics) {
  pb::TaskResult result;
  result.set_task(task);
  result.set_items(100);
  for (const std::string& name : metrics) {
    pb::Metric& metric = *result.add_metrics();
    metric.set_name(name);
    metric.set_value(0.25);
  }
  return result;
}

TEST(ScoreJsonTest, TheMainMetricIsTheTasksWhereverItStands) {
  const struct {
    const char* task;
    std::vector<std::string> metrics;
    const char* main;
  } rows[] = {
      {"tinyMMLU", {"acc", "acc_norm_raw"}, "acc"},
      {"tinyHellaswag", {"acc", "acc_norm_raw"}, "acc_norm_raw"},
      {"of another release", {"word_perplexity", "bits_per_byte"}, "word_perplexity"},
  };
  for (const auto& row : rows) {
    const pb::TaskResult result = result_of(row.task, row.metrics);
    EXPECT_EQ(main_score_json({}, result)["metric"], row.main) << row.task;
    const Json scores = scores_json({}, result);
    ASSERT_EQ(scores.size(), 2) << row.task;
    for (size_t i = 0; i < scores.size(); ++i) {
      EXPECT_EQ(scores[i]["metric"], row.metrics[i]) << row.task;
      EXPECT_EQ(scores[i]["main"], row.metrics[i] == row.main) << row.task;
    }
  }
  EXPECT_TRUE(main_score_json({}, result_of("tinyMMLU", {})).is_null());
}

TEST(ScoreJsonTest, OfSomeItemsItIsWhatTheirMarksSay) {
  pb::TaskResult result = result_of("tinyHellaswag", {"acc", "acc_norm_raw"});
  result.set_wanted_votes(2);
  result.set_least_votes(1);
  result.set_items_below(9);
  const Json score = main_score_json({}, result, "QQQPQ", 4);
  EXPECT_EQ(score["metric"], "acc_norm_raw");
  EXPECT_EQ(score["value"], 0.75);
  EXPECT_EQ(score["stderr"], 0.25);
  EXPECT_EQ(score["interval"]["method"], "wilson");
  EXPECT_EQ(score["n"], 4);
  EXPECT_EQ(score["votes"], 2);
  EXPECT_EQ(score["items_below"], 0);
  EXPECT_EQ(main_score_json({}, result, "QQT", 3)["items_below"], 1);
  EXPECT_TRUE(main_score_json({}, result, "", 0).is_null());
}

}  // namespace
}  // namespace muster::web
