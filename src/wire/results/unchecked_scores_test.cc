#include "wire/results/unchecked_scores.h"

#include <gtest/gtest.h>

#include <string>

#include "wire/model/hidden_paths.h"
#include "wire/results/notes.h"
#include "wire/results/row_changes.h"
#include "wire/wide_job.h"

namespace muster::wire {
namespace {

pb::JobResult score_of(const std::string& name, double value) {
  pb::JobResult result;
  pb::TaskResult& task = *result.add_tasks();
  task.set_task(name);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(value);
  metric.mutable_traits()->set_is_main(true);
  return result;
}

pb::JobRow answered_row() {
  pb::JobRow row;
  row.set_researcher("ada");
  for (const char* name : {"ada", "ben"}) row.add_submitters()->set_researcher(name);
  for (const char* task : {"a", "b"}) row.mutable_request()->add_tasks(task);
  add_unchecked_scores(score_of("b", 0.5), row);
  return row;
}

TEST(UncheckedScores, AreOnlyForOperatorsAndTheResearcherWhoBeganTheRun) {
  const pb::JobRow row = answered_row();
  EXPECT_TRUE(row_for(JobViewer::all_seeing(), row).has_unchecked());
  EXPECT_TRUE(row_for({.name = "ada"}, row).has_unchecked());
  EXPECT_FALSE(row_for({.name = "ben"}, row).has_unchecked());
  EXPECT_FALSE(row_for({}, row).has_unchecked());
}

TEST(UncheckedScores, TheFirstStaysUntilTheTaskIsFinished) {
  pb::JobRow row = answered_row();
  add_unchecked_scores(score_of("b", 0.75), row);
  add_unchecked_scores(score_of("a", 0.25), row);
  ASSERT_EQ(provisional_scores(row).size(), 2U);
  EXPECT_EQ(provisional_scores(row)[1].metrics(0).value(), 0.5);
  add_scores(score_of("b", 1), row, *row.mutable_partial());
  ASSERT_EQ(provisional_scores(row).size(), 1U);
  EXPECT_EQ(provisional_scores(row)[0].task(), "a");
  EXPECT_EQ(scores_so_far(row).tasks(1).metrics(0).value(), 1);
}

TEST(UncheckedScores, AWatcherKeepsThemAcrossChanges) {
  pb::JobRow row = answered_row();
  pb::JobUpdate update;
  update.set_is_change(true);
  *update.mutable_row() = without_tasks(row);
  apply_update(update, row);
  EXPECT_EQ(row.unchecked().tasks_size(), 1);
  *update.mutable_row()->mutable_unchecked() = score_of("a", 0.25);
  apply_update(update, row);
  EXPECT_EQ(row.unchecked().tasks_size(), 2);
}

TEST(UncheckedScores, OnlyAVisibleChangeGetsANote) {
  pb::JobResult same = score_of("b", 0.500001), changed = score_of("b", 0.45);
  note_changed_scores(answered_row().unchecked(), same);
  note_changed_scores(answered_row().unchecked(), changed);
  EXPECT_EQ(whole_note(same.tasks(0)), "");
  EXPECT_EQ(whole_note(changed.tasks(0)),
            "the checks changed acc from its provisional 0.5000 to 0.4500");
}

}  // namespace
}  // namespace muster::wire
