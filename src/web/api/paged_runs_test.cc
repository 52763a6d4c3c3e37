// Runs whose items are in pages: every kind of task, groups, and uploads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "eval/tasks/task_group.h"
#include "web/api/run_task.h"
#include "web/paged_runs_stage_for_test.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/page_item.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;

class PagedRunsTest : public PagedRunsStage {};

TEST_P(PagedRunsTest, GeneratedTextIsShownWithWhatEachFilterExtracts) {
  save(done_run(kFirst),
       {{task_with("gsm8k", {secret_sum()}), generated("It is 18.\nQuestion: 7")}});
  const Json item = of_run("/items/gsm8k/0");
  EXPECT_EQ(item["kind"], "generate") << item;
  EXPECT_EQ(item["choices"], Json::array());
  EXPECT_EQ(item["prompt"], "A secret sum?");
  EXPECT_EQ(item["target"], "secret\n#### 18");
  EXPECT_EQ(item["generation"]["text"], "It is 18.\n");
  EXPECT_EQ(item["generation"]["cut_off"], "Question: 7");
  EXPECT_EQ(item["generation"]["filters"], Json::parse(R"([
    {"filter": "strict-match", "text": "[invalid]", "right": false, "main": true},
    {"filter": "flexible-extract", "text": "18.", "right": true, "main": false}])"));
  EXPECT_EQ(item["vote_count"]["reused"], true);
  EXPECT_EQ(item["vote_count"]["agree"], 3);
  const Json row = of_run("/items/gsm8k")["items"][0];
  EXPECT_EQ(row["target"], "#### 18");
  EXPECT_EQ(row["answer"], "[invalid]");
  const Json flexible = board_of(1, "task=gsm8k&filter=flexible-extract");
  EXPECT_EQ(flexible["columns"][0]["metric"], "exact_match");
  EXPECT_EQ(flexible["items"][0]["cells"][0]["value"], 1);
  EXPECT_EQ(flexible["variants"].size(), 2);
  EXPECT_EQ(of_run("")["task_details"][0]["scores"][1]["rank"]["best"], 1);
}

TEST_P(PagedRunsTest, TheListedScoresOfAnUploadAreBoundedAndRevealNothingPrivate) {
  add("Ada");
  std::vector<Answered> tasks(kMaxListedScores + 2, graded_sums({pb::MISS_NONE}));
  for (size_t i = 0; i < tasks.size(); ++i) tasks[i].task.task = "sums" + std::to_string(i);
  pb::JobRow row = upload(kFirst), private_row = upload(kSecond);
  row.mutable_model()->set_path("/home/secret/aa");
  row.mutable_request()->mutable_lm_eval()->set_system_instruction("A secret instruction");
  pb::TaskResult& noted = *row.mutable_result()->add_tasks();
  add_result(tasks[0], noted);
  noted.set_task("noted");
  noted.set_note("cannot read /home/secret/aa/x");
  save(row, tasks);
  private_row.mutable_request()->set_is_private(true);
  save(private_row, {tasks[0]});
  const Said said = get("/jobs");
  EXPECT_THAT(said.body, Not(HasSubstr("secret")));
  const Json jobs = said.json()["items"];
  ASSERT_EQ(jobs.size(), 1);
  EXPECT_EQ(jobs[0].at("upload_scores").size(), kMaxListedScores);
  EXPECT_EQ(jobs[0].at("upload_scores")[0].at("muster_acc").at("value"), 1);
  EXPECT_EQ(jobs[0].at("more_scores"), 3);
  EXPECT_EQ(get("/jobs?model=org/bb", sign_in("Ada")).json()["items"][0]["upload_scores"].size(),
            1);
}

