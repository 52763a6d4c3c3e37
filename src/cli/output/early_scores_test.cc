// What a run that is not done shows: early lines, the table, the results file and the summary.
#include "cli/output/early_scores.h"

#include <gmock/gmock.h>

#include "cli/jobs/joined_runs.h"
#include "cli/output/results.h"
#include "results/ranking/summary.h"
#include "results/results_file.h"

namespace muster::cli {
namespace {

using testing::ContainsRegex;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The tasks t0, t1, ... The user has named t0 and the group "exam".
pb::JobRow running_job(int tasks) {
  pb::JobRow row;
  row.set_state(pb::JOB_STATE_RUNNING);
  for (int i = 0; i < tasks; ++i) row.mutable_request()->add_tasks("t" + std::to_string(i));
  for (const char* name : {"t0", "exam"})
    row.mutable_request()->mutable_lm_eval()->add_selection(name);
  return row;
}

pb::TaskResult& score_next(pb::JobRow& row) {
  pb::TaskResult& task = *row.mutable_partial()->add_tasks();
  task.set_task(row.request().tasks(row.partial().tasks_size() - 1));
  task.set_items(5);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(0.5);
  metric.mutable_traits()->set_is_main(true);
  return task;
}

void fail_one_item(pb::TaskResult& task) {
  pb::IncompleteScore& score = *task.mutable_incomplete();
  score.mutable_metrics()->Swap(task.mutable_metrics());
  score.set_failed_items(1);
  score.set_documents(4);
  score.set_cause("no memory");
  pb::MetricRange& range = *score.add_ranges();
  range.set_name("acc");
  range.set_low(0.4);
  range.set_high(0.6);
}

// "exam" has the complete t1 and the incomplete t2.
pb::JobRow failed_job() {
  pb::JobRow row = running_job(3);
  row.set_state(pb::JOB_STATE_FAILED);
  score_next(row);
  score_next(row);
  fail_one_item(score_next(row));
  pb::GroupResult& group = *row.mutable_partial()->add_groups();
  group.set_group("exam");
  group.add_children("t1");
  group.add_children("t2");
  *group.mutable_incomplete() = row.partial().tasks(2).incomplete();
  return row;
}

TEST(EarlyScores, EachScoreIsAnnouncedOnceWithItsCaveat) {
  pb::JobRow row = running_job(4);
  EarlyScores early;
  score_next(row);
  EXPECT_THAT(early.take(row, true), ElementsAre("score of t0: acc 0.5000"));
  EXPECT_THAT(early.take(row, true), IsEmpty());
  score_next(row).set_provisional(true);
  EXPECT_THAT(early.take(row, true), ElementsAre("provisional score of t1: acc 0.5000"));
  EXPECT_THAT(EarlyScores().take(row, false), ElementsAre("score of t0: acc 0.5000"));
  fail_one_item(score_next(row));
  EXPECT_THAT(
      early.take(row, true),
      ElementsAre(
          "score of t2: acc 0.4000 to 0.6000; incomplete, 1 of 5 items failed (no memory)"));
}

TEST(EarlyScores, FollowTheLeadingVerdict) {
  pb::JobRow row = running_job(2);
  pb::Metric& metric = *score_next(row).add_metrics();
  metric.set_name("muster_acc,number");
  metric.set_value(0.8);
  metric.mutable_traits()->set_is_of_scorer(true);
  EXPECT_THAT(EarlyScores().take(row, false),
              ElementsAre("score of t0: muster_acc (number) 0.8000"));
  EXPECT_THAT(EarlyScores().take(row, false, wire::Lead::kLmEval),
              ElementsAre("score of t0: acc 0.5000"));
}

TEST(EarlyScores, ThousandsOfTasksTakeFewLines) {
  pb::JobRow row = running_job(2500);
  EarlyScores early;
  std::vector<std::string> lines;
  for (int task = 1; task <= 2500; ++task) {
    pb::TaskResult& scored = score_next(row);
    scored.set_reused(1);
    if (task % 10 == 0) fail_one_item(scored);
    if (task % 125 != 0) continue;
    for (const std::string& line : early.take(row, true)) lines.push_back(line);
  }
  ASSERT_EQ(lines.size(), EarlyScores::kMaxScoreLines + 10);
  EXPECT_EQ(lines.back(), "2500 of 2500 tasks finished, 250 incomplete");
  EXPECT_LT(table_notes(row).size(), 15);
}

TEST(PartialResults, AnIncompleteScoreNeverTakesThePlaceOfACompleteOne) {
  const pb::JobRow row = failed_job();
  const std::string table = results_table(row);
  EXPECT_THAT(table, ContainsRegex("exam[^\n]*incomplete: 1 failed[^\n]*0.4000, 0.6000"));
  EXPECT_THAT(table, HasSubstr("\nt2: incomplete, 1 of 5 items failed (no memory)\n"));

  const Json file = results::results_json(row);
  EXPECT_EQ(file["results"]["t1"]["acc,none"], 0.5);
  EXPECT_FALSE(file["results"]["t2"].contains("acc,none"));
  EXPECT_FALSE(file["results"]["exam"].contains("acc,none"));
  EXPECT_FALSE(file.contains("groups"));
  EXPECT_EQ(file["muster"]["partial"]["incomplete"][0]["items"], 10);

  const results::Summary summary({{.model = "m", .state = "failed", .run = row}});
  EXPECT_THAT(summary.table().front(), ElementsAre("Model", "t0", "votes", "Job", "State"));
  EXPECT_THAT(summary.legend(), testing::Contains(HasSubstr("exam of m: acc 0.4000 to 0.6000")));
}

TEST(PartialResults, ADoneJobJoinedWithACancelledOneIsPartial) {
  pb::JobRow done = running_job(1), cancelled;
  score_next(done);
  done.mutable_result()->Swap(done.mutable_partial());
  done.set_state(pb::JOB_STATE_DONE);
  cancelled.set_state(pb::JOB_STATE_CANCELLED);
  cancelled.mutable_request()->add_tasks("quiz");
  for (const pb::JobRow& row : {joined_run({done, cancelled}), joined_run({cancelled, done})}) {
    const Json file = results::results_json(row);
    EXPECT_EQ(file["results"]["t0"]["acc,none"], 0.5);
    EXPECT_EQ(file["muster"]["partial"]["state"], "cancelled");
    EXPECT_THAT(table_notes(row), ElementsAre("quiz: no score, because the run ended early"));
  }
}

}  // namespace
}  // namespace muster::cli
