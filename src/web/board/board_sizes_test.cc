#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "web/board/board.h"
#include "wire/results/grades.h"

namespace muster::web {
namespace {

// A run over all documents that its data had.
pb::JobRow run_over(const char* task_name, const std::string& model, int64_t documents) {
  pb::JobRow row;
  row.set_job(model + std::to_string(documents));
  row.mutable_model()->set_name(model);
  row.mutable_request()->mutable_lm_eval()->set_version("1");
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task(task_name);
  task.set_items(documents);
  task.set_documents(documents);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(0.5);
  metric.set_stderr(0.1);
  return row;
}

TEST(BoardSizes, DataOfAnotherSizeThanThePublishedOneIsNotRanked) {
  for (const auto& [task, published] : {std::pair{"gsm8k", 1319}, std::pair{"ifeval", 541}}) {
    Board board;
    for (const int64_t documents : {4, published, published + 1})
      board.add(run_over(task, std::to_string(documents), documents));
    ASSERT_EQ(board.columns().size(), 1U);
    const ColumnKey column = board.columns().begin()->first;
    EXPECT_EQ(board.ranked(column), 1);
    EXPECT_TRUE(board.rank(column, ModelKey{.name = std::to_string(published)}));
    const pb::JobRow small = run_over(task, "m", 4);
    EXPECT_THAT(why_not_ranked(small, small.result().tasks(0)),
                testing::HasSubstr("4 documents instead of the published"));
  }
}

TEST(BoardSizes, WithoutAPublishedSizeOnlyTheLargestIsRankedInAnyOrder) {
  std::array<std::pair<std::string, int64_t>, 4> runs{{{"a", 8}, {"a", 90}, {"b", 8}, {"c", 90}}};
  for (bool has_next = true; has_next; has_next = std::ranges::next_permutation(runs).found) {
    Board board;
    for (const auto& [model, documents] : runs) {
      board.add(run_over("other", model, documents));
      EXPECT_GT(board.ranked(board.columns().begin()->first), 0);
    }
    const ColumnKey column = board.columns().begin()->first;
    EXPECT_EQ(board.ranked(column), 2);
    EXPECT_EQ(board.columns().at(column), 2);
    EXPECT_EQ(board.all_columns().at(column), 3);
    EXPECT_TRUE(board.rows().at({.name = "a"}).partial.empty());
    EXPECT_EQ(board.rows().at({.name = "b"}).partial.at(column).documents, 90);
    EXPECT_EQ(board.other_tasks().at("other").documents, 90);
  }
}

TEST(BoardVersions, EarlierRulesUnrankOnlyTheirOwnMetric) {
  for (const bool is_current : {false, true}) {
    pb::JobRow run = run_over("own_task", "org/model", 10);
    pb::Metric& metric = *run.mutable_result()->mutable_tasks(0)->add_metrics();
    metric.set_name("muster_acc,number");
    metric.mutable_traits()->set_is_of_scorer(true);
    metric.mutable_traits()->set_rules_edition(is_current ? wire::kRulesEdition : 0);
    Board board;
    board.add(run);
    EXPECT_EQ(board.columns().size(), is_current ? 2U : 1U);
  }
}

TEST(BoardVersions, OnlyAReleaseOfLmEvalIsRanked) {
  pb::JobRow run = run_over("own_task", "org/model", 10);
  for (const std::string suffix : {"", ".dev0", "rc1", "+g1a2b3c"}) {
    run.mutable_request()->mutable_lm_eval()->set_version("0.4.13" + suffix);
    EXPECT_EQ(why_not_ranked(run, run.result().tasks(0)).empty(), suffix.empty()) << suffix;
  }
}

}  // namespace
}  // namespace muster::web
