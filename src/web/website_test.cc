// The website as a whole: what the database and the server say, asked for over HTTP.
#include "web/website.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <thread>

#include "base/digest.h"
#include "base/file.h"
#include "base/json.h"
#include "eval/tasks/task.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "web/api/api.h"
#include "web/http/visitor_for_test.h"
#include "web/pages/pages.h"
#include "wire/pages/run_items.h"
#include "wire/results/item_marks.h"

namespace muster::web {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

constexpr const char* kJob = "0123456789abcdef";

class WebsiteTest : public io::MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    writer_ = open_connection(address());
    pb::PoolRow pool;
    pool.set_pool("9be1");
    io::write_row(writer_->session(), pool);
    status_.set_pool("9be1");
    status_.set_version("0.1.0");
  }
  void open() {
    auto website = Website::open({.address = {"127.0.0.1", 0},
                                  .database = address(),
                                  .status = [this] { return tell_status(); },
                                  .on_news = [this](const std::string& news) { log(news); }});
    ASSERT_TRUE(website) << website.error().message;
    website_ = std::move(*website);
    while (ask("/api/v1/pool").status != (is_away_ ? 0 : 200)) {
      if (is_away_) return;
      std::this_thread::yield();
    }
  }
  void log(const std::string& news) {
    const std::lock_guard lock(log_mutex_);
    log_ += news + "\n";
  }
  [[nodiscard]] std::string logged() {
    const std::lock_guard lock(log_mutex_);
    return log_;
  }
  Result<pb::PoolStatus> tell_status() {
    if (is_away_) return fail(Code::kUnavailable, "no server answers at 127.0.0.1:30000");
    return status_;
  }
  void save_job(const std::string& job, pb::JobState state, double acc = 0.16,
                const std::string& commit = "3f9c21ab") {
    pb::JobRow row;
    row.set_job(job);
    row.set_run(1);
    row.set_state(state);
    row.set_accepted_at_ms(1000);
    row.set_ended_at_ms(state == pb::JOB_STATE_RUNNING ? 0 : 5000);
    row.set_total_items(100);
    row.set_settled_items(state == pb::JOB_STATE_DONE ? 100 : 7);
    row.mutable_request()->set_model("org/model-" + job.substr(0, 2));
    row.mutable_request()->add_tasks("tinyMMLU");
    row.mutable_request()->set_redundancy(2);
    row.mutable_model()->set_name("org/model-" + job.substr(0, 2));
    row.mutable_model()->set_commit(commit);
    row.mutable_model()->set_dtype("float32");
    if (state == pb::JOB_STATE_DONE) add_result(row, acc);
    io::write_row(writer_->session(), row);
    if (state == pb::JOB_STATE_RUNNING) *status_.add_jobs() = row;
  }
  void change_job(const std::string& job, const std::function<void(pb::JobRow&)>& change) {
    std::string text;
    writer_->session() << "SELECT row FROM jobs WHERE job = :job", soci::use(job), soci::into(text);
    pb::JobRow row;
    ASSERT_TRUE(io::from_text(text, row));
    change(row);
    io::write_row(writer_->session(), row);
  }
  static void add_result(pb::JobRow& row, double acc) {
    pb::TaskResult& task = *row.mutable_result()->add_tasks();
    task.set_task("tinyMMLU");
    task.set_version("0.0");
    task.set_items(100);
    task.set_documents(100);
    task.set_wanted_votes(2);
    task.set_least_votes(2);
    pb::Metric& metric = *task.add_metrics();
    metric.set_name("acc");
    metric.set_value(acc);
    metric.set_stderr(0.0368);
  }
  [[nodiscard]] Said ask(const std::string& target, const std::string& fields = "",
                         const std::string& method = "GET") const {
    return web::ask(website_->port(), method, target, fields);
  }
  // Of who has this answer already.
  static std::string unless_same(const Said& said) {
    const size_t at = said.head.find("ETag: ") + 6;
    return "If-None-Match: " + said.head.substr(at, said.head.find("\r\n", at) - at) + "\r\n";
  }

  // What became of so many items of tinyMMLU in a run of the job: by turns right and wrong, each
  // with a vote that agrees and, from the fifth on, one that does not.
  void save_items(const std::string& job, uint32_t first, int count, uint32_t of = 100) {
    roles::SaveItems save{.job = job, .run = 1, .at_ms = 4000};
    save.chunk.set_task("tinyMMLU");
    save.chunk.set_chunk(first / 40);
    save.chunk.set_first(first);
    save.chunk.set_items(of);
    save.chunk.set_task_digest(
        std::string(wire::rebuild_task("tinyMMLU").value()->digest_of_first(of).view()));
    for (uint32_t i = first; i < first + static_cast<uint32_t>(count); ++i) {
      *save.chunk.add_results() = result_of(i);
    }
    io::write_items(writer_->session(), save);
  }
  static pb::ItemResult result_of(uint32_t number) {
    namespace mark = wire::item_mark;
    const auto gold = wire::rebuild_task("tinyMMLU").value()->data.items[number].gold;
    const bool is_right = number % 2 == 0;
    pb::ItemResult result;
    for (int64_t i = 0; i < 4; ++i) {
      const bool is_said = is_right ? i == gold : i == (gold + 1) % 4;
      pb::Response& response = *result.add_responses();
      response.set_loglikelihood(is_said ? -1.25 : -3.5);
      response.set_tokens(1);
    }
    result.set_marks(mark::kSettled | (is_right ? mark::kRight : 0) |
                     (number >= 5 ? mark::kDisagreed : 0));
    pb::ItemVote& vote = *result.add_votes();
    vote.set_machine("4be09a1752c3d8f0");
    vote.set_agrees(true);
    vote.set_gave_value(true);
    vote.set_same_bits(true);
    if (number < 5) return result;
    pb::ItemVote& odd = *result.add_votes();
    odd.set_machine("91aa02fe52c3d8f0");
    odd.set_difference(0.012);
    odd.set_allowed(2e-4);
    for (int i = 0; i < 4; ++i) odd.add_loglikelihoods(-2);
    return result;
  }
  static std::vector<int> numbers(const Json& page) {
    std::vector<int> numbers;
    for (const Json& item : page["items"]) numbers.push_back(item["number"]);
    return numbers;
  }

  std::unique_ptr<io::Connection> writer_;
  pb::PoolStatus status_;
  std::atomic<bool> is_away_ = false;
  std::mutex log_mutex_;  // Guards what follows.
  std::string log_;
  std::unique_ptr<Website> website_;
};

