#include "results/score_notes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/results/group_scores.h"
#include "wire/results/notes.h"

namespace muster::results {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Tasks t0, t1 and so on, each with a note of its own. All but t0 are in the group g.
pb::JobRow noted_run(int tasks) {
  pb::JobRow run;
  pb::JobResult& result = *run.mutable_result();
  wire::set_notes({wire::make_note(pb::Note::CHAT_TEMPLATE, "no template")}, result);
  pb::GroupResult& group = *result.add_groups();
  group.set_group("g");
  group.add_metrics();
  for (int i = 0; i < tasks; ++i) {
    pb::TaskResult& task = *result.add_tasks();
    task.set_task("t" + std::to_string(i));
    task.set_items(4);
    wire::set_notes({wire::make_note(pb::Note::OTHER, "note " + std::to_string(i))}, task);
    if (i > 0) group.add_children(task.task());
  }
  return run;
}

TEST(ScoreNotes, AreTheLinesOfTheTableThatConcernOneScore) {
  pb::JobRow run = noted_run(3);
  run.mutable_result()->mutable_tasks(0)->set_reused(2);
  const auto reused = HasSubstr("t0: 2 of 4 items were reused");
  EXPECT_THAT(run_notes(run),
              ElementsAre("no template", reused, "t0: note 0", "t1: note 1", "t2: note 2"));
  EXPECT_THAT(score_notes(run, run.result().tasks(0)),
              ElementsAre("no template", reused, "t0: note 0"));
  EXPECT_THAT(score_notes(run, wire::group_scores(run.result()).at(0)),
              ElementsAre("no template", "t1: note 1", "t2: note 2"));
}

TEST(ScoreNotes, OfALargeGroupAreCutAndSaySo) {
  const pb::JobRow run = noted_run(30);
  const auto notes = score_notes(run, wire::group_scores(run.result()).at(0));
  ASSERT_EQ(notes.size(), 16U);
  EXPECT_EQ(notes.back(), "15 more notes are on the job's page");
}

TEST(ScoreNotes, NameNoLocalPath) {
  pb::JobRow run = noted_run(1);
  run.mutable_model()->set_name("tuned");
  run.mutable_model()->set_path("/home/ada/tuned");
  wire::set_notes({wire::make_note(pb::Note::OTHER, "see /home/ada/tuned")}, *run.mutable_result());
  EXPECT_THAT(score_notes(run, run.result().tasks(0)).at(0), testing::Not(HasSubstr("/home")));
}

}  // namespace
}  // namespace muster::results
