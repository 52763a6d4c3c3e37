// What the form for a new job offers, estimates and submits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "web/json/job_json.h"
#include "web/paged_runs_stage_for_test.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;

class JobFormTest : public PagedRunsStage {};

TEST_P(JobFormTest, TheFormTakesOnlyMustersScorersAndWarnsOfAnUnusedTemplate) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_model()->set_has_chat_template(true);
  row.mutable_request()->set_scorer("math");
  save(row, {graded_sums({pb::MISS_NONE})});
  EXPECT_EQ(of_run("")["run_settings"]["scorer"], "math");
  EXPECT_THAT(of_run("")["command"].dump(), HasSubstr(" --scorer math "));
  add("Ada");
  const Browser ada = sign_in("Ada");
  for (const char* scorer : {"grade.py:check", "a_longer_name_of_a_file.py:check", "Number"}) {
    const Said refused =
        ask(ada, "POST", "/jobs", {{"model", "org/aa"}, {"tasks", {"gsm8k"}}, {"scorer", scorer}});
    EXPECT_THAT(refused.status, testing::AnyOf(400, 422));
    EXPECT_THAT(refused.body, HasSubstr("number, letter, math, contains"));
  }
  EXPECT_TRUE(submitted_.empty());
  while (ask("GET", "/pool", "").status != 200) std::this_thread::yield();
  const auto estimate = [&](const char* model, const char* task, const Json& more) {
    Json body{{"model", model}, {"tasks", {task}}};
    body.update(more);
    return ask(ada, "POST", "/estimates", body).json();
  };
  const Json math{{"scorer", "math"}}, plain = Json::object();
  for (const auto& [typed, meant] : {std::pair("GSM8K", "gsm8k"), std::pair("MMLU", "mmlu"),
                                     std::pair("tinymlmu", "tinyMMLU")}) {
    EXPECT_THAT(estimate("org/aa", typed, plain)["problems"].dump(),
                HasSubstr(std::string("Did you mean ") + meant + "?"));
  }
  EXPECT_EQ(estimate("org/aa", "gsm8k", math)["same"]["job"], kFirst);
  EXPECT_EQ(estimate("org/aa", "gsm8k", plain)["same"], nullptr);
  const auto warning = [&](const char* model, const char* task, const Json& more) {
    return estimate(model, task, more)["template_warning"].get<std::string>();
  };
  EXPECT_THAT(warning("org/aa", "gsm8k", plain), HasSubstr("has a chat template"));
  EXPECT_THAT(warning("org/New-Instruct", "gsm8k", plain), HasSubstr("name suggests"));
  EXPECT_EQ(warning("org/aa", "gsm8k", {{"apply_chat_template", true}}), "");
  EXPECT_EQ(warning("org/aa", "wikitext", plain), "");
  EXPECT_EQ(warning("org/new-iter", "gsm8k", plain), "");
}

TEST_P(JobFormTest, AllTasksOfLmEvalAreSearchedWithoutTheBuiltInOnes) {
  EXPECT_EQ(get("/tasks/lm-eval?q=IFEval").json()["items"].at(0),
            (Json{{"name", "ifeval"}, {"kind", "task"}}));
  const Json many = get("/tasks/lm-eval?q=GSM-8k&limit=3").json();
  EXPECT_EQ(many["items"].size(), 3);
  EXPECT_GT(many["matching"], 3);
  EXPECT_THAT(many.dump(), testing::AllOf(HasSubstr("gsm8k_cot"), Not(HasSubstr("\"gsm8k\""))));
  EXPECT_EQ(get("/tasks/lm-eval").status, 400);
}

TEST_P(JobFormTest, ASubmissionExpandsGroupsAndFallsBackToNoExamples) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const auto submit_tasks = [&](const char* task) {
    return ask(ada, "POST", "/jobs",
               {{"model", "org/model"}, {"tasks", {task}}, {"default_fewshot", true}});
  };
  EXPECT_EQ(submit_tasks("mmlu").status, 201);
  EXPECT_EQ(submitted_.back().request().tasks_size(), 57);
  EXPECT_THAT(submitted_.back().request().groups(), testing::ElementsAre("mmlu"));
  EXPECT_FALSE(submit_tasks("tinyHellaswag").json().contains("warning"));
  EXPECT_TRUE(submitted_.back().request().default_fewshot());
  lacks_examples_ = true;
  EXPECT_THAT(submit_tasks("tinyHellaswag").json()["warning"].dump(), HasSubstr("0-shot"));
  pb::JobRow row;
  *row.mutable_request() = submitted_.back().request();
  EXPECT_EQ(command_of(row),
            "muster run --llm_name org/model --tasks tinyHellaswag --num_fewshot 0");
  EXPECT_EQ(submit_tasks("nothing").status, 422);
}

TEST_P(JobFormTest, ASetBecomesTasksAndSettingsThatTheUsersOwnOverride) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const auto submitted = [&](const char* task, const Json& more) {
    Json body{{"model", "org/model"}, {"tasks", {task}}};
    body.update(more);
    const Said said = ask(ada, "POST", "/jobs", body);
    EXPECT_LT(said.status, 300) << said.body;
    return submitted_.empty() ? pb::JobRequest() : submitted_.back().request();
  };
  const Json plain = Json::object();
  EXPECT_EQ(submitted("muster_finetune", plain).subset(), 200U);
  EXPECT_THAT(submitted_.back().request().tasks(), testing::Contains("piqa"));
  EXPECT_EQ(submitted("muster_finetune", {{"subset", 5}}).subset(), 5U);
  EXPECT_FALSE(submitted("muster_finetune", {{"limit", 5}}).has_subset());
  EXPECT_EQ(submitted("muster_chat", {{"enable_thinking", true}}).tasks_size(), 6);
  pb::JobRow row;
  *row.mutable_request() = submitted("muster_aime25", {{"repeats", 1}});
  EXPECT_EQ(command_of(row),
            "muster run --llm_name org/model --tasks muster_aime25 --apply_chat_template "
            "--repeats 1");
  const Json mixed{{"model", "org/model"}, {"tasks", {"gsm8k", "muster_chat"}}};
  EXPECT_THAT(ask(ada, "POST", "/jobs", mixed).body, HasSubstr("muster_chat has settings"));
}

INSTANTIATE_TEST_SUITE_P(Databases, JobFormTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