TEST_P(WebsiteTest, TellsHowThePoolIs) {
  pb::Machine& machine = *status_.add_machines();
  machine.set_machine("4be09a1752c3d8f0");
  machine.set_state("idle");
  save_job(kJob, pb::JOB_STATE_DONE);
  open();
  const Json pool = ask("/api/v1/pool").json();
  EXPECT_EQ(pool["id"], "9be1");
  EXPECT_EQ(pool["machines"]["idle"], 1);
  EXPECT_EQ(pool["jobs"]["done"], 1);
  EXPECT_EQ(ask("/api/v1/pool/map").json()["states"], "i");
  EXPECT_EQ(ask("/api/v1/machines").json()["items"][0]["machine"], "4be09a1752c3d8f0");
  EXPECT_EQ(ask("/api/v1/machines?state=computing").json()["items"].size(), 0);
  EXPECT_EQ(ask("/api/v1/machines/4be09a1752c3d8f0").json()["state"], "idle");
  EXPECT_EQ(ask("/api/v1/machines/0000000000000000").status, 404);
}

TEST_P(WebsiteTest, ListsJobsAPageAtATime) {
  save_job("aa00000000000000", pb::JOB_STATE_DONE);
  save_job("bb00000000000000", pb::JOB_STATE_FAILED);
  save_job("cc00000000000000", pb::JOB_STATE_RUNNING);
  open();
  const Json first = ask("/api/v1/jobs?limit=2").json();
  ASSERT_EQ(first["items"].size(), 2);
  EXPECT_EQ(first["items"][0]["job"], "cc00000000000000");
  EXPECT_EQ(first["items"][0]["state"], "waiting");
  const std::string next = first["next"];
  const Json second = ask("/api/v1/jobs?limit=2&cursor=" + next).json();
  ASSERT_EQ(second["items"].size(), 1);
  EXPECT_EQ(second["items"][0]["job"], "aa00000000000000");
  EXPECT_EQ(second["next"], nullptr);
  EXPECT_EQ(ask("/api/v1/jobs?state=done&cursor=" + next).status, 400);
  EXPECT_EQ(ask("/api/v1/jobs?state=waiting").json()["items"].size(), 1);
  EXPECT_EQ(ask("/api/v1/jobs?state=running").json()["items"].size(), 0);
  EXPECT_EQ(ask("/api/v1/jobs?q=MODEL-BB").json()["items"].size(), 1);
}

TEST_P(WebsiteTest, TellsARunAndWhatItScored) {
  save_job(kJob, pb::JOB_STATE_DONE);
  open();
  const Json job = ask(std::string("/api/v1/jobs/") + kJob).json();
  EXPECT_EQ(job["command"], "muster run --llm_name org/model-01 --tasks tinyMMLU --redundancy 2");
  EXPECT_EQ(job["requests"], 400);
  EXPECT_EQ(job["seconds"], 4) << "since it was accepted";
  const Json& score = job["task_details"][0]["scores"][0];
  EXPECT_EQ(score["value"], 0.16);
  EXPECT_EQ(score["chance"], 0.25);
  EXPECT_NEAR(score["interval"]["low"].get<double>(), 0.101, 5e-4);
  EXPECT_EQ(job["runs"].size(), 1);
  EXPECT_EQ(ask(std::string("/api/v1/jobs/") + kJob + "/runs/1").status, 200);
  for (const char* target :
       {"/api/v1/jobs/0123456789abcdef/runs/2", "/api/v1/jobs/0123456789abcdef/runs/x",
        "/api/v1/jobs/0123456789abcde", "/api/v1/jobs/ffffffffffffffff"}) {
    EXPECT_EQ(ask(target).status, 404) << target;
  }
}

constexpr const char* kRun = "/api/v1/jobs/0123456789abcdef/runs/1";

TEST_P(WebsiteTest, TellsWhatBecameOfItems) {
  save_job(kJob, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u, 80u}) save_items(kJob, first, first < 80 ? 40 : 20);
  open();
  const std::string run = kRun;
  const Said marks = ask(run + "/marks?task=tinyMMLU");
  EXPECT_EQ(marks.json()["marks"].get<std::string>().substr(0, 7), "QPQPQRS");
  const Json all = ask(run + "/items/tinyMMLU?from=38&limit=4").json();
  EXPECT_EQ(numbers(all), (std::vector<int>{38, 39, 40, 41}));
  EXPECT_EQ(all["matching"], 100);
  const Json& row = all["items"][0];
  EXPECT_EQ(row["right"], true);
  EXPECT_EQ(row["chosen"], row["gold"]);
  EXPECT_EQ(row["margin"], 2.25);
  EXPECT_EQ(row["votes"]["agree"], 1);
  EXPECT_EQ(row["votes"]["disagree"], 1);
  EXPECT_EQ(
      numbers(ask(run + "/items/tinyMMLU?cursor=" + all["next"].get<std::string>() + "&limit=1")
                  .json()),
      std::vector<int>{42});
  const Json item = ask(run + "/items/tinyMMLU/7").json();
  EXPECT_THAT(item["prompt"].get<std::string>(), EndsWith("Answer:"));
  EXPECT_EQ(item["choices"][1]["text"], " B");
  EXPECT_EQ(item["right"], false);
  EXPECT_EQ(item["asked_elsewhere"], false);
  EXPECT_EQ(item["settled_at_ms"], 4000);
  EXPECT_EQ(item["votes"][0]["verdict"], "value");
  EXPECT_EQ(item["votes"][0]["loglikelihoods"][1], item["choices"][1]["loglikelihood"]);
  EXPECT_EQ(item["votes"][1]["verdict"], "disagrees");
  EXPECT_EQ(item["votes"][1]["difference"], 0.012);
  const Json job = ask(run).json();
  EXPECT_EQ(job["task_details"][0]["counts"]["right"], 50);
  EXPECT_EQ(job["task_details"][0]["counts"]["disagreed"], 95);
  EXPECT_EQ(job["disagreed"], 95);
  EXPECT_EQ(job["task_details"][0]["subjects"].size(), 1) << "those of tinyMMLU are mixed";
  const Json machines = ask(run + "/machines").json()["items"];
  ASSERT_EQ(machines.size(), 2);
  EXPECT_EQ(machines[0]["items"], 100);
  EXPECT_EQ(machines[1]["items"], 95);
  EXPECT_EQ(machines[1]["job"]["model"], "org/model-01");
}

