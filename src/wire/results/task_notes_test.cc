#include "wire/results/task_notes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/results/notes.h"

namespace muster::wire {
namespace {

using testing::ElementsAre;

TEST(TaskNotes, AGroupCountsTheCutPromptsOfItsTasks) {
  pb::JobResult result;
  pb::GroupResult& group = *result.add_groups();
  group.set_group("both");
  group.add_metrics();
  for (const char* name : {"a", "b"}) {
    group.add_children(name);
    pb::TaskResult& task = *result.add_tasks();
    task.set_task(name);
    task.set_items(10);
    task.set_cut_prompts(result.tasks_size());
    task.set_cut_to(64);
    set_notes({make_note(pb::Note::OTHER, "odd"), make_note(pb::Note::CUTS, note_on_cuts(task))},
              task);
  }
  EXPECT_THAT(note_lines(result_notes(result)),
              ElementsAre(testing::StartsWith("both: 3 of 20 prompts were cut"), "a, b: odd"));
}

TEST(TaskNotes, ManyNotesAreShownWhole) {
  const std::string a(400, 'a'), b(400, 'b'), c(400, 'c');
  const Notes notes = {make_note(pb::Note::OTHER, a), make_note(pb::Note::OTHER, b),
                       make_note(pb::Note::OTHER, c)};
  pb::JobResult result;
  pb::TaskResult& task = *result.add_tasks();
  task.set_task("t");
  set_notes(notes, task);
  EXPECT_THAT(note_lines(result_notes(result)), ElementsAre("t: " + a + "; " + b, "t: " + c));
  set_notes(notes, result);
  EXPECT_THAT(note_lines(result_notes(result)), ElementsAre(a + "; " + b, c));
}

TEST(TaskNotes, AnEstimateThatALimitRulesOutIsOnlyADetail) {
  pb::JobResult result;
  pb::TaskResult& task = *result.add_tasks();
  task.set_task("t");
  task.set_documents(100);
  task.set_items(5);
  task.set_note("no gp-IRT");
  EXPECT_THAT(note_lines(result_notes(result)), ElementsAre());
  EXPECT_THAT(result_details(result), ElementsAre("t: no gp-IRT"));
  task.set_items(100);
  EXPECT_THAT(note_lines(result_notes(result)), ElementsAre("t: no gp-IRT"));
}

}  // namespace
}  // namespace muster::wire
