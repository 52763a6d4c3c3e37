#include "host/subsets/take_subset.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <string>

#include "eval/tasks/task.h"
#include "host/scores/built_in_scorer.h"
#include "host/scores/score_job.h"
#include "wire/pages/pages.h"
#include "wire/results/grades.h"
#include "wire/results/partial_result.h"
#include "wire/results/subset_score.h"

namespace muster::host {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

// Row r asks question r % questions, whose target is a number.
eval::TaskData task_to_draw_from(const std::string& name, int rows, int questions,
                                 const std::string& group = "") {
  eval::TaskData task{
      .task = name, .documents = rows, .scoring = eval::find_task("gsm8k").value()->scoring};
  task.requested_group = group;
  for (int row = 0; row < rows; ++row) {
    const std::string number = std::to_string(row % questions);
    task.items.push_back(
        {.doc_id = row,
         .requests = {{"q" + number, "", eval::Kind::kGenerate, {.max_tokens = 8}}},
         .target = number});
  }
  return task;
}

std::vector<eval::TaskData> drawn_from(std::vector<eval::TaskData> tasks, uint32_t count) {
  pb::JobRequest request;
  request.set_subset(count);
  take_subset(request, tasks);
  return tasks;
}

// The even rows get their right answers. With `group`, all tasks belong to it.
pb::JobResult scores_of_drawn(const std::vector<eval::TaskData>& tasks,
                              const GroupScores* group = nullptr) {
  const auto responses = std::make_shared<roles::SettledResponses>();
  for (const eval::TaskData& task : tasks) {
    auto& own = responses->emplace_back();
    for (const eval::Item& item : task.items)
      own.emplace_back(1).front().set_text(item.doc_id % 2 == 0 ? "#### " + item.target : "no");
  }
  const Scorer scorer = [group](const std::vector<AnsweredTask>& answered) {
    Result<JobScores> scores = built_in_scorer({})(answered);
    if (scores && group != nullptr) scores->groups.push_back(*group);
    return scores;
  };
  const roles::Evaluate command{.tasks = std::make_shared<roles::FrozenTasks>(tasks),
                                .responses = responses};
  return score_job(command, scorer).value().result;
}

TEST(TakeSubset, KeepsTheRowsAndSamplesOfAQuestionTogether) {
  eval::TaskData task = task_to_draw_from("t", 30, 10);
  task.items = task.items.repeated(2);
  const eval::TaskData drawn = drawn_from({task}, 4).front();
  std::map<std::string, int> items_by_prompt;
  for (const eval::Item& item : drawn.items) ++items_by_prompt[item.requests.front().context];
  EXPECT_EQ(items_by_prompt.size(), 4U);
  EXPECT_THAT(items_by_prompt, Each(Pair(testing::_, 6)));
  EXPECT_EQ(drawn.items.samples(), 2U);
  EXPECT_EQ(drawn.documents, 30);
  EXPECT_EQ(drawn.subset->questions, 10);
}

TEST(TakeSubset, CountsEachTaskOrGroupAndRunsASmallOneWhole) {
  const auto tasks =
      drawn_from({task_to_draw_from("a", 30, 30, "g"), task_to_draw_from("b", 10, 10, "g"),
                  task_to_draw_from("alone", 20, 20), task_to_draw_from("small", 8, 8)},
                 8);
  ASSERT_EQ(tasks.size(), 4U);
  EXPECT_EQ(tasks[0].items.size() + tasks[1].items.size(), 8U);
  EXPECT_EQ(tasks[2].items.size(), 8U);
  EXPECT_EQ(tasks[3].items.size(), 8U);
  EXPECT_FALSE(tasks[3].subset) << "it is a full run of that task";
}

TEST(TakeSubset, ARenamedFileKeepsItsQuestions) {
  std::vector files = {task_to_draw_from("a", 50, 50), task_to_draw_from("b", 50, 50)};
  pb::JobRequest request;
  request.set_subset(3);
  take_file_subset(request, files);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(files[0].items[i].doc_id, files[1].items[i].doc_id);
}

TEST(TakeSubset, AllTargetsChooseTheScorerAlsoAfterStoring) {
  eval::TaskData task = task_to_draw_from("t", 20, 20);
  const int64_t first = drawn_from({task}, 1).front().items[0].doc_id;
  for (eval::Item& item : task.items.edit()) {
    if (item.doc_id != first) item.target = "city " + item.target + " of Europe";
  }
  const wire::PackedJob packed = wire::pack_pages(drawn_from({task}, 1)).value();
  const auto read = [&](const std::string& digest) -> Result<std::string> {
    return std::string(std::ranges::find(packed.pages, digest, &wire::PackedPage::digest)->packed);
  };
  const pb::JobResult result = scores_of_drawn(wire::unpack_pages(packed.manifest, read).value());
  EXPECT_EQ(wire::scorer_metric(result.tasks(0).metrics())->name(), "muster_acc,contains");
  EXPECT_EQ(wire::subset_in_words(result.tasks(0)), "1 random of 20 questions");
}

TEST(TakeSubset, AGroupCountsAndNamesItsOmittedTasks) {
  GroupScores group{.has_values = false};
  group.result.set_group("g");
  group.result.add_metrics()->set_name("exact_match,strict-match");
  std::vector<eval::TaskData> all;
  pb::JobRow run;
  for (const char* name : {"a", "b", "c", "d", "e", "f", "h", "i"}) {
    all.push_back(task_to_draw_from(name, 10, 10, "g"));
    group.result.add_children(name);
    run.mutable_request()->add_tasks(name);
  }
  const std::vector<eval::TaskData> tasks = drawn_from(all, 6);
  ASSERT_EQ(tasks.size(), 6U);
  const pb::JobResult result = *run.mutable_result() = scores_of_drawn(tasks, &group);
  const pb::GroupResult& pooled = result.groups(0);
  EXPECT_EQ(pooled.documents(), 80);
  // No task has a standard error, and the group has that of its six answers.
  const double mean = pooled.metrics(0).value();
  ASSERT_TRUE(mean > 0 && mean < 1);
  EXPECT_NEAR(pooled.metrics(0).stderr(), std::sqrt(mean * (1 - mean) / 5), 1e-12);
  EXPECT_THAT(
      wire::note_lines(wire::subset_notes(result)),
      ElementsAre("g: 6 random of 80 questions", HasSubstr("g: 2 tasks got no question (")));
  EXPECT_TRUE(wire::unfinished_tasks(run).empty());

  group.weight_by_size = false;
  const pb::JobResult unweighted = scores_of_drawn(tasks, &group);
  EXPECT_TRUE(unweighted.groups(0).metrics().empty());
  EXPECT_THAT(wire::note_lines(wire::subset_notes(unweighted)).back(),
              HasSubstr("needs a larger --subset"));
}

}  // namespace
}  // namespace muster::host