TEST_P(WebsiteTest, OfAMachineItTellsTheAnswersThatOthersOutvoted) {
  pb::JobRow row;
  row.set_job(kJob);
  row.set_run(1);
  row.set_state(pb::JOB_STATE_RUNNING);
  for (const char* task : {"tinyHellaswag", "tinyMMLU"}) row.mutable_request()->add_tasks(task);
  io::write_row(writer_->session(), row);
  save_items(kJob, 0, 40);
  pb::Machine& machine = *status_.add_machines();
  machine.set_machine("91aa02fe52c3d8f0");
  for (const uint32_t item : {107u, 108u, 199u}) {  // The last one is in no chunk yet.
    pb::Charge& charge = *machine.add_charges();
    charge.set_job(kJob);
    charge.set_run(1);
    charge.set_item(item);
    charge.set_machine(machine.machine());
    charge.set_difference("log-likelihood -2, others -1.25");
    charge.set_agreed(41);
  }
  open();
  const Json charges = ask("/api/v1/machines/91aa02fe52c3d8f0").json()["charges"];
  ASSERT_EQ(charges.size(), 2) << charges.dump();
  EXPECT_EQ(charges[0]["number"], 8) << "the latest first";
  EXPECT_EQ(charges[1], (Json{{"job", kJob},
                              {"run", 1},
                              {"task", "tinyMMLU"},
                              {"number", 7},
                              {"machine", "91aa02fe52c3d8f0"},
                              {"difference", "log-likelihood -2, others -1.25"},
                              {"agreed", 41},
                              {"at_ms", 4000}}));
}

TEST_P(WebsiteTest, AnAnswerAboutARunStandsForNoOtherOfItsName) {
  save_job(kJob, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u, 80u}) save_items(kJob, first, first < 80 ? 40 : 20);
  open();
  for (const char* what : {"/marks?task=tinyMMLU", "/items/tinyMMLU", "/files/results.json"}) {
    const Said said = ask(std::string(kRun) + what);
    EXPECT_THAT(said.head, HasSubstr("Cache-Control: no-cache")) << what;
    EXPECT_EQ(ask(std::string(kRun) + what, unless_same(said)).status, 304) << what;
  }
  // In another pool at this address the same was asked for.
  const std::string marks = std::string(kRun) + "/marks?task=tinyMMLU";
  const std::string field = unless_same(ask(marks));
  writer_->session() << "UPDATE item_marks SET marks = 'QQQQ' || SUBSTR(marks, 5)";
  const Said other = ask(marks, field);
  ASSERT_EQ(other.status, 200);
  EXPECT_EQ(other.json()["marks"].get<std::string>().substr(0, 5), "QQQQQ");
}

TEST_P(WebsiteTest, ListsItemsByWhatBecameOfThemAndByTheirWords) {
  save_job(kJob, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u, 80u}) save_items(kJob, first, first < 80 ? 40 : 20);
  open();
  const std::string items = std::string(kRun) + "/items/tinyMMLU";
  const Json wrong = ask(items + "?only=wrong&limit=3").json();
  EXPECT_EQ(numbers(wrong), (std::vector<int>{1, 3, 5}));
  EXPECT_EQ(wrong["matching"], 50);
  const std::string next = wrong["next"];
  EXPECT_EQ(numbers(ask(items + "?only=wrong&limit=2&cursor=" + next).json()),
            (std::vector<int>{7, 9}));
  EXPECT_EQ(ask(items + "?only=right&cursor=" + next).status, 400);
  EXPECT_EQ(ask(items + "?only=ties").json()["items"].size(), 0);
  const Json found = ask(items + "?q=NEW%20house%20has").json();
  EXPECT_EQ(numbers(found), std::vector<int>{0});
  EXPECT_EQ(found["matching"], nullptr);
  EXPECT_EQ(ask(items + "?only=best").status, 400);
  EXPECT_EQ(ask(items + "?only=").status, 400);
  EXPECT_EQ(ask(items + "?from=3&q=a").status, 400);
  EXPECT_EQ(ask(items + "/100").status, 404);
  EXPECT_EQ(ask("/api/v1/models/-//").status, 404) << "not the runs of all models";
  EXPECT_EQ(ask(items + "/-1").status, 404);
  EXPECT_EQ(ask(std::string(kRun) + "/items/tinyHellaswag").status, 404);
  EXPECT_EQ(ask(std::string(kRun) + "/marks").status, 400);
}

TEST_P(WebsiteTest, OfARunThatGoesOnItTellsWhatIsSettled) {
  save_job(kJob, pb::JOB_STATE_RUNNING);
  save_items(kJob, 40, 40);
  open();
  const std::string run = kRun;
  EXPECT_EQ(ask(run + "/marks?task=tinyMMLU").json()["marks"].get<std::string>().substr(38, 4),
            "00SR");
  const Json page = ask(run + "/items/tinyMMLU?from=39&limit=2").json();
  EXPECT_EQ(page["items"][0]["settled"], false);
  EXPECT_EQ(page["items"][1]["settled"], true);
  EXPECT_EQ(ask(run + "/items/tinyMMLU?only=open").json()["matching"], 60);
  const Json item = ask(run + "/items/tinyMMLU/3").json();
  EXPECT_EQ(item["settled"], false);
  EXPECT_EQ(item["choices"][0]["loglikelihood"], nullptr);
  EXPECT_EQ(ask(run).json()["task_details"][0]["counts"]["right"], nullptr);
  EXPECT_EQ(ask(run + "/files/results.json").status, 409);
}

TEST_P(WebsiteTest, WhatAnotherReleaseAskedIsNotShown) {
  save_job(kJob, pb::JOB_STATE_DONE);
  save_items(kJob, 0, 40);
  writer_->session() << "UPDATE item_marks SET task_digest = 'ab'";
  open();
  const Json item = ask(std::string(kRun) + "/items/tinyMMLU/7").json();
  EXPECT_EQ(item["asked_elsewhere"], true);
  EXPECT_EQ(item["prompt"], "");
  EXPECT_EQ(item["choices"][0]["text"], "");
  EXPECT_NE(item["choices"][0]["loglikelihood"], nullptr);
}

