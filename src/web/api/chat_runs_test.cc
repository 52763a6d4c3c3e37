// Runs with a chat template and several samples per document.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "eval/metric.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/rows.h"
#include "results/item_scores.h"
#include "web/json/job_json.h"
#include "web/paged_runs_stage_for_test.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;

// Runs of the task "aime" in the group "math", which lm-eval builds and scores.
class ChatRunsTest : public PagedRunsStage {
 protected:
  void SetUp() override {
    pb::Machine& coordinator = *pool_.mutable_machines(0);
    coordinator.set_role_flag(pb::ROLE_FLAG_COORDINATOR);
    coordinator.set_has_lm_eval(true);
    PagedRunsStage::SetUp();
  }

  // `values` has those of all samples, by document. A sample with 0 never finished thinking.
  void save_chat(pb::JobRow row, uint32_t repeats, const std::vector<double>& values,
                 bool gated = false) {
    pb::JobRequest& request = *row.mutable_request();
    request.add_tasks("aime");
    request.set_repeats(repeats);
    request.mutable_lm_eval()->set_apply_chat_template(true);
    eval::TaskData task{.task = "aime",
                        .documents = std::ssize(values) / repeats,
                        .scoring = {.external = eval::Output::kGenerate},
                        .config = {{"chat_template", "secret template"}},
                        .gated = gated};
    roles::SaveItems items{.job = row.job(), .run = 1, .at_ms = 4000};
    items.chunk.set_task("aime");
    items.chunk.set_items(static_cast<uint32_t>(values.size()));
    items.chunk.set_task_digest(row.job() + row.job());  // Each model has its own template.
    for (size_t i = 0; i < values.size(); ++i) {
      task.items.push_back(
          {.doc_id = static_cast<int64_t>(i / repeats),
           .requests = {{"<user>A secret?" + std::string(i / repeats, '?'),
                         "",
                         eval::Kind::kGenerate,
                         {.max_tokens = 64, .think_end = "|"}}},
           .doc = {{"id", i / repeats}},
           .target = "secret 7",
           .messages = Json::parse(R"([{"role": "user", "content": "A secret?"}])")});
      *items.chunk.add_results() = sample_with(values[i], i % repeats > 0);
    }
    io::write_items(writer_->session(), items);
    if (row.state() == pb::JOB_STATE_DONE) add_chat_result(task, eval::mean(values), row);
    save_row(row, {task});
  }

  static pb::ItemResult sample_with(double value, bool continues) {
    pb::ItemResult item;
    item.set_marks(wire::item_mark::kSettled | (value == 1 ? wire::item_mark::kRight : 0));
    item.set_continues_document(continues);
    item.add_values(value);
    item.add_answers(value > 0 ? "secret 7" : "");
    pb::Response& response = *item.add_responses();
    response.set_text(value > 0 ? "secret| So secret 7" : "secret and on");
    response.set_ending(value > 0 ? pb::ENDING_END_TOKEN : pb::ENDING_LIMIT);
    if (value > 0) response.set_answer_offset(7);
    return item;
  }

  static void add_chat_result(const eval::TaskData& task, double value, pb::JobRow& row) {
    const uint32_t repeats = row.request().repeats();
    pb::TaskResult& result = *row.mutable_result()->add_tasks();
    add_result({task, generated("")}, result);
    result.set_output_type("generate_until");
    result.set_evaluated_documents(task.documents);
    result.set_repeats(repeats);
    result.set_metrics_edition(wire::kMetricsEdition);
    result.set_documents_digest(
        std::string(results::first_documents_digest(result, task.items).view()));
    result.set_gated(task.gated);
    result.set_reported(!row.request().manifest().empty());
    result.add_filters("boxed");
    pb::Metric& metric = *result.add_metrics();
    metric.set_name(repeats > 1 ? "em_avg@" + std::to_string(repeats) + ",boxed" : "em,boxed");
    metric.set_value(value);
    metric.set_stderr(0.01);
    metric.mutable_traits()->set_is_main(true);
    metric.mutable_traits()->set_is_mean(true);
    metric.mutable_traits()->set_value_index(0);
    pb::GroupResult& group = *row.mutable_result()->add_groups();
    group.set_group("math");
    group.add_children("aime");
    group.set_documents(task.documents);
    *group.add_metrics() = metric;
  }

