#include "web/board/board.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

#include "web/board/board_view.h"
#include "web/json/board_json.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

const ColumnKey kAcc{"tinyMMLU", "acc", 0};

struct Done {
  std::string model;
  double acc = 0;
  int64_t items = 100, ended_ms = 1;
  std::string commit = "c1";
};

pb::JobRow row_of(const Done& done) {
  pb::JobRow row;
  row.set_job("j" + done.model + std::to_string(done.ended_ms));
  row.set_run(1);
  row.set_ended_at_ms(done.ended_ms);
  row.mutable_model()->set_name(done.model);
  row.mutable_model()->set_commit(done.commit);
  row.mutable_model()->set_dtype("float32");
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task("tinyMMLU");
  task.set_items(done.items);
  task.set_documents(100);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(done.acc);
  return row;
}

std::vector<std::string> names(const std::vector<BoardRow>& rows) {
  std::vector<std::string> names;
  for (const BoardRow& row : rows) names.push_back(row.row->model.name);
  return names;
}

TEST(BoardTest, OfAModelTheNewestFullRunCounts) {
  Board board;
  board.add(row_of({.model = "m", .acc = 0.4, .ended_ms = 5}));
  board.add(row_of({.model = "m", .acc = 0.3, .ended_ms = 4}));
  board.add(row_of({.model = "m", .acc = 0.9, .items = 10, .ended_ms = 9}));
  board.add(row_of({.model = "m", .acc = 0.5, .ended_ms = 6, .commit = "c2"}));
  ASSERT_EQ(board.rows().size(), 2);
  EXPECT_EQ(board.rows().at({"m", "c1", "float32"}).full.at(kAcc).value, 0.4);
  EXPECT_THAT(board.rows().at({"m", "c1", "float32"}).partial, IsEmpty());
  EXPECT_EQ(board.columns().at(kAcc), 2);
}

TEST(BoardTest, ItsTableIsForSpreadsheetsToo) {
  Board board;
  board.add(row_of({.model = "=1+1", .acc = 0.25}));
  board.add(row_of({.model = "Müller, \"the\" model", .acc = 0.5}));
  const BoardQuery query{.columns = {kAcc}};
  auto rows = rows_of(board, query);
  add_ranks(board, query, rows);
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_THAT(csv_row(rows[0]), StartsWith("1,1,\"Müller, \"\"the\"\" model\",c1,float32,,0.5,,"));
  EXPECT_THAT(csv_row(rows[1]), StartsWith("2,2,'=1+1,c1,float32,,0.25,,"))
      << "a formula, if it were not text";
  const auto cells = [](const std::string& line) {
    return std::count(line.begin(), line.end(), ',');
  };
  EXPECT_EQ(cells(csv_row(rows[1])), cells(csv_head(board, query)));
}

TEST(BoardTest, ItsTableHasTheNumericClassesOfAValue) {
  Board board;
  pb::JobRow row = row_of({.model = "m", .acc = 0.25});
  for (const char* name : {"exact", "approximate"}) {
    row.mutable_result()->mutable_tasks(0)->add_numeric_classes(name);
  }
  board.add(row);
  const BoardQuery query{.columns = {kAcc}};
  EXPECT_THAT(csv_head(board, query), HasSubstr(",tinyMMLU acc 0-shot class,"));
  EXPECT_THAT(csv_row(rows_of(board, query).at(0)), HasSubstr(",\"exact, approximate\",jm1,1,1"));
}

TEST(BoardTest, ItsTableTellsAPartOfABenchmarkFromTheWhole) {
  Board board;
  board.add(row_of({.model = "m", .acc = 0.5, .items = 10}));
  const BoardQuery query{.columns = {kAcc}, .with_partial = true};
  EXPECT_THAT(csv_head(board, query),
              HasSubstr(",tinyMMLU acc 0-shot n,tinyMMLU acc 0-shot documents,"));
  EXPECT_THAT(csv_row(rows_of(board, query).at(0)), HasSubstr(",10,100,"));
}