TEST_P(WebsiteTest, WhatWasNotKeptIsGone) {
  save_job(kJob, pb::JOB_STATE_DONE);
  open();
  EXPECT_EQ(ask(std::string(kRun) + "/marks?task=tinyMMLU").status, 410);
  EXPECT_EQ(ask(std::string(kRun) + "/items/tinyMMLU/1").status, 410);
  EXPECT_EQ(ask("/api/v1/compare?a=0123456789abcdef.1&b=0123456789abcdef.1").status, 410);
}

TEST_P(WebsiteTest, HasTheFilesOfARunAndHowToCiteIt) {
  save_job(kJob, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u, 80u}) save_items(kJob, first, first < 80 ? 40 : 20);
  open();
  const Said file = ask(std::string(kRun) + "/files/results.json");
  EXPECT_EQ(file.json()["results"]["tinyMMLU"]["acc,none"], 0.16);
  EXPECT_THAT(file.head, HasSubstr("filename=\"results_0123456789abcdef_1.json\""));
  const Said samples = ask(std::string(kRun) + "/files/samples/tinyMMLU.jsonl");
  EXPECT_EQ(std::count(samples.body.begin(), samples.body.end(), '\n'), 100) << samples.body;
  const auto first = parse_json(samples.body.substr(0, samples.body.find('\n')), 1 << 20);
  ASSERT_TRUE(first);
  EXPECT_EQ((*first)["doc_id"], 0);
  EXPECT_EQ((*first)["acc"], 1.0);
  EXPECT_EQ(ask(std::string(kRun) + "/files/samples/tinyHellaswag.jsonl").status, 404);
  EXPECT_EQ(ask(std::string(kRun) + "/files/samples/tinyMMLU.txt").status, 404);
  const Json cite = ask(std::string(kRun) + "/cite", "Host: pool.example\r\n").json();
  EXPECT_THAT(cite["text"].get<std::string>(),
              HasSubstr("org/model-01 (commit 3f9c21ab, float32) on tinyMMLU (version 0.0, 0-shot, "
                        "n = 100 of 100, requests "));
  EXPECT_THAT(cite["text"].get<std::string>(),
              EndsWith("1970-01-01. http://pool.example/jobs/0123456789abcdef/1"));
  EXPECT_THAT(cite["bibtex"].get<std::string>(), StartsWith("@misc{muster-01234567-1,"));
  const std::string claims = "Host: pool.example\r\nX-Forwarded-Proto: https\r\n";
  EXPECT_EQ(ask(std::string(kRun) + "/cite", claims).json()["text"], cite["text"])
      << "only a proxy of ours is believed";
}

TEST_P(WebsiteTest, ComparesTwoRunsOnTheSameItems) {
  const std::string other = "aa00000000000000";
  for (const std::string& job : {std::string(kJob), other}) {
    save_job(job, pb::JOB_STATE_DONE);
    for (const uint32_t first : {0u, 40u, 80u}) save_items(job, first, first < 80 ? 40 : 20);
  }
  // The other one is right on the first four besides.
  writer_->session() << "UPDATE item_marks SET marks = 'QQQQ' || SUBSTR(marks, 5) WHERE job = '" +
                            other + "'";
  save_job("bb00000000000000", pb::JOB_STATE_DONE);
  open();
  const std::string compare = "/api/v1/compare?a=" + std::string(kJob) + ".1&b=" + other + ".1";
  const Json said = ask(compare).json();
  EXPECT_EQ(said["counts"],
            (Json{{"both_right", 50}, {"only_a", 0}, {"only_b", 2}, {"both_wrong", 48}}));
  EXPECT_NEAR(said["p"].get<double>(), 0.5, 1e-12);
  EXPECT_EQ(said["test"], "mcnemar");
  EXPECT_EQ(said["difference"]["value"], 0.02);
  EXPECT_EQ(said["same_items"], true);
  EXPECT_EQ(said["a"]["score"]["metric"], "acc");
  EXPECT_EQ(said["items"].size(), 50);
  const Json only_b = ask(compare + "&only=only_b").json();
  EXPECT_EQ(numbers(only_b), (std::vector<int>{1, 3}));
  EXPECT_EQ(only_b["next"], nullptr);
  EXPECT_EQ(ask(compare + "&only=only_c").status, 400);
  EXPECT_EQ(ask(compare + "&task=tinyHellaswag").json()["task"], nullptr);
  EXPECT_EQ(ask("/api/v1/compare?a=x.1&b=y.1").status, 404);
  EXPECT_EQ(ask("/api/v1/compare?a=" + other + ".1").status, 400);
  EXPECT_EQ(said["a"]["score"]["value"], 0.16) << "as the table has it";
  EXPECT_EQ(said["tasks"], Json::array({"tinyMMLU"}));
  const Json shares = ask("/api/v1/jobs?shares=" + std::string(kJob) + ".1").json();
  ASSERT_EQ(shares["items"].size(), 1) << "it is not compared with itself";
  EXPECT_EQ(shares["items"][0]["job"], other);
  EXPECT_EQ(ask("/api/v1/jobs?shares=" + std::string(kJob)).status, 400);
  writer_->session() << "UPDATE item_marks SET task_digest = 'ab' WHERE job = '" + other + "'";
  EXPECT_EQ(ask(compare).json()["tasks"], Json::array()) << "they have no item in common";
}

// As `muster compare` has it, which shows both tasks at once.
TEST_P(WebsiteTest, OfTwoTasksOneMayDifferByChance) {
  const std::string other = "aa00000000000000";
  for (const std::string& job : {std::string(kJob), other}) {
    save_job(job, pb::JOB_STATE_DONE);
    for (const uint32_t first : {0u, 40u, 80u}) save_items(job, first, first < 80 ? 40 : 20);
    change_job(job, [](pb::JobRow& row) {
      row.mutable_request()->add_tasks("tinyHellaswag");
      add_result(row, 0.5);
      row.mutable_result()->mutable_tasks(1)->set_task("tinyHellaswag");
    });
  }
  // The other one is right on the first twelve besides.
  writer_->session() << "UPDATE item_marks SET marks = 'QQQQQQQQQQQQ' || SUBSTR(marks, 13) WHERE "
                        "job = '" +
                            other + "'";
  writer_->session() << "INSERT INTO item_marks (job, run, task, task_digest, items, marks) SELECT "
                        "job, run, 'tinyHellaswag', task_digest, items, marks FROM item_marks";
  open();
  const Json said = ask("/api/v1/compare?a=" + std::string(kJob) + ".1&b=" + other + ".1").json();
  EXPECT_EQ(said["tasks"], Json::array({"tinyMMLU", "tinyHellaswag"})) << said.dump();
  EXPECT_NEAR(said["p"].get<double>(), 0.03125, 1e-12);
  EXPECT_NEAR(said["p_adjusted"].get<double>(), 0.0625, 1e-12);
  EXPECT_EQ(said["sentence"],
            "On the same 100 items, B answers 6 more correctly than A, which is no clear "
            "difference among this many tests (p = 0.03).");
}