  static std::string comparison(const std::string& a, const std::string& b) {
    return "/compare?a=" + a + ".1&b=" + b + ".1";
  }

  static constexpr const char *kThird = "cc00000000000000", *kFourth = "dd00000000000000";
};

TEST_P(ChatRunsTest, AnItemHasItsConversationThinkingAndSamples) {
  save_chat(done_run(kFirst), 2, {1, 1, 0, 1});
  Json item = of_run("/items/aime/3");
  EXPECT_EQ(item["messages"][0]["content"], "A secret?") << item;
  EXPECT_EQ(item["generation"]["thinking"], "secret|");
  EXPECT_EQ(item["generation"]["text"], "So secret 7");
  EXPECT_EQ(item["generation"]["filters"][0]["text"], "secret 7");
  EXPECT_EQ(item["sample"]["document"], 1);
  EXPECT_EQ(item["right"], true);
  ASSERT_EQ(item["samples"].size(), 2);
  EXPECT_EQ(item["samples"][0]["answer"], "[invalid]");
  EXPECT_EQ(item["samples"][0]["ending"], "limit");
  EXPECT_EQ(item["samples"][0]["finished_thinking"], false);
  EXPECT_EQ(of_run("/items/aime/2")["generation"]["text"], "");
  Json file = of_run("/files/results.json");
  EXPECT_EQ(file["n-samples"]["aime"]["effective"], 2);
  EXPECT_EQ(file["groups"]["math"]["sample_len"], 2);
  EXPECT_EQ(file["chat_template"], "secret template");
}

TEST_P(ChatRunsTest, EachSettingHasItsOwnRankingAndReportsHaveNone) {
  pb::JobRow prompted = done_run(kThird);
  prompted.mutable_request()->mutable_lm_eval()->set_system_instruction("Be brief");
  save_chat(upload(kFourth), 2, {1, 1, 1, 1});
  save_chat(done_run(kFirst), 2, {1, 0, 0, 0});
  save_chat(done_run(kSecond), 2, {1, 1, 0, 1});
  save_chat(prompted, 2, {1, 1, 1, 1});
  Json board = board_of(3, "");
  EXPECT_EQ(board["columns"][0]["task"], "math") << board;
  EXPECT_EQ(board["columns"][0]["settings"]["label"], "chat template, 2 samples");
  ASSERT_EQ(board["items"].size(), 2);
  EXPECT_EQ(board["items"][0]["cells"][0]["n"], 2);
  EXPECT_EQ(of_run("")["groups"][0]["scores"][0]["rank"],
            Json({{"best", 1}, {"worst", 2}, {"of", 2}}))
      << "two documents cannot separate the two runs of this setting";
  const std::string id = of_run("", kThird)["scores"][0]["settings"]["id"];
  Json other = board_of(3, "task=aime&settings=" + id);
  ASSERT_EQ(other["items"].size(), 1);
  EXPECT_EQ(other["items"][0]["model"]["name"], "org/cc");
  EXPECT_EQ(get("/leaderboard?task=aime&settings=00").status, 404);
  EXPECT_EQ(get("/tasks").json()["others"].size(), 2);
  Json reported = of_run("", kFourth)["groups"][0]["scores"][0];
  EXPECT_EQ(reported["reported"], true);
  EXPECT_EQ(reported["rank"], nullptr);
}

TEST_P(ChatRunsTest, ComparisonsPairDocuments) {
  save_chat(done_run(kFirst), 2, {1, 0, 0, 0});
  save_chat(done_run(kSecond), 4, {1, 1, 1, 1, 1, 0, 0, 1, 0, 0, 0, 0});
  save_chat(upload(kThird), 2, {1, 0.5, 0.5, 0});
  save_chat(done_run(kFourth), 1, {1, 1});
  Json longer = get(comparison(kFirst, kSecond)).json();
  EXPECT_THAT(longer["sentence"].dump(),
              HasSubstr("2 documents that both answered, B scores 0.5000 higher"));
  EXPECT_EQ(longer["settings_difference"],
            "The settings differ. Only aa: 2 samples. Only bb: 4 samples.");
  EXPECT_EQ(longer["b"]["score"]["value"], 0.75);
  EXPECT_EQ(longer["items"][1]["b"]["samples"].dump(), R"({"first":4,"count":4,"right":2})");
  EXPECT_THAT(get(comparison(kFirst, kThird)).body, HasSubstr("B scores 0.2500 higher"))
      << "partial credit counts";
  EXPECT_THAT(get(comparison(kFirst, kFourth)).body, HasSubstr("B scores 0.7500 higher"));
  EXPECT_EQ(get(std::string("/jobs?shares=") + kFirst + ".1").json()["items"].size(), 3);
}

