#include "results/ranking/question_boards.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::results {
namespace {

using testing::ElementsAre;

// An upload of 100 questions with the digest `documents`.
BoardRun upload_of(const std::string& model, double score, const std::string& documents = "d") {
  BoardRun run;
  run.row.set_job(model + documents);
  run.row.set_state(pb::JOB_STATE_DONE);
  run.row.mutable_model()->set_name(model);
  run.row.mutable_request()->set_manifest("m");
  pb::TaskResult& task = *run.row.mutable_result()->add_tasks();
  task.set_task("mc");
  task.set_items(100);
  task.set_least_votes(2);
  task.set_documents_digest(documents);
  task.set_task_digest(documents);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(score);
  metric.mutable_traits()->set_is_main(true);
  metric.mutable_traits()->set_is_proportion(true);
  return run;
}

pb::TaskResult& task_in(BoardRun& run) { return *run.row.mutable_result()->mutable_tasks(0); }

// "RUN: BEST-WORST", or the run alone if it has no rank.
std::vector<std::string> ranks_in(const QuestionBoard::Table& table) {
  std::vector<std::string> lines;
  for (const QuestionBoard::Row& row : table) {
    lines.push_back(std::to_string(row.run));
    if (row.rank)
      lines.back() += ": " + std::to_string(row.rank->best) + "-" + std::to_string(row.rank->worst);
    EXPECT_EQ(row.not_ranked.empty(), row.rank.has_value());
  }
  return lines;
}

TEST(QuestionBoards, RunsOfTheSameDocumentsGetRankRanges) {
  const std::vector runs{upload_of("a", 0.5), upload_of("b", 0.99, "edited"), upload_of("c", 0.9),
                         upload_of("d", 0.55)};
  const auto boards = find_boards(runs, {.max_boards = 9});
  ASSERT_EQ(boards.size(), 2U);
  EXPECT_THAT(ranks_in(boards[0].tables.at(0)), ElementsAre("2: 1-1", "3: 2-3", "0: 2-3"));
  EXPECT_THAT(ranks_in(boards[1].tables.at(0)), ElementsAre("1: 1-1"));
  EXPECT_THAT(boards[0].shared_settings(runs), ElementsAre("0-shot"));
  EXPECT_EQ(find_boards(runs, {.id = boards[1].id}).at(0).tables.at(0).at(0).run, 1U);
  EXPECT_TRUE(find_boards(runs, {.id = "none"}).empty());
}

TEST(QuestionBoards, AScoreFromAClientHasNoRankAndDisplacesNoOther) {
  std::vector runs{upload_of("a", 1), upload_of("b", 1), upload_of("c", 1), upload_of("a", 0.2)};
  task_in(runs[0]).set_reported(true);
  runs[1].row.mutable_model()->mutable_served();
  runs[2].row.set_is_imported(true);
  EXPECT_THAT(ranks_in(find_boards(runs, {}).at(0).tables.at(0)),
              ElementsAre("3: 1-1", "0", "1", "2"));
}

TEST(QuestionBoards, EachMetricHasATableAndAKeptGradingNoRank) {
  std::vector runs{upload_of("a", 0.5), upload_of("b", 0.5), upload_of("c", 0.5)};
  pb::Metric& judged = *task_in(runs[0]).add_metrics();
  judged.set_name("muster_acc,judge");
  judged.mutable_traits()->set_is_of_scorer(true);
  judged.mutable_traits()->set_is_proportion(true);
  task_in(runs[0]).mutable_grading()->set_id("g");
  const QuestionBoard board = find_boards(runs, {}).at(0);
  EXPECT_THAT(ranks_in(board.tables.at(0)), ElementsAre("1: 1-2", "2: 1-2"));
  EXPECT_THAT(ranks_in(board.tables.at(1)), ElementsAre("0"));
  EXPECT_EQ(find_boards(runs, {.lead = wire::Lead::kLmEval}).at(0).tables.at(0).size(), 3U);
}

TEST(QuestionBoards, LowerIsBetterForAPerplexity) {
  std::vector runs{upload_of("a", 90), upload_of("b", 20)};
  for (BoardRun& run : runs) {
    pb::Metric& metric = *task_in(run).mutable_metrics(0);
    metric.set_name("perplexity");
    metric.set_stderr(1);
    metric.mutable_traits()->set_is_proportion(false);
    metric.mutable_traits()->set_lower_is_better(true);
  }
  EXPECT_THAT(ranks_in(find_boards(runs, {}).at(0).tables.at(0)), ElementsAre("1: 1-1", "0: 2-2"));
}

TEST(QuestionBoards, ARepeatedRunHasOneRowWithItsMostVotes) {
  std::vector runs(4, upload_of("a", 0.5));
  task_in(runs[0]).set_least_votes(1);
  task_in(runs[3]).set_num_fewshot(5);
  const QuestionBoard board = find_boards(runs, {}).at(0);
  EXPECT_THAT(ranks_in(board.tables.at(0)), ElementsAre("1: 1-2", "3: 1-2"));
  EXPECT_TRUE(board.shared_settings(runs).empty());
}

TEST(QuestionBoards, OtherTemplatesJoinOnlyIfEveryRunIsReadable) {
  std::vector runs{upload_of("a", 0.5, "v1"), upload_of("a", 0.6, "v2"), upload_of("b", 0.6, "v2")};
  BoardSearch search{.max_boards = 9};
  search.have_same_questions = [](size_t, size_t, const std::string&) { return true; };
  runs[0].is_readable = runs[1].is_readable = true;
  const auto apart = find_boards(runs, search);
  ASSERT_EQ(apart.size(), 2U);
  runs[2].is_readable = true;
  EXPECT_EQ(find_boards(runs, search).size(), 1U);
  search.id = apart[1].id;
  EXPECT_EQ(find_boards(runs, search).at(0).tables.at(0).size(), 3U);
}

TEST(QuestionBoards, RowsThatWereAskedDifferentlyNeverReadTheSame) {
  std::vector runs{upload_of("a", 0.6), upload_of("b", 0.5)};
  const auto variants = [&] {
    const QuestionBoard board = find_boards(runs, {}).at(0);
    const std::vector<RankedRun> shown{{"a", runs[0].row}, {"b", runs[1].row}};
    const auto pair = [](size_t, size_t) { return std::vector<TaskComparison>(); };
    Ranking ranking = pair_with_baseline(shown, pair, wire::Lead::kScorer);
    const std::vector rows{&board.tables.at(0).at(0), &board.tables.at(0).at(1)};
    mark_other_prompts(shown, rows, ranking);
    const std::vector<Ranking::Row>& marked = ranking.tasks.at(0).rows;
    return std::vector{describe_variant(marked.at(0).variant),
                       describe_variant(marked.at(1).variant)};
  };
  EXPECT_THAT(variants(), ElementsAre("", ""));
  task_in(runs[1]).set_task_digest("with a description");
  EXPECT_THAT(variants(), testing::Each(testing::StartsWith("prompts=\"#")));
  EXPECT_NE(variants()[0], variants()[1]);
  for (BoardRun& run : runs) task_in(run).set_num_fewshot(2);
  runs[1].row.mutable_request()->set_fewshot_seed(7);
  EXPECT_THAT(variants(), ElementsAre("fewshot_seed=(default)", "fewshot_seed=7"));
  runs[1].row.mutable_request()->clear_fewshot_seed();
  for (BoardRun& run : runs)
    run.row.mutable_request()->mutable_lm_eval()->set_apply_chat_template(true);
  EXPECT_THAT(variants(), ElementsAre("", ""));
}

}  // namespace
}  // namespace muster::results