TEST_P(WebsiteTest, OfRunsWithOtherItemsBothScoresAreOfTheCommonOnes) {
  const std::string shorter = "aa00000000000000";
  save_job(kJob, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u, 80u}) save_items(kJob, first, first < 80 ? 40 : 20);
  save_job(shorter, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u}) save_items(shorter, first, first < 40 ? 40 : 10, 50);
  // The shorter one is right on the first four besides.
  writer_->session() << "UPDATE item_marks SET marks = 'QQQQ' || SUBSTR(marks, 5) WHERE job = '" +
                            shorter + "'";
  open();
  const Json said = ask("/api/v1/compare?a=" + std::string(kJob) + ".1&b=" + shorter + ".1").json();
  EXPECT_EQ(said["same_items"], false) << said.dump();
  EXPECT_EQ(said["common"], 50);
  EXPECT_EQ(said["a"]["score"]["n"], 50);
  EXPECT_EQ(said["a"]["score"]["value"], 0.5);
  EXPECT_EQ(said["b"]["score"]["value"], 0.54);
  EXPECT_NEAR(said["difference"]["value"].get<double>(), 0.04, 1e-12);
  EXPECT_LT(said["b"]["score"]["interval"]["low"].get<double>(), 0.5);
  const Json shares = ask("/api/v1/jobs?shares=" + std::string(kJob) + ".1").json();
  ASSERT_EQ(shares["items"].size(), 1) << "the shorter one can be compared, too";
  EXPECT_EQ(shares["items"][0]["job"], shorter);
}

TEST_P(WebsiteTest, RowsAreTestedAgainstThePinnedOne) {
  const std::string other = "aa00000000000000";
  for (const std::string& job : {std::string(kJob), other}) {
    save_job(job, pb::JOB_STATE_DONE);
    for (const uint32_t first : {0u, 40u, 80u}) save_items(job, first, first < 80 ? 40 : 20);
  }
  // The other one is right on the first twenty besides.
  writer_->session() << "UPDATE item_marks SET marks = 'QQQQQQQQQQQQQQQQQQQQ' || SUBSTR(marks, 21) "
                        "WHERE job = '" +
                            other + "'";
  save_job("bb00000000000000", pb::JOB_STATE_DONE);  // Of which nothing was kept.
  open();
  const Json board = ask("/api/v1/leaderboard?pin=" + std::string(kJob) + ".1").json();
  EXPECT_EQ(board["pinned"]["job"], kJob) << board.dump();
  std::map<std::string, Json> versus;
  for (const Json& row : board["items"]) versus[row["model"]["name"]] = row["versus"];
  EXPECT_EQ(versus.at("org/model-01")["verdict"], "pinned");
  EXPECT_EQ(versus.at("org/model-aa")["verdict"], "higher");
  EXPECT_NEAR(versus.at("org/model-aa")["difference"].get<double>(), 0.1, 1e-12);
  EXPECT_NEAR(versus.at("org/model-aa")["p"].get<double>(), 2.0 / 1024, 1e-12);
  EXPECT_EQ(versus.at("org/model-bb")["verdict"], "incomparable");
  const std::string pin = "?pin=" + std::string(kJob) + ".1";
  const Json file = ask("/api/v1/leaderboard.json" + pin).json();
  EXPECT_EQ(file["pinned"], board["pinned"]);
  EXPECT_EQ(file["items"], board["items"]);
  EXPECT_THAT(ask("/api/v1/leaderboard.csv" + pin).body,
              AllOf(HasSubstr(",against 0123456789abcdef.1 verdict,"),
                    HasSubstr(",higher,0.1,100,0.00195"), HasSubstr(",mcnemar\r\n"),
                    HasSubstr(",pinned,,0,,\r\n"), HasSubstr(",incomparable,,0,,\r\n")));
  EXPECT_EQ(ask("/api/v1/leaderboard?pin=bb00000000000000.1").status, 410);
  EXPECT_EQ(ask("/api/v1/leaderboard?pin=x").status, 400);
}

TEST_P(WebsiteTest, NobodyKeepsItBusyWithAPinnedRun) {
  save_job(kJob, pb::JOB_STATE_DONE);
  for (const uint32_t first : {0u, 40u, 80u}) save_items(kJob, first, first < 80 ? 40 : 20);
  open();
  const std::string pin = "?pin=" + std::string(kJob) + ".1&q=";
  const auto asked_until_refused = [&](const std::string& board) {
    int times = 0, status = 200;
    for (; status == 200; ++times) status = ask(board + pin + std::to_string(times)).status;
    EXPECT_EQ(status, 429);
    return times;
  };
  EXPECT_LT(asked_until_refused("/api/v1/leaderboard"), 100) << "of other questions 120 are taken";
  EXPECT_LT(asked_until_refused("/api/v1/leaderboard.csv"), 20) << "they count together";
  EXPECT_EQ(ask("/api/v1/leaderboard" + pin + "0").status, 200) << "that answer is kept";
  EXPECT_EQ(ask("/api/v1/leaderboard").status, 200);
}

TEST_P(WebsiteTest, NobodyKeepsTheBoardsFilesFromOthers) {
  save_job(kJob, pb::JOB_STATE_DONE);
  open();
  int times = 0, status = 200;
  for (; status == 200; ++times) {
    status = ask(times % 2 == 0 ? "/api/v1/leaderboard.csv" : "/api/v1/leaderboard.json").status;
  }
  EXPECT_EQ(status, 429);
  EXPECT_LT(times, 100) << "of other questions 120 are taken";
}

