#include "host/scores/incomplete_scores.h"

#include <gtest/gtest.h>

#include <memory>

#include "host/scores/built_in_scorer.h"
#include "host/scores/score_job.h"

namespace muster::host {
namespace {

// One string for each of the tasks "a", "b", ...: an item is right (r), wrong (w) or failed (-).
// The task "?" is still running.
roles::Evaluate job_with(const std::vector<std::string>& answers, uint32_t repeats = 1) {
  const auto tasks = std::make_shared<roles::FrozenTasks>();
  const auto responses = std::make_shared<roles::SettledResponses>();
  const eval::Metric metric{.name = "em", .measure = eval::Measure::kExactMatch, .is_main = true};
  for (const std::string& texts : answers) {
    eval::TaskData task{.task = std::string(1, static_cast<char>('a' + tasks->size())),
                        .scoring = {.output = eval::Output::kGenerate, .metrics = {metric}}};
    auto& settled = responses->emplace_back();
    for (const char text : texts) {
      eval::Item item{.requests = {{.kind = eval::Kind::kGenerate}}, .target = "r"};
      item.doc_id = std::ssize(task.items) / repeats;
      task.items.push_back(item);
      if (text != '?') settled.emplace_back();
      if (text != '?' && text != '-') settled.back().emplace_back().set_text(std::string(1, text));
    }
    tasks->push_back(task);
  }
  roles::Evaluate command{.tasks = tasks, .responses = responses, .causes = {"too long"}};
  command.row.mutable_request()->set_repeats(repeats);
  return command;
}

// Adds the group of "a" and "b", with a value that pooling never gives.
Result<JobScores> score_with_group(const std::vector<AnsweredTask>& tasks) {
  JobScores scores = built_in_scorer({})(tasks).value();
  pb::GroupResult& group = scores.groups.emplace_back().result;
  group.set_group("ab");
  for (const char* child : {"a", "b"}) group.add_children(child);
  group.add_metrics()->set_name("em");
  group.mutable_metrics(0)->set_value(7);
  return scores;
}

void expect_score(const pb::IncompleteScore& score, double value, double low, double high) {
  ASSERT_FALSE(score.ranges().empty());
  EXPECT_DOUBLE_EQ(score.metrics(0).value(), value);
  EXPECT_DOUBLE_EQ(score.ranges(0).low(), low);
  EXPECT_DOUBLE_EQ(score.ranges(0).high(), high);
}

TEST(IncompleteScores, ATaskAndItsGroupHaveARangeAndNoMetrics) {
  const auto result = score_job(job_with({"r-rwr", "rwwww"}), score_with_group).value().result;
  EXPECT_TRUE(result.tasks(0).metrics().empty() && result.groups(0).metrics().empty());
  expect_score(result.tasks(0).incomplete(), 0.75, 0.6, 0.8);
  expect_score(result.groups(0).incomplete(), 4.0 / 9, 0.4, 0.5);
  EXPECT_EQ(result.groups(0).incomplete().failed_items(), 1);
  EXPECT_EQ(result.groups(0).incomplete().cause(), "too long");
  EXPECT_DOUBLE_EQ(result.tasks(1).metrics(0).value(), 0.2);
}

TEST(IncompleteScores, ATaskWithoutAnswersWidensTheRangeOfItsGroup) {
  const auto result = score_job(job_with({"--", "rw"}), score_with_group).value().result;
  EXPECT_TRUE(result.tasks(0).incomplete().metrics().empty());
  expect_score(result.groups(0).incomplete(), 0.5, 0.25, 0.75);
}

TEST(IncompleteScores, AFailedSampleTakesOutItsDocument) {
  const auto job = score_job(job_with({"r-rw"}, 2), built_in_scorer({})).value();
  expect_score(job.result.tasks(0).incomplete(), 0.5, 0.25, 0.75);
  const auto& items = job.items.at(0).items();
  ASSERT_EQ(items.size(), 4);
  EXPECT_TRUE(items[0].values().empty() && items[1].continues_document() && items[2].is_right());
}

TEST(IncompleteScores, AGroupIsScoredWithItsLastTask) {
  const auto first = score_job(job_with({"rw", "?"}), score_with_group).value().result;
  EXPECT_EQ(first.tasks_size(), 1);
  EXPECT_EQ(first.groups_size(), 0);
  roles::Evaluate second = job_with({"?", "rr"});
  second.earlier = {std::make_shared<pb::TaskResult>(first.tasks(0))};
  EXPECT_EQ(score_job(second, score_with_group).value().result.groups(0).metrics(0).value(), 0.75);
}

TEST(IncompleteScores, ACrashedScorerIsCalledAgain) {
  int calls = 0;
  const auto job = score_job(job_with({"r", "w"}), [&](const auto& tasks) -> Result<JobScores> {
    if (++calls == 1) return fail(Code::kFailed, "killed");
    return score_with_group(tasks);
  });
  EXPECT_EQ(job.value().result.groups(0).metrics(0).value(), 7);
  EXPECT_EQ(calls, 2);
}

TEST(IncompleteScores, ANoteSaysThatTheScorerNeverSawAWholeGroup) {
  const auto job = score_job(job_with({"r", "w"}), [&](const auto& tasks) -> Result<JobScores> {
    if (tasks.size() > 1) return fail(Code::kFailed, "out of memory");
    return score_with_group(tasks);
  });
  EXPECT_NE(job.value().result.tasks(0).note().find("muster pooled"), std::string::npos);
}

TEST(IncompleteScores, AScorersErrorSparesTheOtherTasks) {
  const auto scorer = [](const std::vector<AnsweredTask>& tasks) -> Result<JobScores> {
    for (const AnsweredTask& task : tasks) {
      if (task.data->task == "b") return fail(Code::kFailed, "division by zero");
    }
    return score_with_group(tasks);
  };
  const auto result = score_job(job_with({"r", "r", "r", "r", "r"}), scorer).value().result;
  for (const pb::TaskResult& task : result.tasks())
    EXPECT_EQ(task.metrics().empty(), task.task() == "b");
  EXPECT_EQ(result.groups(0).incomplete().cause(), "division by zero");
}

}  // namespace
}  // namespace muster::host
