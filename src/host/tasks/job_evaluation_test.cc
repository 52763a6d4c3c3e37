#include "host/tasks/job_evaluation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "eval/tasks/task.h"
#include "host/tasks/evaluate_job.h"
#include "host/tasks/group_results.h"
#include "host/tasks/sampled_tasks.h"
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
  MUSTER_TRY(JobScores scores, read_job_scores(json));
  return evaluation_from_scores(sampled_tasks(), std::move(scores), 4);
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
  const auto metrics = evaluate_job(command).value().result.tasks(0).metrics();
  EXPECT_DOUBLE_EQ(wire::find_metric(metrics, "exact_match_avg@5,flexible-extract")->value(), 0.6);
  EXPECT_DOUBLE_EQ(wire::find_metric(metrics, "exact_match_pass@2,flexible-extract")->value(), 0.9);
  EXPECT_EQ(wire::find_metric(metrics, "exact_match_maj@5,flexible-extract")->value(), 1);
  EXPECT_EQ(wire::find_metric(metrics, "exact_match_maj@5,strict-match")->value(), 0);
}

TEST(JobEvaluation, AnUnweightedGroupHasTheErrorOfAPlainMean) {
  pb::TaskResult small, large;
  small.add_metrics()->set_stderr(0.04);
  large.add_metrics()->set_stderr(0.03);
  const auto metric = pooled_metric("", {{&small, 10, 10}, {&large, 1000, 1000}}, false);
  EXPECT_DOUBLE_EQ(metric.value_or(pb::Metric()).stderr(), 0.025);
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