TEST_P(WebsiteTest, ByAnotherMetricThanTheMainOneNoRowIsTested) {
  const std::string other = "aa00000000000000";
  for (const std::string& job : {std::string(kJob), other}) {
    save_job(job, pb::JOB_STATE_DONE);
    for (const uint32_t first : {0u, 40u, 80u}) save_items(job, first, first < 80 ? 40 : 20);
    change_job(job, [](pb::JobRow& row) {
      pb::Metric& metric = *row.mutable_result()->mutable_tasks(0)->add_metrics();
      metric.set_name("acc_norm_raw");
      metric.set_value(0.3);
    });
  }
  open();
  const Json board =
      ask("/api/v1/leaderboard?task=tinyMMLU&metric=acc_norm_raw&pin=" + std::string(kJob) + ".1")
          .json();
  std::map<std::string, std::string> verdicts;
  for (const Json& row : board["items"]) {
    verdicts[row["model"]["name"]] = row["versus"]["verdict"].get<std::string>();
  }
  EXPECT_EQ(verdicts, (std::map<std::string, std::string>{{"org/model-01", "pinned"},
                                                          {"org/model-aa", "other_metric"}}));
}

TEST_P(WebsiteTest, ARowThatCannotBeReadIsNotSaidToBeIncomparable) {
  const std::string other = "aa00000000000000";
  for (const std::string& job : {std::string(kJob), other}) {
    save_job(job, pb::JOB_STATE_DONE);
    for (const uint32_t first : {0u, 40u, 80u}) save_items(job, first, first < 80 ? 40 : 20);
  }
  open();
  const std::string board = "/api/v1/leaderboard?task=tinyMMLU&pin=" + std::string(kJob) + ".1";
  writer_->session() << "UPDATE jobs SET row = 'zz' WHERE job = '" + other + "'";
  const Json fault = ask(board).json();
  EXPECT_EQ(fault["status"], 500);
  EXPECT_EQ(fault["detail"], "An internal error occurred. The website's log has the details.");
  EXPECT_THAT(logged(), HasSubstr("request " + fault["request"].get<std::string>() + ": "));
  EXPECT_THAT(logged(), HasSubstr("a row of table jobs cannot be read"));
  save_job(other, pb::JOB_STATE_DONE);
  const Said said = ask(board);
  ASSERT_EQ(said.status, 200) << said.body;
  for (const Json& row : said.json()["items"]) {
    EXPECT_NE(row["versus"]["verdict"], "incomparable") << row["model"]["name"];
  }
}

TEST_P(WebsiteTest, ATaskSaysWhichMetricStandsForIt) {
  open();
  std::map<std::string, std::string> main;
  const Json tasks = ask("/api/v1/tasks").json();
  for (const Json& task : tasks["items"]) {
    for (const Json& metric : task["metrics"]) {
      if (metric["main"] == true) main[task["task"]] += metric["metric"];
    }
  }
  EXPECT_EQ(main.size(), eval::tasks().size());
  EXPECT_EQ(main["tinyHellaswag"], "acc_norm_raw");
  EXPECT_EQ(main["tinyMMLU"], "acc");
  EXPECT_EQ(main["wikitext"], "word_perplexity");
  EXPECT_EQ(ask("/api/v1/leaderboard?task=tinyHellaswag").json()["columns"][0]["metric"],
            "acc_norm_raw");
}

TEST_P(WebsiteTest, TellsTheBoardAPageAtATime) {
  save_job("aa00000000000000", pb::JOB_STATE_DONE, 0.3);
  save_job("bb00000000000000", pb::JOB_STATE_DONE, 0.9);
  open();
  const Said said = ask("/api/v1/leaderboard?task=tinyMMLU");
  const Json board = said.json();
  ASSERT_EQ(board["items"].size(), 2);
  EXPECT_EQ(board["items"][0]["model"]["name"], "org/model-bb");
  EXPECT_EQ(board["items"][0]["rank"], (Json{{"best", 1}, {"worst", 1}, {"of", 2}}));
  EXPECT_EQ(ask("/api/v1/leaderboard?task=tinyMMLU", unless_same(said)).status, 304);
  EXPECT_EQ(ask("/api/v1/leaderboard?task=tinyMMLU&q=aa", unless_same(said)).status, 200);
  const Json first = ask("/api/v1/leaderboard?task=tinyMMLU&limit=1").json();
  const std::string next = first["next"];
  const Json second = ask("/api/v1/leaderboard?task=tinyMMLU&limit=1&cursor=" + next).json();
  EXPECT_EQ(second["items"][0]["model"]["name"], "org/model-aa");
  EXPECT_EQ(second["first"], 2);
  EXPECT_THAT(ask("/api/v1/leaderboard.csv?task=tinyMMLU").body,
              HasSubstr("\r\n1,1,org/model-bb,3f9c21ab,float32,,0.9,"));
  EXPECT_THAT(ask("/api/v1/leaderboard.csv?task=tinyMMLU&bom=true").body,
              StartsWith("\xef\xbb\xbfrank_best,"));
  EXPECT_EQ(ask("/api/v1/leaderboard?task=else").status, 404);
  EXPECT_EQ(ask("/api/v1/leaderboard.json?task=tinyMMLU,tinyMMLU").status, 400);
  EXPECT_EQ(ask("/api/v1/models/org/model-aa").json()["scores"][0]["rank"]["best"], 2);
  EXPECT_EQ(ask("/api/v1/models/org/modl").json()["near"].size(), 2);
  EXPECT_EQ(ask("/api/v1/models/ORG/MODEL-BB").json()["near"][0], "org/model-bb");
  EXPECT_EQ(ask("/api/v1/models/-/model-aa").json()["near"][0], "org/model-aa");
  EXPECT_EQ(ask("/api/v1/models/dir/3f9c21ab").json()["runs"], 2);
  const Json models = ask("/api/v1/models?limit=1").json();
  EXPECT_EQ(models["items"][0]["model"]["name"], "org/model-aa");
  EXPECT_EQ(ask("/api/v1/models?limit=1&cursor=" + models["next"].get<std::string>())
                .json()["items"][0]["model"]["name"],
            "org/model-bb");
  EXPECT_EQ(ask("/api/v1/models?q=BB").json()["items"].size(), 1);
  EXPECT_EQ(ask("/api/v1/models?q=x&cursor=" + models["next"].get<std::string>()).status, 400);
}