TEST(BoardTest, ItsTableHasWhatRowsComeToAgainstARun) {
  const Json versus{
      {"verdict", "higher"}, {"difference", 0.1}, {"items", 100}, {"p", 0.02}, {"test", "mcnemar"}};
  EXPECT_EQ(csv_versus_head("ab.1"),
            ",against ab.1 verdict,against ab.1 difference,against ab.1 items,against ab.1 p,"
            "against ab.1 test");
  EXPECT_EQ(csv_versus(versus), ",higher,0.1,100,0.02,mcnemar");
  EXPECT_EQ(csv_versus(nullptr), ",,,,,");
}

TEST(BoardTest, APartStandsInUntilThereIsAFullRun) {
  Board board;
  board.add(row_of({.model = "m", .acc = 0.9, .items = 10}));
  EXPECT_THAT(names(rows_of(board, {.columns = {kAcc}})), IsEmpty());
  const auto shown = rows_of(board, {.columns = {kAcc}, .with_partial = true});
  ASSERT_THAT(names(shown), ElementsAre("m"));
  EXPECT_TRUE(shown.front().cells.front()->is_partial());
  EXPECT_FALSE(board.rank(kAcc, {"m", "c1", "float32"}));
  board.add(row_of({.model = "m", .acc = 0.5}));
  EXPECT_THAT(names(rows_of(board, {.columns = {kAcc}})), ElementsAre("m"));
}

TEST(BoardTest, WhatIsAddedAgainChangesNothing) {
  Board board;
  board.add(row_of({.model = "m", .acc = 0.4}));
  const uint64_t revision = board.revision();
  board.add(row_of({.model = "m", .acc = 0.4}));
  EXPECT_EQ(board.revision(), revision);
  board.add(row_of({.model = "n", .acc = 0.4}));
  EXPECT_GT(board.revision(), revision);
}

TEST(BoardTest, RanksAreOfTheWholeColumn) {
  Board board;
  board.add(row_of({.model = "best", .acc = 0.9}));
  board.add(row_of({.model = "next", .acc = 0.5}));
  board.add(row_of({.model = "near", .acc = 0.45}));
  const auto rank = [&](const char* model) { return *board.rank(kAcc, {model, "c1", "float32"}); };
  EXPECT_EQ(rank("best"), (eval::RankRange{1, 1}));
  EXPECT_EQ(rank("next"), (eval::RankRange{2, 3}));
  EXPECT_EQ(rank("near"), (eval::RankRange{2, 3}));
  EXPECT_EQ(board.ranked(kAcc), 3);
  EXPECT_THAT(names(rows_of(board, {.columns = {kAcc}, .text = "NE"})),
              ElementsAre("next", "near"));
  EXPECT_EQ(rank("near"), (eval::RankRange{2, 3}));
  EXPECT_EQ(board.rank(kAcc, row_of({.model = "next", .acc = 0.5})), (eval::RankRange{2, 3}));
  EXPECT_FALSE(board.rank(kAcc, row_of({.model = "next", .acc = 0.5, .ended_ms = 7})));
  board.add(row_of({.model = "worse", .acc = 0.1}));
  EXPECT_EQ(board.ranked(kAcc), 4);
}

TEST(BoardTest, ANewerRunChangesRanksButNotThoseOfACopy) {
  Board board;
  board.add(row_of({.model = "best", .acc = 0.9}));
  board.add(row_of({.model = "next", .acc = 0.5}));
  EXPECT_EQ(board.rank(kAcc, {"best", "c1", "float32"}), (eval::RankRange{1, 1}));
  const double best = board.best(kAcc)->wide.low;
  Board copy = board;
  board.add(row_of({.model = "best", .acc = 0.1, .ended_ms = 2}));
  EXPECT_EQ(board.rank(kAcc, {"best", "c1", "float32"}), (eval::RankRange{2, 2}));
  EXPECT_LT(board.best(kAcc)->wide.low, best);
  EXPECT_EQ(copy.rank(kAcc, {"best", "c1", "float32"}), (eval::RankRange{1, 1}));
  EXPECT_EQ(copy.best(kAcc)->wide.low, best);
}

TEST(BoardTest, OfAColumnThatIsNotThereNothingIsKept) {
  Board board;
  board.add(row_of({.model = "m", .acc = 0.4}));
  EXPECT_EQ(board.ranked(kAcc), 1);
  for (int number = 0; number < 1000; ++number) {
    const ColumnKey unknown{"tinyMMLU", "metric" + std::to_string(number), 0};
    EXPECT_EQ(board.ranked(unknown), 0);
    EXPECT_FALSE(board.rank(unknown, {"m", "c1", "float32"}));
  }
  EXPECT_EQ(board.kept_ranks(), 1u);
}