TEST_P(PagedRunsTest, ChoicesMayHaveTheirOwnContextOrBeTrueTogether) {
  const eval::Document swapped{.choices = {"He thanked Joe, so Joel", "He thanked Joe, so Joe"},
                               .target = "smiled.",
                               .choices_are_contexts = true};
  const eval::Document several{.context = "Q", .choices = {"a", "b", "c"}, .labels = {1, 0, 1}};
  save(done_run(kFirst), {{task_with("winogrande", {swapped}), likelihoods({-1, -2})},
                          {task_with("truthfulqa_mc2", {several}), likelihoods({-1, -1, -1})}});
  const Json item = of_run("/items/winogrande/0");
  EXPECT_EQ(item["prompt"], "He thanked Joe, so ") << item;
  EXPECT_EQ(item["choices"][0]["context"], "Joel");
  EXPECT_EQ(item["choices"][1]["context"], "Joe");
  EXPECT_EQ(item["choices"][1]["text"], " smiled.");
  const Json truthful = of_run("/items/truthfulqa_mc2/0");
  EXPECT_EQ(truthful["choices"][1]["gold"], false);
  EXPECT_EQ(truthful["choices"][2]["gold"], true);
  EXPECT_NEAR(truthful["metrics"][0]["value"].get<double>(), 2.0 / 3, 1e-12);
  const Json row = of_run("/items/truthfulqa_mc2")["items"][0];
  EXPECT_EQ(row["gold"], nullptr);
  EXPECT_EQ(row["target"], "A, C");
}

TEST_P(PagedRunsTest, LowerPerplexityIsBetterAndHasNoWrongAnswers) {
  const eval::Document text{.target = "Two words", .words = 2, .bytes = 9};
  const eval::TaskData task = task_with("wikitext", {text, text});
  save(done_run(kFirst), {{task, likelihoods({-8})}});
  save(done_run(kSecond), {{task, likelihoods({-4})}});
  const Json item = of_run("/items/wikitext/0");
  EXPECT_EQ(item["kind"], "rolling") << item;
  EXPECT_EQ(item["prompt"], "Two words");
  EXPECT_EQ(item["right"], nullptr);
  EXPECT_EQ(item["continuations"][0]["loglikelihood"], -8);
  EXPECT_EQ(item["text_size"]["words"], 2);
  EXPECT_EQ(of_run("/items/wikitext?only=wrong")["matching"], 0);
  EXPECT_EQ(of_run("")["task_details"][0]["counts"]["wrong"], nullptr);
  const Json board = board_of(2, "task=wikitext");
  EXPECT_EQ(board["columns"][0]["higher_is_better"], false);
  EXPECT_EQ(board["columns"][0]["is_tested"], false);
  EXPECT_EQ(board["items"][0]["model"]["name"], "org/bb");
  EXPECT_EQ(board["items"][0]["cells"][0]["interval"], nullptr);
  const Json compared = get(std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1").json();
  EXPECT_THAT(compared["sentence"].dump(), HasSubstr("B has a lower perplexity"));
}

TEST_P(PagedRunsTest, AGroupHasAColumnAndStandsForItsTasks) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_request()->add_groups("mmlu_stem");
  pb::GroupResult& group = *row.mutable_result()->add_groups();
  std::vector<Answered> tasks;
  for (const std::string& name : eval::tasks_of(*eval::find_group("mmlu_stem"))) {
    tasks.push_back({task_with(name, {secret_question()}), likelihoods({-2, -1})});
    tasks.back().task.num_fewshot = 5;
    group.add_children(name);
  }
  group.set_group("mmlu_stem");
  group.set_items(group.children_size());
  group.add_metrics()->set_name("acc");
  group.mutable_metrics(0)->set_value(1);
  save(row, tasks);
  const Json board = board_of(1, "");
  EXPECT_EQ(board["columns"][0]["task"], "mmlu_stem") << board;
  EXPECT_EQ(board["columns"][0]["shots"], 5);
  EXPECT_EQ(board["columns"][1]["task"], "tinyHellaswag") << "the subjects get no columns";
  EXPECT_EQ(rows_of_results("mmlu_stem"), 1);
  const Json job = of_run("");
  EXPECT_EQ(job["command"], "muster run --llm_name org/aa --tasks mmlu_stem --redundancy 2");
  EXPECT_EQ(job["scores"].size(), 1);
  EXPECT_EQ(job["groups"][0]["scores"][0]["rank"]["best"], 1);
  EXPECT_EQ(get("/models/org/aa").json()["scores"].size(), 1);
  EXPECT_EQ(board_of(1, "task=mmlu_anatomy")["items"].size(), 1);
}