TEST_P(WebsiteTest, AModelHasSomebodyAboveItAndAHistory) {
  save_job("aa00000000000000", pb::JOB_STATE_DONE, 0.3, "0000000a");
  save_job("aa11111111111111", pb::JOB_STATE_DONE, 0.5, "0000000b");
  save_job("bb00000000000000", pb::JOB_STATE_DONE, 0.9);
  open();
  const auto model = [&](const std::string& name) {
    return ask("/api/v1/models/org/model-" + name).json();
  };
  const Json later = model("aa?commit=0000000b"), best = model("bb");
  EXPECT_EQ(later["scores"][0]["neighbour"]["job"], "bb00000000000000") << later.dump();
  EXPECT_EQ(later["scores"][0]["neighbour"]["model"]["name"], "org/model-bb");
  EXPECT_EQ(best["scores"][0]["neighbour"], nullptr);
  EXPECT_EQ(later["commits"][0]["commit"], "0000000b") << "the newest first";
  ASSERT_EQ(later["histories"].size(), 1);
  EXPECT_EQ(later["histories"][0]["column"]["metric"], "acc");
  const Json& points = later["histories"][0]["points"];
  ASSERT_EQ(points.size(), 2);
  EXPECT_EQ(points[0]["commit"], "0000000a");
  EXPECT_EQ(points[1]["cell"]["value"], 0.5);
  EXPECT_EQ(best["histories"].size(), 0) << "it has one commit";
}

// Nobody reads one's score as the other's.
TEST_P(WebsiteTest, DirectoriesThatAreCalledAlikeAreDifferentModels) {
  const std::string one(64, 'a'), other(64, 'b');
  save_job("aa00000000000000", pb::JOB_STATE_DONE, 0.3, one);
  save_job("bb00000000000000", pb::JOB_STATE_DONE, 0.9, other);
  for (const char* job : {"aa00000000000000", "bb00000000000000"}) {
    change_job(job, [](pb::JobRow& row) {
      row.set_has_published_scores(true);
      row.mutable_model()->set_name("checkpoint-100");
      row.mutable_model()->set_path("/home/" + row.job() + "/checkpoint-100");
    });
  }
  open();
  const Json first = ask("/api/v1/models?limit=1").json();
  EXPECT_EQ(first["items"][0]["model"]["commit"], one);
  const std::string next = first["next"];
  const Json second = ask("/api/v1/models?limit=1&cursor=" + next).json();
  EXPECT_EQ(second["items"][0]["model"]["commit"], other);
  const Json model = ask("/api/v1/models/dir/" + one).json();
  EXPECT_EQ(model["jobs"].size(), 1);
  EXPECT_EQ(model["scores"][0]["cell"]["value"], 0.3);
  EXPECT_EQ(model["histories"].size(), 0) << "no commits of one model: " << model.dump();
  EXPECT_EQ(model["scores"][0]["neighbour"]["model"]["commit"], other);
  EXPECT_EQ(ask("/api/v1/leaderboard?task=tinyMMLU").json()["items"].size(), 2);
  EXPECT_EQ(ask("/api/v1/models/-/checkpoint-100").status, 404) << "which of them?";
}

TEST_P(WebsiteTest, AFolderDoesNotTakeOverTheHubModelOfItsName) {
  save_job("aa00000000000000", pb::JOB_STATE_DONE, 0.3);
  save_job("bb00000000000000", pb::JOB_STATE_DONE, 0.9, std::string(64, 'b'));
  change_job("aa00000000000000", [](pb::JobRow& row) { row.mutable_model()->set_name("gpt2"); });
  change_job("bb00000000000000", [](pb::JobRow& row) {
    row.mutable_model()->set_name("gpt2");
    row.mutable_model()->set_path("/models/gpt2");
    row.set_has_published_scores(true);
  });
  open();
  const Json model = ask("/api/v1/models/-/gpt2").json();
  EXPECT_EQ(model.at("runs"), 1);
  EXPECT_EQ(model.at("scores")[0]["cell"]["value"], 0.3);
  const Json models = ask("/api/v1/models").json()["items"];
  EXPECT_EQ(models.at(0)["model"]["is_directory"], false);
  EXPECT_EQ(models.at(1)["model"]["label"], "./gpt2 (folder bbbbbbbb)");
}

TEST_P(WebsiteTest, ARunThatHasJustBegunHidesNoScoresOfItsModel) {
  save_job("aa00000000000000", pb::JOB_STATE_DONE, 0.3, "0000000a");
  save_job("aa11111111111111", pb::JOB_STATE_RUNNING, 0, "0000000b");
  open();
  const Json model = ask("/api/v1/models/org/model-aa").json();
  EXPECT_EQ(model["model"]["commit"], "0000000a") << model.dump();
  EXPECT_EQ(model["scores"].size(), 1);
  EXPECT_EQ(ask("/api/v1/models/org/model-aa?commit=0000000b").json()["scores"].size(), 0);
}

// Revisions count from the beginning whenever a website starts.
TEST_P(WebsiteTest, AnotherBoardOfTheSameRevisionIsAnotherAnswer) {
  const std::string board = "/api/v1/leaderboard?task=tinyMMLU";
  save_job(kJob, pb::JOB_STATE_DONE, 0.3);
  open();
  const Said before = ask(board);
  website_.reset();
  save_job(kJob, pb::JOB_STATE_DONE, 0.9);
  open();
  const Said after = ask(board, unless_same(before));
  ASSERT_EQ(after.status, 200);
  EXPECT_EQ(after.json()["revision"], before.json()["revision"]);
  EXPECT_EQ(after.json()["items"][0]["cells"][0]["value"], 0.9);
}

TEST_P(WebsiteTest, AModelsRunIsAsFarAsItIsNow) {
  save_job(kJob, pb::JOB_STATE_RUNNING);
  status_.mutable_jobs(0)->set_settled_items(50);  // The row in the database says 7.
  open();
  EXPECT_EQ(ask("/api/v1/models/org/model-01").json()["jobs"][0]["settled"], 50);
}

TEST_P(WebsiteTest, AnAnswerOfTheBoardStandsForNoOther) {
  save_job(kJob, pb::JOB_STATE_DONE);
  open();
  const std::string board = "/api/v1/leaderboard?task=tinyMMLU&metric=acc";
  EXPECT_EQ(ask(board + "%26limit%3D50").json()["items"].size(), 0) << "no metric is called so";
  EXPECT_EQ(ask(board + "&limit=50").json()["items"].size(), 1);
}