TEST(BoardTest, WhoHasNoValueInTheFirstColumnComesLast) {
  Board board;
  const ColumnKey other{"tinyHellaswag", "acc", 0};
  pb::JobRow row = row_of({.model = "a", .acc = 0.9});
  row.mutable_result()->mutable_tasks(0)->set_task("tinyHellaswag");
  board.add(row);
  board.add(row_of({.model = "b", .acc = 0.2}));
  board.add(row_of({.model = "c", .acc = 0.8}));
  EXPECT_THAT(names(rows_of(board, {.columns = {kAcc, other}})), ElementsAre("c", "b", "a"));
  EXPECT_THAT(names(rows_of(board, {.columns = {kAcc}})), ElementsAre("c", "b"));
}

TEST(BoardTest, WhatIsNoNumberIsNotThere) {
  Board board;
  board.add(row_of({.model = "m", .acc = std::nan("")}));
  EXPECT_THAT(rows_of(board, {.columns = {kAcc}}), IsEmpty());
  EXPECT_THAT(board.columns(), IsEmpty());
}

std::optional<ScoreInterval> interval_over(int64_t items, pb::Metric metric, bool is_proportion) {
  pb::TaskResult task;
  task.set_items(items);
  metric.mutable_traits()->set_is_proportion(is_proportion);
  return interval_of(task, metric);
}

TEST(BoardTest, SharesOfItemsHaveWilsonsInterval) {
  pb::Metric metric;
  metric.set_value(0.16);
  const auto interval = *interval_over(100, metric, true);
  EXPECT_TRUE(interval.is_wilson);
  EXPECT_NEAR(interval.wide.low, 0.101, 5e-4);
  EXPECT_NEAR(interval.wide.high, 0.244, 5e-4);
  EXPECT_GT(interval.narrow.low, interval.wide.low);
  EXPECT_FALSE(interval_over(100, metric, false));
  metric.set_stderr(0.01);
  EXPECT_FALSE(interval_over(100, metric, false)->is_wilson);
}

// As a coordinator may say it: of 2^53 + 3 items as many as a double has would be one more.
TEST(BoardTest, OfItemsThatNobodyCanCountThereIsNoInterval) {
  pb::Metric metric;
  metric.set_value(1);
  for (const int64_t items : {(int64_t{1} << 53) + 3, INT64_MAX, int64_t{0}, int64_t{-1}}) {
    EXPECT_FALSE(interval_over(items, metric, true)) << items;
  }
}

TEST(BoardTest, ATasksMainMetricStandsForIt) {
  Board board;
  const ColumnKey main{"tinyHellaswag", "acc_norm_raw", 10}, others{"tinyHellaswag", "acc", 0};
  EXPECT_EQ(main_column(board, "tinyHellaswag"), main);
  pb::JobRow row = row_of({.model = "a", .acc = 0.9});
  pb::TaskResult& task = *row.mutable_result()->mutable_tasks(0);
  task.set_task(main.task);
  task.set_num_fewshot(others.shots);
  board.add(row);
  EXPECT_EQ(main_column(board, "tinyHellaswag"), others) << "there is no other";
  task.mutable_metrics(0)->set_name(main.metric);
  board.add(row);
  EXPECT_EQ(main_column(board, "tinyHellaswag"), (ColumnKey{main.task, main.metric, 0}));
}

TEST(BoardTest, ShowsTheTasksThatMostHaveRun) {
  Board board;
  EXPECT_THAT(usual_tasks(board, 1), ElementsAre("tinyHellaswag"));
  board.add(row_of({.model = "m", .acc = 0.4}));
  EXPECT_THAT(usual_tasks(board, 4), ElementsAre("tinyMMLU", "tinyHellaswag"));
  EXPECT_EQ(main_column(board, "tinyMMLU"), kAcc);
  EXPECT_TRUE(is_task(board, "tinyHellaswag"));
  EXPECT_FALSE(is_task(board, "else"));
}