TEST_P(ChatRunsTest, VisitorsSeeNoGatedTextAndNoPrivateSystemPrompt) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  pb::JobRow failed = done_run(kSecond), own = upload(kThird);
  failed.set_state(pb::JOB_STATE_FAILED);
  own.mutable_request()->mutable_lm_eval()->set_system_instruction("secret");
  for (const pb::JobRow& row : {done_run(kFirst), failed, own}) save_chat(row, 2, {1, 0}, true);
  const auto run = [](const std::string& job) { return "/jobs/" + job + "/runs/1"; };
  const std::vector<std::string> paths = {run(kFirst) + "/items/aime",
                                          run(kFirst) + "/items/aime/1?whole=true",
                                          run(kFirst) + "/items/aime?q=a",
                                          run(kFirst) + "/files/results.json",
                                          run(kFirst) + "/files/samples/aime.jsonl",
                                          run(kSecond) + "/items/aime/0",
                                          run(kThird),
                                          run(kThird) + "/files/results.json",
                                          comparison(kFirst, kThird)};
  for (size_t i = 0; i < 6; ++i)
    EXPECT_THAT(get(paths[i], ada).body, Not(HasSubstr("secret"))) << "Ada submitted " << paths[i];
  pb::PoolRow pool = io::read_pool_row(writer_->session());
  pool.add_gated_readers("ada");
  io::write_row(writer_->session(), pool);
  for (const std::string& path : paths) {
    EXPECT_THAT(get(path, ada).body, HasSubstr("secret")) << path;
    EXPECT_THAT(get(path, ada).head, HasSubstr("Cache-Control: private, no-store")) << path;
    EXPECT_THAT(get(path).body, Not(HasSubstr("secret"))) << path;
  }
  EXPECT_EQ(get(paths[2]).status, 403);
  EXPECT_THAT(get("/jobs").body, Not(HasSubstr("secret")));
  writer_->session() << "DELETE FROM pages";
  for (const std::string& path : paths)
    EXPECT_THAT(get(path).body, Not(HasSubstr("secret"))) << path;
}

TEST_P(ChatRunsTest, ASubmissionCarriesItsSettings) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  for (int tries = 0; tries < 1500 && get("/tasks").json()["has_lm_eval"] != true; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  Json body{{"model", "org/m"}, {"tasks", {"aime25"}}};
  ASSERT_EQ(ask(ada, "POST", "/jobs", body).status, 201);
  EXPECT_TRUE(submitted_.back().request().has_lm_eval());
  body.update(Json::parse(R"({"apply_chat_template": true, "system_instruction": "It's $x",
    "enable_thinking": true, "think_end_token": "</think>", "repeats": 4,
    "gen_kwargs": {"temperature": 0.6, "do_sample": true}})"));
  ASSERT_EQ(ask(ada, "POST", "/jobs", body).status, 200) << "the stand-in server attaches";
  pb::JobRow row;
  *row.mutable_request() = submitted_.back().request();
  EXPECT_EQ(command_of(row),
            "muster run --model hf --model_args "
            "'pretrained=org/m,enable_thinking=True,think_end_token=</think>' --tasks aime25 "
            "--apply_chat_template --system_instruction='It'\\''s $x' --repeats 4 "
            R"(--gen_kwargs '{"do_sample":true,"temperature":0.6}')");
  for (const char* wrong : {R"({"apply_chat_template": false})", R"({"repeats": 0})",
                            R"({"gen_kwargs": "a=1"})", R"({"gen_kwargs": {"top_p": 7}})"}) {
    Json changed = body;
    changed.update(Json::parse(wrong));
    EXPECT_EQ(ask(ada, "POST", "/jobs", changed).json()["errors"].size(), 1) << wrong;
  }
}

INSTANTIATE_TEST_SUITE_P(Databases, ChatRunsTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

}  // namespace
}  // namespace muster::web