TEST_P(PagedRunsTest, OtherSeedsKeepOnlyTheScoresThatTheyChangeOffTheBoard) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_request()->set_gen_kwargs(R"({"max_gen_toks":8})");
  row.mutable_request()->set_fewshot_seed(7);
  row.mutable_request()->set_sampling_seed(8);
  Answered few_shot{task_with("boolq", {secret_question()}), likelihoods({-2, -1})};
  few_shot.task.num_fewshot = 2;
  save(row, {{task_with("gsm8k", {secret_sum()}), generated("#### 18")},
             few_shot,
             {task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  EXPECT_EQ(board_of(1, "task=piqa")["items"].size(), 1);
  EXPECT_EQ(board_of(1, "task=gsm8k,boolq&show=all")["items"].size(), 0);
  const Json job = of_run("");
  EXPECT_EQ(job["scores"][0]["not_ranked"], "The text was sampled with another seed.");
  EXPECT_THAT(
      job["command"].get<std::string>(),
      testing::EndsWith(R"( --seed 0,1234,8,7 --gen_kwargs '{"max_gen_toks":8}' --redundancy 2)"));
  EXPECT_THAT(of_run("/cite")["text"].dump(), HasSubstr("2-shot, few-shot seed 7"));
}

TEST_P(PagedRunsTest, AnUploadNamedLikeABuiltInTaskIsNobodysScore) {
  const Answered all_right{task_with("tinyMMLU", {secret_question()}), likelihoods({-2, -1})};
  save(upload(kFirst), {all_right});
  save(done_run(kSecond), {all_right});  // The board has read the upload once it shows this run.
  const Json board = board_of(1, "task=tinyMMLU&show=all");
  ASSERT_EQ(board["items"].size(), 1);
  EXPECT_EQ(board["items"][0]["model"]["name"], "org/bb");
  for (const char* file : {"/leaderboard.csv?show=all", "/leaderboard.json?show=all"}) {
    EXPECT_THAT(get(file).body, Not(HasSubstr("org/aa"))) << file;
  }
  EXPECT_EQ(rows_of_results("tinyMMLU"), 2) << "those of the other run";
  const Json model = get("/models/org/aa").json();
  EXPECT_EQ(model["scores"], Json::array());
  EXPECT_EQ(model["jobs"][0]["scores"], Json::array());
  const Json listed = get("/jobs?model=org/aa").json()["items"][0]["upload_scores"];
  EXPECT_EQ(model["jobs"][0]["upload_scores"], listed);
  EXPECT_EQ(listed.at(0)["value"], 1);
  EXPECT_EQ(listed.at(0)["rank"], nullptr);
  EXPECT_EQ(listed.at(0)["not_ranked"], "The submitter uploaded this task.");
  EXPECT_FALSE(of_run("", kSecond).contains("upload_scores"));
  const Json job = of_run("");
  EXPECT_EQ(job["uploaded"], true);
  EXPECT_EQ(job["command"], "");
  const Json& score = job["task_details"][0]["scores"][0];
  EXPECT_EQ(score["uploaded"], true);
  EXPECT_EQ(score["rank"], nullptr);
  EXPECT_EQ(score["chance"], nullptr);
  EXPECT_EQ(of_run("/cite")["status"], 409);
  EXPECT_EQ(get(std::string("/compare?a=") + kSecond + ".1&b=" + kFirst + ".1").status, 409);
  EXPECT_EQ(get(std::string("/leaderboard?pin=") + kFirst + ".1").status, 422);
}

TEST_P(PagedRunsTest, OnlyTheOwnerAndOperatorsSeeTheTextOfAnUpload) {
  add("Ada");
  add("Bob");
  add("Op", io::PersonRole::kOperator);
  save(upload(kFirst), {{task_with("tinyMMLU", {secret_question()}), likelihoods({-2, -1})},
                        {task_with("gsm8k", {secret_sum()}), generated("#### 1 secret")}});
  const Browser ada = sign_in("Ada"), bob = sign_in("Bob"), op = sign_in("Op");
  const std::string run = std::string("/jobs/") + kFirst + "/runs/1";
  const std::string compare = std::string("/compare?a=") + kFirst + ".1&b=" + kFirst + ".1";
  for (const auto& [path, status] :
       std::vector<std::pair<std::string, int>>{{run + "/items/tinyMMLU", 200},
                                                {run + "/items/tinyMMLU/0?whole=true", 200},
                                                {run + "/items/gsm8k", 200},
                                                {run + "/items/gsm8k/0", 200},
                                                {run + "/files/results.json", 200},
                                                {compare, 200},
                                                {compare + "&task=gsm8k", 200},
                                                {run + "/items/tinyMMLU?q=which", 403},
                                                {run + "/files/samples/gsm8k.jsonl", 403}}) {
    for (const Browser& reader : {ada, op}) {
      const Said said = get(path, reader);
      EXPECT_THAT(said.body, HasSubstr("secret")) << path;
      EXPECT_THAT(said.head, HasSubstr("Cache-Control: private, no-store")) << path;
    }
    for (const Browser& other : {bob, Browser()}) {
      const Said said = get(path, other);
      EXPECT_EQ(said.status, status) << path;
      EXPECT_THAT(said.body, Not(HasSubstr("secret"))) << path;
    }
  }
  const Json hidden = of_run("/items/gsm8k/0");
  EXPECT_EQ(hidden["text_status"], "private");
  EXPECT_EQ(hidden["kind"], "generate");
  EXPECT_EQ(hidden["generation"]["tokens"], 9);
  EXPECT_EQ(get(run, ada).json()["is_readable"], true);
  EXPECT_EQ(get(run, bob).json()["is_readable"], false);
  io::Archive archive(address());
  const auto row = archive.run(kFirst, 1).value();
  EXPECT_EQ(settled_item(archive, row.value_or(pb::JobRow()), "tinyMMLU", 0).value(), nullptr)
      << "the start page and its event stream";
}

TEST_P(PagedRunsTest, AnUploadHasAReportAndAnyName) {
  add("Ada");
  Answered unscored{task_with("piqa", {secret_question()}), likelihoods({-2, -1})};
  unscored.task.task = "a\"b; c/d";
  unscored.task.scoring = {};
  save(upload(kFirst), {unscored});
  const std::string id = kFirst;
  const std::string report = R"({"metrics": [{"task": "t", "metric": "acc", "value": 0.5}]})";
  writer_->session() << "INSERT INTO reports (job, run, reporter, at_ms, report) VALUES (:job, 1, "
                        "'Ada', 6000, :report)",
      soci::use(id), soci::use(report);
  const Json job = of_run("");
  EXPECT_EQ(job["report"]["metrics"][0]["value"], 0.5) << job;
  EXPECT_EQ(get("/jobs").json()["items"][0]["reported_metrics"], job["report"]["metrics"]);
  EXPECT_EQ(get("/models/org/aa").json()["jobs"][0]["reported_metrics"], job["report"]["metrics"]);
  EXPECT_EQ(job["task_details"][0]["scores"], Json::array());
  const std::string run = std::string("/jobs/") + kFirst + "/runs/1", name = "a%22b%3B%20c%2Fd";
  const Browser ada = sign_in("Ada");
  const Json item = get(run + "/items/" + name + "/0", ada).json();
  EXPECT_EQ(item["kind"], "loglikelihood") << item;
  EXPECT_EQ(item["right"], nullptr);
  EXPECT_EQ(item["continuations"][1]["text"], " secret two");
  EXPECT_THAT(get(run + "/files/samples/" + name + ".jsonl", ada).head,
              HasSubstr("filename=\"samples_a_b__c_d_aa00000000000000_1.jsonl\"\r\n"));
}

TEST_P(PagedRunsTest, DroppedPagesLeaveAnswersAndSaySo) {
  save(done_run(kFirst), {{task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  writer_->session() << "DELETE FROM pages";
  const Json item = of_run("/items/piqa/0");
  EXPECT_EQ(item["text_status"], "dropped") << item;
  EXPECT_EQ(item["prompt"], "");
  EXPECT_EQ(item["choices"][1]["loglikelihood"], -1);
  EXPECT_EQ(of_run("/items/piqa")["text_status"], "dropped");
  EXPECT_EQ(of_run("/files/samples/piqa.jsonl")["status"], 410);
}

TEST_P(PagedRunsTest, CountedSamplesShowThePromptOfTheirDocument) {
  std::vector<eval::Document> documents(3, secret_sum());
  documents[1].context = "Second?";
  documents[2].context = std::string(wire::kMostPageBytes, 'x');
  eval::TaskData task = task_with("gsm8k", documents);
  for (eval::Item& item : task.items.edit()) item.requests[0].generation.do_sample = true;
  task.items = task.items.repeated(2);
  save(done_run(kFirst), {{task, generated("#### 18")}});
  for (size_t number = 0; number < 6; ++number) {
    const Json item = of_run("/items/gsm8k/" + std::to_string(number) + "?whole=true");
    EXPECT_TRUE(get_or_null(item, "prompt") == documents[number / 2].context) << number;
    EXPECT_EQ(item.at("prompt_characters"), documents[number / 2].context.size()) << number;
  }
}

TEST_P(PagedRunsTest, ARunningOpenJobShowsWholeConversationsToItsOwner) {
  add("Ada");
  const std::string asked =
      R"([{"role":"user","content":[{"type":"text","text":"A secret sum?"}]})";
  const std::string called = R"(,{"role":"assistant","content":null,"reasoning_content":"Hm.",
    "tool_calls":[{"id":"c1","type":"function","function":{"name":"add","arguments":"{}"}}]},
    {"role":"tool","tool_call_id":"c1","content":"18"}])";
  pb::Page page;
  for (const auto& [context, messages] :
       {std::pair("A secret su", asked + "]"), std::pair("m? add: 18", called)}) {
    pb::PageItem& item = *page.add_items() = wire::to_page_item(
        {.requests = {{context, "", eval::Kind::kGenerate, {.max_tokens = 64}}}});
    item.set_messages(messages);
  }
  page.mutable_items(1)->set_parent(0);
  page.mutable_items(1)->set_shared_context_bytes(11);
  page.mutable_items(1)->set_shared_messages_bytes(static_cast<uint32_t>(asked.size()));
  wire::PageWriter writer;
  pb::JobRow row = upload(kFirst);
  row.set_state(pb::JOB_STATE_RUNNING);
  row.mutable_request()->set_is_open(true);
  row.mutable_request()->add_tasks("chat");
  *row.add_appended() = wire::to_appended_page(writer.add(page.SerializeAsString(), 2).value());
  pb::Manifest manifest;
  manifest.add_tasks()->set_task("chat");
  manifest.mutable_tasks(0)->set_scoring(eval::to_json(eval::Scoring()).dump());
  save_packed(row, writer.finish(manifest).value());
  Answered first{task_with("gsm8k", {secret_sum()}), generated("<think>Hm.</think>add")};
  first.task.task = "chat";
  save_items(row, first);

  const Browser ada = sign_in("Ada");
  const std::string items = std::string("/jobs/") + kFirst + "/runs/1/items/chat";
  const Json rows = get(items, ada).json()["items"];
  ASSERT_EQ(rows.size(), 2) << rows;
  EXPECT_EQ(rows[0]["answer"], "add");
  EXPECT_EQ(rows[0]["right"], nullptr);
  EXPECT_EQ(rows[1]["question"], "A secret sum?");
  EXPECT_EQ(rows[1]["tool_result"], "18");
  const Json item = get(items + "/1", ada).json();
  EXPECT_EQ(item["parent"], 0);
  EXPECT_EQ(item["prompt"], "A secret sum? add: 18");
  EXPECT_EQ(item["messages"], Json::parse(R"([{"role": "user", "content": "A secret sum?"},
    {"role": "assistant", "content": "", "thinking": "Hm.",
     "tool_calls": [{"name": "add", "arguments": "{}"}]},
    {"role": "tool", "content": "18", "tool": "add"}])"));
  const Json found = get(items + "?q=sum", ada).json()["items"];
  ASSERT_EQ(found.size(), 1) << "the word begins in the parent";
  EXPECT_EQ(found[0]["number"], 1);
  for (const std::string& path : {items, items + "/0", items + "/1", items + "?q=sum"})
    EXPECT_THAT(get(path).body, Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("Hm."))));
}

INSTANTIATE_TEST_SUITE_P(Databases, PagedRunsTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