TEST(BoardTest, RunWithModelOptionsIsNotTheModelsScore) {
  Board board;
  pb::JobRow adapted = row_of({.model = "m", .acc = 0.9, .ended_ms = 9});
  adapted.mutable_model()->mutable_options()->mutable_adapter()->set_name("org/adapter");
  board.add(adapted);
  EXPECT_THAT(board.rows(), IsEmpty());

  board.add(row_of({.model = "m", .acc = 0.4, .ended_ms = 5}));
  pb::JobRow truncated = row_of({.model = "m", .acc = 0.2, .ended_ms = 10});
  truncated.mutable_model()->mutable_options()->set_max_length(64);
  board.add(truncated);
  EXPECT_EQ(board.rows().at({"m", "c1", "float32"}).full.at(kAcc).value, 0.4);
  EXPECT_FALSE(board.rank(kAcc, adapted));
  EXPECT_FALSE(board.rank(kAcc, truncated));
}

TEST(BoardTest, EachDtypeHasItsOwnRow) {
  Board board;
  board.add(row_of({.model = "m", .acc = 0.4}));
  pb::JobRow half = row_of({.model = "m", .acc = 0.3, .ended_ms = 2});
  half.mutable_model()->set_dtype("bfloat16");
  board.add(half);
  EXPECT_EQ(board.rows().at({"m", "c1", "float32"}).full.at(kAcc).value, 0.4);
  EXPECT_EQ(board.rows().at({"m", "c1", "bfloat16"}).full.at(kAcc).value, 0.3);
}

TEST(BoardTest, WhereLowerIsBetterTheLowestIntervalRanksFirst) {
  Board board;
  for (const Done& done : {Done{"high", 90}, Done{"low", 10}, Done{"middle", 50}}) {
    pb::JobRow row = row_of(done);
    pb::Metric& metric = *row.mutable_result()->mutable_tasks(0)->mutable_metrics(0);
    metric.set_stderr(1);
    metric.mutable_traits()->set_lower_is_better(true);
    board.add(row);
  }
  const ModelKey low{"low", "c1", "float32"}, middle{"middle", "c1", "float32"};
  EXPECT_EQ(rows_of(board, {.columns = {kAcc}}).front().row->model, low);
  EXPECT_EQ(board.rank(kAcc, low), (eval::RankRange{1, 1}));
  EXPECT_LT(board.best(kAcc).value_or(ScoreInterval{.wide = {99, 99}}).wide.high, 20);
  const BoardRow none{.row = &board.rows().at(middle)};
  EXPECT_EQ(row_above(board, kAcc, *none.row).value_or(none).row->model, low);
}

TEST(BoardTest, AWeakerRunNeverDisplacesAStrongerOne) {
  struct Strength {
    int64_t items;
    uint32_t votes;
    int64_t items_below;
  };
  const std::vector<Strength> rising = {{5, 2, 0},   {25, 2, 0},  {100, 1, 0}, {100, 1, 40},
                                        {100, 1, 3}, {100, 2, 0}, {100, 3, 0}};
  const auto run = [&](size_t i) {
    pb::JobRow row =
        row_of({.model = "m", .items = rising[i].items, .ended_ms = 100 - static_cast<int64_t>(i)});
    row.mutable_result()->mutable_tasks(0)->set_least_votes(rising[i].votes);
    row.mutable_result()->mutable_tasks(0)->set_items_below(rising[i].items_below);
    return row;
  };
  for (size_t a = 0; a < rising.size(); ++a) {
    for (size_t b = 0; b < rising.size(); ++b) {
      Board board;
      board.add(run(a));
      board.add(run(b));
      const auto rows = rows_of(board, {.columns = {kAcc}, .with_partial = true});
      EXPECT_EQ(rows.at(0).cells.at(0)->job, run(std::max(a, b)).job()) << a << " " << b;
    }
  }
}

TEST(BoardTest, AFolderIsExportedAsAFolder) {
  Board board;
  pb::JobRow run = row_of({.model = "gpt2", .commit = std::string(64, 'a')});
  run.mutable_model()->set_path("/models/gpt2");
  board.add(run);
  const BoardRow row = rows_of(board, {.columns = {kAcc}}).at(0);
  EXPECT_THAT(csv_row(row), StartsWith(",,./gpt2 (folder aaaaaaaa),"));
  EXPECT_EQ(model_json(*row.row).at("label"), "./gpt2 (folder aaaaaaaa)");
}

}  // namespace
}  // namespace muster::web
