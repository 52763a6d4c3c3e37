#include "host/scores/score_job.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "eval/tasks/task.h"
#include "host/scores/built_in_scorer.h"
#include "host/scores/group_results.h"
#include "host/scores/score_report.h"
#include "host/tasks/sampled_tasks.h"
#include "wire/results/group_scores.h"
#include "wire/results/metric_traits.h"

namespace muster::host {
namespace {

using ::testing::DoubleNear;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

// Two documents with four samples each. The template has closed the second one's thinking.
std::vector<eval::TaskData> sampled_tasks(const std::string& template_args = "",
                                          const char* first_prompt = "q") {
  std::vector<eval::TaskData> tasks = {{.task = "t"}};
  for (const char* prompt : {first_prompt, "q <think></think>\n\n"}) {
    tasks[0].items.push_back(
        {.doc_id = std::ssize(tasks[0].items),
         .requests = {{prompt, "", eval::Kind::kGenerate, {.do_sample = true}}}});
  }
  pb::JobRequest request;
  request.set_repeats(4);
  request.set_think_end_token("</think>");
  request.mutable_lm_eval()->set_template_args(template_args);
  EXPECT_TRUE(apply_thinking_and_repeats(request, tasks));
  return tasks;
}

// Each letter is a sample's answer, and "r" is right.
Json scores_of(std::string_view answers) {
  const Json metrics = Json::parse(
      R"([{"metric": "em", "filter": "f", "value": 0.5, "stderr": 9, "is_mean": true, "is_main": true}])");
  Json task{{"task", "t"}, {"metrics", metrics}, {"filters", {"f"}}};
  for (size_t i = 0; i < answers.size(); ++i) {
    task["samples"].push_back({{"doc_id", i / 4},
                               {"values", {answers[i] == 'r' ? 1 : 0}},
                               {"answers", {answers.substr(i, 1)}}});
  }
  const Json group{{"group", "g"}, {"children", {"t"}}, {"metrics", metrics}};
  return {{"tasks", Json::array({task})}, {"groups", Json::array({group})}};
}

Result<JobEvaluation> evaluated(const Json& json) {
  MUSTER_TRY(ScoreReport report, read_score_report(json));
  return summarize_verdicts(sampled_tasks(), std::move(report.scores), 4);
}

TEST(JobEvaluation, RepeatsHaveStandardErrorsOverDocuments) {
  const JobEvaluation job = evaluated(scores_of("rwwxwrrr")).value();
  const auto is = [](const char* name, double value, double error) {
    return Pair(name, Pair(DoubleNear(value, 1e-12), DoubleNear(error, 1e-12)));
  };
  for (const auto& metrics : {job.result.tasks(0).metrics(), job.result.groups(0).metrics()}) {
    std::map<std::string, std::pair<double, double>> found;
    for (const pb::Metric& metric : metrics)
      found[metric.name()] = {metric.value(), metric.stderr()};
    EXPECT_THAT(found, ElementsAre(is("em_avg@4,f", 0.5, 0.25), is("em_maj@4,f", 0.5, 0.5),
                                   is("em_pass@2,f", 0.75, 0.25), is("em_pass@4,f", 1, 0)));
  }
  EXPECT_EQ(job.result.tasks(0).evaluated_documents(), 2);
  EXPECT_EQ(
      job.items[0].items(5).ShortDebugString(),
      R"(values: 1 values: 1 values: 1 values: 1 answers: "r" is_right: true continues_document: true)");
  EXPECT_FALSE(job.items[0].items(4).continues_document() || job.items[0].items(4).is_right());
}

TEST(JobEvaluation, ABuiltInTaskVotesOnNormalizedAnswers) {
  eval::TaskData task{.task = "gsm8k", .scoring = eval::find_task("gsm8k").value()->scoring};
  const auto responses = std::make_shared<roles::SettledResponses>(1);
  for (const char* text : {"20", "20", "18", "It is 18.", "$18"}) {
    task.items.push_back({.requests = {{.kind = eval::Kind::kGenerate}}, .target = "#### 18"});
    responses->front().emplace_back(1).front().set_text(text);
  }
  roles::Evaluate command{.tasks = std::make_shared<roles::FrozenTasks>(1, task),
                          .responses = responses};
  command.row.mutable_request()->set_repeats(5);
  const auto metrics = score_job(command, built_in_scorer({})).value().result.tasks(0).metrics();
  EXPECT_DOUBLE_EQ(wire::find_metric(metrics, "exact_match_avg@5,flexible-extract")->value(), 0.6);
  EXPECT_DOUBLE_EQ(wire::find_metric(metrics, "exact_match_pass@2,flexible-extract")->value(), 0.9);
  EXPECT_EQ(wire::find_metric(metrics, "exact_match_maj@5,flexible-extract")->value(), 1);
  EXPECT_EQ(wire::find_metric(metrics, "exact_match_maj@5,strict-match")->value(), 0);
}

TEST(JobEvaluation, AnUnweightedGroupHasTheErrorOfAPlainMean) {
  pb::JobResult result;
  GroupScores group{.weight_by_size = false, .has_values = false};
  group.result.add_metrics();
  for (const auto& [items, error] : {std::pair(10, 0.04), std::pair(1000, 0.03)}) {
    pb::TaskResult& task = *result.add_tasks();
    task.set_task(std::to_string(items));
    task.set_items(items);
    task.add_metrics()->set_stderr(error);
    group.result.add_children(task.task());
  }
  add_group_results({group}, 0, result);
  EXPECT_DOUBLE_EQ(result.groups(0).metrics(0).stderr(), 0.025);
}

TEST(JobEvaluation, AGroupWhoseTasksLackItsMetricStillPoolsMusterAcc) {
  pb::JobResult result;
  std::vector<GroupScores> groups(2);
  groups[0].aggregates = true;
  groups[0].result.set_group("wants_acc");
  groups[1].result.set_group("wants_nothing");
  for (const int documents : {1, 3}) {
    pb::TaskResult& task = *result.add_tasks();
    task.set_task("t" + std::to_string(documents));
    task.set_items(documents);
    pb::Metric& metric = *task.add_metrics();
    metric.set_name("muster_acc,number");
    metric.set_value(documents == 1 ? 1 : 0);
    metric.mutable_traits()->set_is_of_scorer(true);
    for (GroupScores& group : groups) group.result.add_children(task.task());
  }
  add_group_results(groups, 0, result);
  add_group_grades(result);
  ASSERT_EQ(result.groups(0).metrics_size(), 1);
  EXPECT_EQ(result.groups(0).metrics(0).value(), 0.25);
  EXPECT_TRUE(result.groups(1).metrics().empty());
  EXPECT_TRUE(wire::group_scores(result).empty()) << "its tasks keep their columns";
}

TEST(JobEvaluation, AnyScorerGetsFinalAnswersAndItsVerdictsGetRepeatsAndGroups) {
  auto tasks = sampled_tasks("", "q <think>\n");
  for (eval::Item& item : tasks[0].items.edit()) item.requests[0].generation.until = {"."};
  const auto responses = std::make_shared<roles::SettledResponses>(1);
  for (const std::string text :
       {"w.</think> r.", "r</think>w", "r", "</think>\nr", "r. w", "r", "r", "w"}) {
    pb::Response& response = responses->front().emplace_back(1).front();
    response.set_text(text);
    if (const size_t end = text.find('>'); end != std::string::npos)
      response.set_answer_offset(end + 1);
  }
  roles::Evaluate command{.tasks = std::make_shared<roles::FrozenTasks>(tasks),
                          .responses = responses};
  command.row.mutable_request()->set_repeats(4);
  std::string seen;
  const auto job = score_job(command, [&](const std::vector<AnsweredTask>& answered) {
    for (const auto& answers : answered[0].answers)
      seen += answers[0].text.empty() ? "-" : answers[0].text;
    return read_score_report(scores_of(seen)).value().scores;
  });
  EXPECT_EQ(seen, "rw-rrrrw");
  EXPECT_EQ(wire::find_metric(job.value().result.groups(0).metrics(), "em_avg@4,f")->value(),
            0.625);
  EXPECT_THAT(score_job(command, [](const auto&) { return JobScores(); }).error().message,
              HasSubstr("every task"));
}

TEST(JobEvaluation, BothScorersGiveTheSameVerdicts) {
  using Reason = eval::VerdictReason;
  const eval::Metric metric{.name = "em",
                            .measure = eval::Measure::kExactMatch,
                            .filter = {"f", R"(is (\w))"},
                            .is_main = true};
  const eval::Item item{.requests = {{.kind = eval::Kind::kGenerate}}, .target = "r"};
  const eval::TaskData task{.task = "t",
                            .items = {item, item, item},
                            .scoring = {.output = eval::Output::kGenerate, .metrics = {metric}}};
  const AnsweredTask answered{
      &task, 1, {{{.text = "It is r"}}, {{.text = "It is w"}}, {{.text = "r"}}}};
  Json report = scores_of("rw-");
  report["tasks"][0]["samples"][2]["answers"][0] = nullptr;
  for (const JobScores& scores :
       {built_in_scorer({})({answered}).value(), read_score_report(report).value().scores}) {
    std::vector<std::pair<std::string, Reason>> found;
    for (const eval::Verdict& verdict : scores.tasks.at(0).verdicts)
      found.emplace_back(verdict.answers.at(0), verdict.reason);
    EXPECT_THAT(found, ElementsAre(Pair("r", Reason::kRight), Pair("w", Reason::kWrongAnswer),
                                   Pair("", Reason::kNoAnswerFound)));
  }
}

TEST(JobEvaluation, VotesReplaceTheExtractedAnswers) {
  Json scores = scores_of("rwwxwrrr");
  for (int i = 0; i < 8; ++i) scores["tasks"][0]["samples"][i]["votes"] = {i < 4 ? "" : "same"};
  const auto metrics = evaluated(scores).value().result.tasks(0).metrics();
  EXPECT_EQ(wire::find_metric(metrics, "em_maj@4,f")->value(), 0);
}

TEST(JobEvaluation, ScoresThatDoNotFitAreRefused) {
  for (const char* answers : {"", "rrrr", "rrrrrrr"})
    EXPECT_THAT(evaluated(scores_of(answers)).error().message, HasSubstr("do not match"));
  Json cycle = scores_of("rrrrrrrr");
  cycle["groups"][0]["children"].push_back("g");
  EXPECT_THAT(evaluated(cycle).error().message, HasSubstr("its only parent"));
}

TEST(JobEvaluation, NoEndOfThinkingIsAwaitedWhereThinkingIsOff) {
  EXPECT_TRUE(sampled_tasks()[0].items[3].requests[0].generation.thinks());
  EXPECT_FALSE(sampled_tasks()[0].items[4].requests[0].generation.thinks());
  EXPECT_FALSE(
      sampled_tasks(R"({"enable_thinking":false})")[0].items[3].requests[0].generation.thinks());
  const auto opened = sampled_tasks(R"({"enable_thinking":false})", "q <think>\n");
  EXPECT_TRUE(opened[0].items[3].requests[0].generation.thinks());
}

TEST(JobEvaluation, APrefilledAnswerHasNoThinkingUnlessItOpensOne) {
  for (const char* marker : {"</think>", "151668"}) {
    for (const std::string start : {"def f():\n", "<think>", "<think></think>So"}) {
      std::vector<eval::TaskData> tasks(1);
      eval::Item& item = tasks[0].items.emplace_back();
      item.requests = {{"trimmed", "", eval::Kind::kGenerate}};
      item.messages.push_back({{"role", "assistant"}, {"content", start}});
      pb::JobRequest request;
      request.set_think_end_token(marker);
      ASSERT_TRUE(apply_thinking_and_repeats(request, tasks));
      EXPECT_EQ(tasks[0].items[0].requests[0].generation.thinks(), start == "<think>") << start;
    }
  }
}

}  // namespace
}  // namespace muster::host
