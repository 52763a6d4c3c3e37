#include "results/score_notes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "results/summary/experiment_summary.h"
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
  EXPECT_THAT(note_lines(run_notes(run)),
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

TEST(ScoreNotes, EveryViewHasEachWarningOnceAndNoSetting) {
  pb::JobRow run = noted_run(1);
  run.set_state(pb::JOB_STATE_DONE);
  pb::JobResult& result = *run.mutable_result();
  result.clear_groups();
  wire::add_notes({wire::make_note(pb::Note::OTHER, "the server refused temperature")}, result);
  result.mutable_model()->set_dtype("float16");
  pb::TaskResult& task = *result.mutable_tasks(0);
  task.add_numeric_classes("native-float32-1");
  task.mutable_subset()->set_questions(100);
  task.mutable_subset()->set_drawn(4);
  task.set_reused(2);
  task.set_cut_texts(1);
  const std::vector<ModelResult> models(2, ModelResult{"m", {{run, {}}}});
  for (const std::vector<std::string>& view :
       {note_lines(run_notes(run, wire::NoteLevel::kWarning)), score_warnings(run, task),
        run_warnings(run, {"t0"}),
        summarize(models, std::vector<PairedTasks>(1), wire::Lead::kScorer).warnings}) {
    EXPECT_THAT(view, ElementsAre("the server refused temperature", HasSubstr("token limit"),
                                  "t0: note 0", HasSubstr("in float32")));
  }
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