TEST_P(WebsiteTest, WhatIsWrongIsADocument) {
  open();
  for (const auto& [target, status] :
       std::initializer_list<std::pair<const char*, int>>{{"/api/v1/nowhere", 404},
                                                          {"/api/v2/pool", 404},
                                                          {"/api", 404},
                                                          {"/api/v1/jobs?limit=0", 400},
                                                          {"/api/v1/jobs?what=1", 400},
                                                          {"/api/v1/jobs?cursor=abc", 400},
                                                          {"/api/v1/jobs?mine=true", 401},
                                                          {"/api/v1/leaderboard?task=a,a", 400},
                                                          {"/api/v1/events", 400},
                                                          {"/api/v1/events?topics=me", 400}}) {
    const Said said = ask(target);
    EXPECT_EQ(said.status, status) << target;
    EXPECT_THAT(said.head, HasSubstr("application/problem+json")) << target;
    EXPECT_EQ(said.json()["status"], status) << target;
  }
  const Said wrong_way = ask("/api/v1/pool", "", "DELETE");
  EXPECT_EQ(wrong_way.status, 405);
  EXPECT_THAT(wrong_way.head, HasSubstr("Allow: GET, HEAD"));
  EXPECT_EQ(ask("/", "", "POST").status, 405);
}

TEST_P(WebsiteTest, OfATaskThatNobodyKnowsHereThereIsNoItemYet) {
  save_job(kJob, pb::JOB_STATE_RUNNING);
  status_.mutable_jobs(0)->mutable_request()->set_tasks(0, "newer");
  open();
  const Json said = ask(std::string(kRun) + "/items/newer/0").json();
  EXPECT_EQ(said["status"], 404);
  EXPECT_EQ(said["detail"], "This run has no items of newer yet.");
}

TEST_P(WebsiteTest, NobodyOnTheWayKeepsAnAnswerUnasked) {
  open();
  for (const char* target : {"/api/v1/jobs", "/api/v1/machines", "/api/v1/models"}) {
    EXPECT_THAT(ask(target).head, HasSubstr("Cache-Control: no-cache")) << target;
  }
}

TEST_P(WebsiteTest, EveryAnswerIsForThisSiteAlone) {
  open();
  for (const char* target : {"/", "/nowhere", "/api/v1/pool", "/api/v1/else"}) {
    EXPECT_THAT(ask(target).head, AllOf(HasSubstr("Content-Security-Policy: default-src 'none'"),
                                        HasSubstr("X-Content-Type-Options: nosniff")))
        << target;
  }
}

TEST_P(WebsiteTest, EventsTellWhatChanges) {
  open();
  const Visitor reader(website_->port());
  reader.say("GET /api/v1/events?topics=pool HTTP/1.1\r\n\r\n");
  EXPECT_THAT(reader.hear("\r\n\r\n"), HasSubstr("text/event-stream"));
  website_->say_bye();
  EXPECT_THAT(reader.hear(), HasSubstr("event: bye"));
}

TEST_P(WebsiteTest, HasTheFilesOfItsFolderWithTheirChecksums) {
  open();
  EXPECT_EQ(ask("/api/v1/downloads").json(), (Json{{"items", Json::array()}}));
  website_.reset();
  std::string folder = std::filesystem::temp_directory_path() / "muster-XXXXXX";
  const Path path = mkdtemp(folder.data());
  std::string bytes;
  while (bytes.size() < 5 * HttpServer::kSmallBytes) bytes += std::to_string(bytes.size());
  ASSERT_TRUE(write_file_atomically(path / "muster.tar.gz", bytes));
  const auto now = std::filesystem::file_time_type::clock::now();
  std::filesystem::last_write_time(path / "muster.tar.gz", now - 2 * Downloads::kLeftAlone);
  auto website = Website::open({.address = {"127.0.0.1", 0},
                                .database = address(),
                                .status = [this] { return tell_status(); },
                                .trusted_proxies = {"::FFFF:127.0.0.1"},
                                .downloads = path,
                                .on_news = [](const std::string&) {}});
  ASSERT_TRUE(website) << website.error().message;
  website_ = std::move(*website);
  const Json file{
      {"name", "muster.tar.gz"}, {"bytes", bytes.size()}, {"sha256", sha256(bytes).hex()}};
  while (ask("/api/v1/downloads").json()["items"] != Json::array({file})) {
    std::this_thread::yield();
  }
  const Said said = ask("/downloads/muster.tar.gz", "X-Forwarded-Proto: https\r\n");
  EXPECT_TRUE(said.body == bytes);
  EXPECT_THAT(said.head, AllOf(HasSubstr("Content-Disposition: attachment;"),
                               HasSubstr("Strict-Transport-Security: ")));
  EXPECT_THAT(ask("/").head, Not(HasSubstr("Strict-Transport-Security: ")));
  EXPECT_EQ(ask("/downloads/..").status, 404);
  EXPECT_EQ(ask("/downloads/none").status, 404);
  std::filesystem::remove_all(path);
}

TEST_P(WebsiteTest, TheStartPageHasTheItemThatSettledLast) {
  save_job(kJob, pb::JOB_STATE_DONE);
  save_items(kJob, 0, 40);
  open();
  const Visitor reader(website_->port());
  reader.say("GET /api/v1/events?topics=pool HTTP/1.1\r\n\r\n");
  EXPECT_THAT(reader.hear("event: settled"), HasSubstr("event: settled"));
  const Json settled = ask("/api/v1/pool").json()["settled"];
  const Json item = ask(std::string(kRun) + "/items/tinyMMLU/39").json();
  for (const char* name : {"job", "run", "model", "task", "number", "items"}) {
    EXPECT_EQ(settled[name], item[name]) << name;
  }
  EXPECT_EQ(settled["votes"], item["vote_count"]);
  EXPECT_EQ(settled["at_ms"], item["settled_at_ms"]);
  EXPECT_EQ(item["choices"][settled["chosen"].get<size_t>()]["chosen"], true);
  EXPECT_EQ(item["choices"][settled["gold"].get<size_t>()]["gold"], true);
  EXPECT_THAT(settled["question"].get<std::string>(), StartsWith("In one metropolitan region, "));
  const std::string option = settled["choices"][1]["text"];
  EXPECT_EQ(item["choices"][1]["stands_for"], option);
  EXPECT_THAT(item["prompt"].get<std::string>(), HasSubstr("\nB. " + option + "\n"));
}

TEST_P(WebsiteTest, WithoutAServerItSaysSo) {
  is_away_ = true;
  save_job(kJob, pb::JOB_STATE_DONE);
  open();
  while (website_->silence().empty()) std::this_thread::yield();
  const Said said = ask("/api/v1/pool");
  EXPECT_EQ(said.status, 503);
  EXPECT_THAT(said.body, HasSubstr("no server answers at 127.0.0.1:30000"));
  EXPECT_EQ(ask("/api/v1/jobs").json()["items"].size(), 1);
}

INSTANTIATE_TEST_SUITE_P(Databases, WebsiteTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
