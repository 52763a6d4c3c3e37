// What somebody who has signed in does in the pool, and which mails he gets.
#include <gmock/gmock.h>

#include <cctype>
#include <thread>

#include "io/database/accounts/mail_rows.h"
#include "mail/unsubscribe_token.h"
#include "results/results_file.h"
#include "web/accounts_stage_for_test.h"
#include "web/pages/pages.h"
#include "wire/model/capabilities.h"

namespace muster::web {
namespace {

using testing::HasSubstr;

class AccountActsTest : public AccountsStage {
 protected:
  // An estimate names the machines only once the website has read the pool.
  void SetUp() override {
    AccountsStage::SetUp();
    while (ask("GET", "/pool", "").status == 503) std::this_thread::yield();
  }
};

TEST_P(AccountActsTest, ARunIsOrderedInTheNameOfWhoeverAsks) {
  add("Ada");
  add("Len", io::PersonRole::kLender);
  const Browser ada = sign_in("Ada");
  const Json asked{
      {"model", "org/model"}, {"tasks", {"tinyMMLU"}}, {"limit", 25}, {"redundancy", "auto"}};
  const Said first = ask(ada, "POST", "/jobs", asked);
  EXPECT_EQ(first.status, 201) << first.body;
  EXPECT_THAT(first.head, HasSubstr("Location: /api/v1/jobs/0123456789abcdef/runs/1"));
  EXPECT_EQ(ask(ada, "POST", "/jobs", asked).status, 200) << "it was there";
  ASSERT_EQ(submitted_.size(), 2u);
  EXPECT_EQ(submitted_[0].acting_for(), "Ada");
  // Keys of which only the end differs are two.
  const std::string key(63, 'k');
  for (const char* end : {"1", "2"}) {
    (void)ask("POST", "/jobs", ada.fields() + "Idempotency-Key: " + key + end + "\r\n",
              asked.dump());
  }
  ASSERT_EQ(submitted_.size(), 4u);
  EXPECT_NE(submitted_[2].idempotency_key(), submitted_[3].idempotency_key());
  EXPECT_LE(submitted_[2].idempotency_key().size(), 64u);
  EXPECT_EQ(submitted_[0].request().limit(), 25);
  EXPECT_TRUE(submitted_[0].request().adaptive());
  EXPECT_EQ(ask(sign_in("Len"), "POST", "/jobs", asked).status, 403);
  EXPECT_EQ(ask(Browser(), "POST", "/jobs", asked).status, 401);
  const auto refused = [&](const char* field, const Json& value) {
    Json wrong = asked;
    wrong[field] = value;
    return ask(ada, "POST", "/jobs", wrong).status;
  };
  EXPECT_EQ(refused("model", "/etc"), 422);
  EXPECT_EQ(refused("model", ""), 400);
  EXPECT_EQ(refused("tasks", Json::array()), 400);
  EXPECT_EQ(refused("tasks", {"a", "a"}), 400);
  EXPECT_EQ(refused("limit", 0), 400);
  EXPECT_EQ(refused("limit", "all"), 400);
  EXPECT_EQ(refused("redundancy", 9), 400);
  EXPECT_EQ(refused("redundancy", "many"), 400);
  EXPECT_EQ(refused("shots", 1), 400);
  EXPECT_EQ(submitted_.size(), 4u);
}

TEST_P(AccountActsTest, AnEstimateOrdersNothing) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const Json known =
      ask(ada, "POST", "/estimates", {{"model", "org/model"}, {"tasks", {"tinyMMLU"}}}).json();
  EXPECT_EQ(known["items"], 100) << known.dump();
  EXPECT_EQ(known["requests"], 400);
  EXPECT_EQ(known["machines"], 2);
  EXPECT_EQ(known["command"], "muster run --llm_name org/model --tasks tinyMMLU");
  const Json unknown =
      ask(ada, "POST", "/estimates", {{"model", ""}, {"tasks", {"nothing"}}}).json();
  EXPECT_EQ(unknown["problems"][0]["pointer"], "/tasks/0") << unknown.dump();
  EXPECT_EQ(unknown["items"], nullptr);
  EXPECT_EQ(unknown["command"], "muster run --llm_name ORG/NAME --tasks nothing");
  const Json wrong =
      ask(ada, "POST", "/estimates",
          {{"model", "https://huggingface.co/org/model"}, {"tasks", {"mmlu"}}, {"num_fewshot", 6}})
          .json()["problems"];
  ASSERT_EQ(wrong.size(), 2u) << "a submit would refuse both";
  EXPECT_EQ(wrong[0]["pointer"], "/model");
  EXPECT_EQ(wrong[1]["pointer"], "/num_fewshot");
  const Json own_shots = Json::parse(
      R"({"model": "org/model", "tasks": ["mmlu"], "num_fewshot": 6, "task_fewshot": {"mmlu": 5}})");
  const Json named = ask(ada, "POST", "/estimates", own_shots).json();
  EXPECT_EQ(named["problems"], Json::array());
  EXPECT_NE(named["command"].dump().find("mmlu=5,6"), std::string::npos);
  pb::JobRow row;
  row.set_job("0123456789abcdef");
  row.set_run(1);
  row.mutable_request()->set_model("org/other");
  row.mutable_request()->add_tasks("tinyMMLU");
  row.mutable_request()->set_redundancy(2);
  row.mutable_model()->set_name("org/other");
  io::write_row(writer_->session(), row);
  const auto estimate = [&](const char* model) {
    return ask(ada, "POST", "/estimates", {{"model", model}, {"tasks", {"tinyMMLU"}}}).json();
  };
  EXPECT_EQ(estimate("org/other")["same"]["job"], "0123456789abcdef");
  EXPECT_EQ(estimate("org/other")["seconds"], nullptr) << "no run of it was done here";
  row.set_settled_items(50);
  row.mutable_result()->set_seconds(25);
  io::write_row(writer_->session(), row);
  const Json seconds = estimate("org/other")["seconds"];
  EXPECT_EQ(seconds["low"], 50) << "of twice as many items, though the pool settles nothing now";
  EXPECT_EQ(seconds["high"], 50) << "there is no job to share the machines with";
  for (const char* model : {"", "org/model", "org/other@v2"}) {
    EXPECT_EQ(estimate(model)["model"], nullptr) << "another's is not said to be " << model;
    EXPECT_EQ(estimate(model)["same"], nullptr) << model;
  }
  row.mutable_request()->set_redundancy(1);
  for (int i = 0; i < 2; ++i) row.add_assignments()->set_epoch(static_cast<uint64_t>(i) + 1);
  io::write_row(writer_->session(), row);
  EXPECT_EQ(estimate("org/other")["same"], nullptr) << "two votes are wanted unless it is said";
  EXPECT_EQ(estimate("org/other")["seconds"], nullptr) << "who took it over had less to do";
  EXPECT_TRUE(submitted_.empty());
}

class SmallMachinesTest : public AccountsStage {
 protected:
  void SetUp() override {
    for (pb::Machine& machine : *pool_.mutable_machines()) {
      if (machine.has_abilities()) continue;
      machine.mutable_abilities()->set_memory_bytes(3'000'000'000);
      wire::add_engine(kNativeEngine, *machine.mutable_abilities());
    }
    AccountsStage::SetUp();
    while (ask("GET", "/pool", "").status != 200) std::this_thread::yield();
  }
};

TEST_P(SmallMachinesTest, AnEstimateSaysWhatTheServerWouldWaitFor) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  pb::JobRow row;
  row.set_job("0123456789abcdef");
  row.set_run(1);
  row.mutable_request()->set_model("org/model");
  row.mutable_model()->set_name("org/model");
  const auto fits = [&](uint64_t parameters) {
    row.mutable_model()->set_bytes(4 * parameters);
    row.mutable_model()->set_parameters(parameters);
    io::write_row(writer_->session(), row);
    return ask(ada, "POST", "/estimates", {{"model", "org/model"}, {"tasks", {"tinyMMLU"}}})
        .json()["fits"];
  };
  EXPECT_EQ(fits(1'000'000'000), false);
  EXPECT_EQ(fits(500'000'000), true);
}

class TransformersMachinesTest : public SmallMachinesTest {
 protected:
  void SetUp() override {
    for (pb::Machine& machine : *pool_.mutable_machines()) {
      machine.mutable_abilities()->set_memory_bytes(20'000'000'000);
      wire::add_engine(kFallbackEngine, *machine.mutable_abilities());
    }
    SmallMachinesTest::SetUp();
  }

  // Stores a run of a bfloat16 model that the tests can estimate.
  pb::JobRow store_run(uint64_t parameters) {
    pb::JobRow row;
    row.set_job("0123456789abcdef");
    row.set_run(1);
    row.mutable_request()->set_model("org/large");
    row.mutable_request()->add_tasks("tinyMMLU");
    row.mutable_model()->set_name("org/large");
    row.mutable_model()->set_dtype("bfloat16");
    row.mutable_model()->set_parameters(parameters);
    io::write_row(writer_->session(), row);
    return row;
  }

  Json estimate(const Browser& user) {
    return ask(user, "POST", "/estimates", {{"model", "org/large"}, {"tasks", {"tinyMMLU"}}})
        .json();
  }
};

TEST_P(TransformersMachinesTest, EstimateUsesTheMachinesAbilities) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  store_run(7'000'000'000);
  EXPECT_EQ(estimate(ada)["fits"], true);
  store_run(13'000'000'000);
  EXPECT_EQ(estimate(ada)["fits"], false);
}

TEST_P(TransformersMachinesTest, RunWithAdapterIsAnotherJobAndHidesItsPath) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  pb::JobRow row = store_run(7'000'000'000);
  EXPECT_NE(estimate(ada)["same"], nullptr);

  pb::ModelPart& adapter = *row.mutable_model()->mutable_options()->mutable_adapter();
  adapter.set_name("lora");
  adapter.set_path("/home/bob/lora");
  row.set_has_published_scores(true);
  io::write_row(writer_->session(), row);
  EXPECT_EQ(estimate(ada)["same"], nullptr);
  const std::string job = ask("GET", "/jobs/" + row.job(), "").body;
  EXPECT_THAT(job, HasSubstr("peft=lora"));
  EXPECT_THAT(job, testing::Not(HasSubstr("/home/bob")));
}

TEST_P(AccountActsTest, OnlyItsOwnerAndOperatorsTouchAMachine) {
  add("Ada");
  add("Olga", io::PersonRole::kOperator);
  const Browser ada = sign_in("Ada"), olga = sign_in("Olga");
  const auto path = [](const char* machine, const char* act) {
    return std::string("/machines/") + machine + act;
  };
  const auto called = [&](size_t length) {
    return ask(ada, "PATCH", path(kAdas, ""), {{"label", std::string(length, 'x')}}).status;
  };
  EXPECT_EQ(called(96), 200);
  EXPECT_EQ(called(97), 400);
  EXPECT_EQ(ask(ada, "PATCH", path(kAdas, ""), {{"label", "desk"}}).json()["label"], "desk");
  EXPECT_EQ(ask(ada, "PATCH", path(kBobs, ""), {{"label", "desk"}}).status, 403);
  EXPECT_EQ(ask(ada, "POST", path(kAdas, "/drain")).json()["leaving"], true);
  EXPECT_EQ(ask(ada, "POST", path(kBobs, "/remove")).status, 403);
  EXPECT_EQ(ask(ada, "POST", path(kAdas, "/quarantine")).status, 403);
  EXPECT_EQ(ask(ada, "POST", path("00000000000000c3", "/drain")).status, 404);
  EXPECT_EQ(removed_.size(), 1u);
  EXPECT_EQ(ask(olga, "POST", path(kBobs, "/quarantine")).status, 200);
  EXPECT_EQ(ask(olga, "POST", path(kBobs, "/pardon")).status, 200);
  EXPECT_EQ(removed_.size(), 2u);
  EXPECT_EQ(ask(ada, "GET", "/me/machines").json()["items"].size(), 1u);
  // One that answered something, and is off since before this website began.
  pb::MachineRow row;
  row.set_machine("00000000000000d4");
  row.set_owner("Ada");
  io::write_row(writer_->session(), row);
  io::write_owner(writer_->session(), row);
  const Json own = ask(ada, "GET", "/me/machines").json()["items"];
  ASSERT_EQ(own.size(), 2u);
  EXPECT_EQ(own[1]["state"], "away");
  EXPECT_EQ(ask(Browser(), "GET", path("00000000000000d4", "")).json()["state"], "away");
  EXPECT_EQ(ask(ada, "GET", path(kAdas, "")).json()["label"], "desk");
  const Json seen = ask(Browser(), "GET", path(kAdas, "")).json();
  EXPECT_FALSE(seen.contains("label") || seen.contains("owner")) << seen.dump();
  EXPECT_EQ(ask(olga, "GET", path(kAdas, "")).json()["owner"]["name"], "Ada");
}

// "drain" of "remove": the machine would be gone at once.
TEST_P(AccountActsTest, WhatIsDescribedWithoutFieldsRefusesThem) {
  add("Olga", io::PersonRole::kOperator);
  const Browser olga = sign_in("Olga");
  while (ask(olga, "GET", "/pool").status == 503) std::this_thread::yield();
  const auto description = parse_json(api_description(), 4 << 20);
  ASSERT_TRUE(description) << description.error().message;
  int acts = 0;
  for (const auto& [path, operations] : (*description)["paths"].items()) {
    std::string address = path;
    for (size_t at = 0; (at = address.find('{')) != std::string::npos;) {
      address.replace(at, address.find('}') + 1 - at, kAdas);
    }
    for (const auto& [method, operation] : operations.items()) {
      if (method == "get" || method == "parameters" || operation.contains("requestBody")) continue;
      std::string upper = method;
      for (char& letter : upper) letter = static_cast<char>(std::toupper(letter));
      EXPECT_EQ(ask(olga, upper, address, {{"drain", true}}).status, 400) << address;
      EXPECT_EQ(ask(olga, upper, address + "?drain=true").status, 400) << address;
      ++acts;
    }
  }
  EXPECT_GT(acts, 9);
  EXPECT_TRUE(removed_.empty());
  const std::string remove = std::string("/machines/") + kAdas + "/remove";
  EXPECT_EQ(ask(olga, "POST", remove, Json::object()).status, 200);
  EXPECT_EQ(removed_.size(), 1u);
}

TEST_P(AccountActsTest, WhoeverIsSignedInIsToldWhoseARunIs) {
  for (const char* name : {"Ada", "Bob"}) add(name);
  add("Olga", io::PersonRole::kOperator);
  pb::PoolRow pool;
  pool.set_pool("9be1");
  io::write_row(writer_->session(), pool);
  pb::JobRow run;
  run.set_job("0123456789abcdef");
  run.set_run(1);
  run.set_state(pb::JOB_STATE_DONE);
  run.set_researcher("Ada");
  io::write_row(writer_->session(), run);
  const auto told = [&](const Browser& browser) {
    Json page = ask(browser, "GET", "/jobs").json(),
         job = ask(browser, "GET", "/jobs/0123456789abcdef").json();
    const Json& row = page["items"][0];
    EXPECT_EQ(row["by"], job["by"]);
    EXPECT_EQ(row["mine"], job["mine"]);
    return Json::array({row["mine"], row["by"]});
  };
  const Json ada{{"name", "Ada"}};
  EXPECT_EQ(told(sign_in("Ada")), Json::array({true, ada}));
  EXPECT_EQ(told(sign_in("Olga")), Json::array({false, ada}));
  const Browser bob = sign_in("Bob");
  EXPECT_EQ(told(bob), Json::array({false, ada}));
  EXPECT_EQ(told(Browser()), Json::array({false, nullptr}));
  const Browser olga = sign_in("Olga");
  EXPECT_EQ(ask(olga, "GET", "/jobs?owner=Ada").json()["items"].size(), 1u);
  EXPECT_EQ(ask(olga, "GET", "/jobs?owner=Bob").json()["items"].size(), 0u);
  EXPECT_EQ(ask(bob, "GET", "/jobs?owner=Ada").status, 403);
  run.set_researcher("Gone");
  io::write_row(writer_->session(), run);
  EXPECT_EQ(told(bob), Json::array({false, nullptr})) << "nobody has this name any more";
}

TEST_P(AccountActsTest, WhereAModelLiesStrangersAreNotTold) {
  pb::PoolRow pool;
  pool.set_pool("9be1");
  io::write_row(writer_->session(), pool);
  for (const char* name : {"Ada", "Bob"}) add(name);
  add("Olga", io::PersonRole::kOperator);
  pb::JobRow run;
  run.set_job("0123456789abcdef");
  run.set_run(1);
  run.set_state(pb::JOB_STATE_DONE);
  run.set_researcher("Ada");
  run.mutable_request()->set_model("/home/ada/tiny");
  run.mutable_request()->add_tasks("tinyMMLU");
  run.mutable_model()->set_name("tiny");
  run.mutable_model()->set_path("/home/ada/tiny");
  run.mutable_model()->set_commit(std::string(64, 'a'));
  run.mutable_model()->set_dtype("float32");
  run.set_has_published_scores(true);
  io::write_row(writer_->session(), run);
  const std::string path = "/jobs/0123456789abcdef/runs/1";
  const std::string command = "muster run --llm_name ";
  for (const Browser& browser : {sign_in("Ada"), sign_in("Olga")}) {
    EXPECT_EQ(ask(browser, "GET", path).json()["command"],
              command + "/home/ada/tiny --tasks tinyMMLU");
    EXPECT_EQ(ask(browser, "GET", path + "/files/results.json").body,
              results::results_json(run).dump(2) + "\n");
  }
  for (const Browser& browser : {sign_in("Bob"), Browser()}) {
    const Json job = ask(browser, "GET", path).json(),
               file = ask(browser, "GET", path + "/files/results.json").json();
    EXPECT_EQ(job["command"], command + "./tiny --tasks tinyMMLU");
    EXPECT_EQ(job["model"]["is_directory"], true);
    EXPECT_EQ(file["config"]["model_args"], "pretrained=./tiny,dtype=float32");
    EXPECT_THAT(job.dump() + file.dump(), Not(HasSubstr("/home/")));
  }
}

// Ada's machines and run came by tokens of the command line, which spelled her otherwise. One of
// the machines is off.
class SpelledOtherwiseTest : public AccountsStage {
 protected:
  void SetUp() override {
    pool_.mutable_machines(0)->set_owner("ada");
    pool_.mutable_machines(1)->set_owner("ADA");
    pool_.mutable_machines(1)->set_state("away");
    pb::JobRow& run = *pool_.add_jobs();
    run.set_job("0123456789abcdef");
    run.set_run(1);
    run.set_state(pb::JOB_STATE_RUNNING);
    run.set_researcher("ada");
    AccountsStage::SetUp();
    pb::PoolRow pool;
    pool.set_pool("9be1");
    io::write_row(writer_->session(), pool);
    io::write_row(writer_->session(), run);
    while (ask("GET", "/pool", "").status != 200) std::this_thread::yield();
  }
};

TEST_P(SpelledOtherwiseTest, WhatIsHersIsHers) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  EXPECT_EQ(ask(ada, "GET", "/me/machines").json()["items"].size(), 2u);
  EXPECT_EQ(ask(ada, "GET", "/jobs?mine=true").json()["items"].size(), 1u);
  EXPECT_EQ(ask(ada, "POST", "/machines/" + std::string(kAdas) + "/drain").status, 200);
  EXPECT_EQ(ask(ada, "GET", "/jobs/0123456789abcdef").json()["can_cancel"], true);
  EXPECT_EQ(ask(ada, "POST", "/jobs/0123456789abcdef/cancel").status, 200);
  ASSERT_EQ(cancelled_.size(), 1u);
  EXPECT_EQ(cancelled_[0].acting_for(), "Ada");
}

// A page may be of a run that is over, while the next one goes on.
TEST_P(SpelledOtherwiseTest, TheRunThatAPageShowsIsCancelledAndNoOther) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const std::string first = "/jobs/0123456789abcdef/runs/1/cancel";
  EXPECT_EQ(ask(ada, "POST", first).status, 200);
  ASSERT_EQ(cancelled_.size(), 1u);
  EXPECT_EQ(cancelled_[0].run(), 1u);
  pb::JobRow run = pool_.jobs(0);
  run.set_state(pb::JOB_STATE_CANCELLED);
  io::write_row(writer_->session(), run);
  run.set_state(pb::JOB_STATE_RUNNING);
  run.set_run(2);
  io::write_row(writer_->session(), run);
  EXPECT_EQ(ask(ada, "POST", first).status, 409);
  EXPECT_EQ(cancelled_.size(), 1u);
}

// It was over before the database said so.
TEST_P(SpelledOtherwiseTest, ARunThatHasJustEndedIsNotCancelled) {
  add("Ada");
  server_says_ = "that job has already ended";
  server_code_ = Code::kFailed;
  const Said said = ask(sign_in("Ada"), "POST", "/jobs/0123456789abcdef/cancel");
  EXPECT_EQ(said.status, 409);
  EXPECT_EQ(said.json()["detail"], server_says_);
}

TEST_P(SpelledOtherwiseTest, OfHersThoseThatAreHereAreCounted) {
  add("Ada");
  add("Olga", io::PersonRole::kOperator);
  const Json users = ask(sign_in("Olga"), "GET", "/operator/users").json()["items"];
  EXPECT_EQ(users[0]["machines"], 1) << users.dump();
  EXPECT_EQ(users[1]["machines"], 0);
}

TEST_P(SpelledOtherwiseTest, ATokenOfTheWebsitesSpellsHerAsHerAccountDoes) {
  add("Ada");
  add("Olga", io::PersonRole::kOperator);
  const Said made = ask(sign_in("Olga"), "POST", "/operator/tokens",
                        {{"role", "worker"}, {"owner", "ada"}, {"uses", 1}, {"hours", 24}});
  EXPECT_EQ(made.json()["owner"]["name"], "Ada") << made.body;
}

TEST_P(AccountActsTest, ALinkInAMailStopsItsKind) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const std::string user = ask(ada, "GET", "/me").json()["id"],
                    token = mail::to_token({user, "job_done"}, io::mail_key(writer_->session()));
  const auto how = [&](size_t index) {
    return ask(ada, "GET", "/me/notifications").json()["items"][index]["how"];
  };
  EXPECT_EQ(how(0), "at-once");
  EXPECT_EQ(ask(Browser(), "POST", "/unsubscribe", {{"token", token + "0"}}).status, 404);
  EXPECT_EQ(ask(Browser(), "POST", "/unsubscribe", {{"token", token}}).json()["how"], "off");
  EXPECT_EQ(how(0), "off");

  // As a mail program asks, for its reader.
  const std::string other = mail::to_token({user, "job_failed"}, io::mail_key(writer_->session()));
  const Visitor visitor(website_->port());
  visitor.say("POST /unsubscribe?token=" + other +
              " HTTP/1.1\r\nHost: pool.example\r\nConnection: close\r\nContent-Type: "
              "application/x-www-form-urlencoded\r\nContent-Length: "
              "26\r\n\r\nList-Unsubscribe=One-Click");
  EXPECT_THAT(visitor.hear(), HasSubstr("200 OK"));
  EXPECT_EQ(how(1), "off");
}

TEST_P(AccountActsTest, OperatorsLookAfterMails) {
  add("Ada");
  add("Olga", io::PersonRole::kOperator);
  const Browser olga = sign_in("Olga");
  io::write_row(writer_->session(), {"reset.1", "reset", "address:eve@example.org",
                                     R"({"name":"Eve","link":"/reset?token=secret"})", "", 1, 1});
  writer_->session() << "UPDATE outbox SET state = 'dead', error = '550 no' WHERE message_id = "
                        "'reset.1'";
  EXPECT_EQ(ask(sign_in("Ada"), "GET", "/operator/mail").status, 403);
  const Json page = ask(olga, "GET", "/operator/mail?state=dead").json();
  ASSERT_TRUE(page.contains("items")) << page.dump();
  ASSERT_EQ(page["items"].size(), 1u) << page.dump();
  EXPECT_EQ(page["items"][0]["to"], "eve@example.org");
  EXPECT_EQ(page["counts"]["dead"], 1);
  const Json mail = ask(olga, "GET", "/operator/mail/reset.1").json();
  ASSERT_TRUE(mail.contains("text")) << mail.dump();
  EXPECT_THAT(mail["text"].get<std::string>(),
              HasSubstr("reset was requested for the account Eve"));
  EXPECT_THAT(mail.dump(), Not(HasSubstr("secret"))) << "it would let him in as her";
  const auto needs = [&] { return ask(olga, "GET", "/operator/health").json()["needs"].dump(); };
  EXPECT_THAT(needs(), Not(HasSubstr("undeliverable"))) << "it was given up long ago";
  writer_->session() << "UPDATE outbox SET next_ms = 4000000000000 WHERE message_id = 'reset.1'";
  EXPECT_THAT(needs(), HasSubstr("1 email could not be delivered in the last 7 days"));
  EXPECT_EQ(ask(olga, "POST", "/operator/mail/reset.1/retry").json()["state"], "due");
  EXPECT_EQ(ask(olga, "GET", "/operator/mail/reset.2").status, 404);
}

// Without a mailer nobody who registers can confirm his address.
TEST_P(AccountActsTest, OperatorsHearThatNoMailGoesOut) {
  add("Olga", io::PersonRole::kOperator);
  const Browser olga = sign_in("Olga");
  const auto needs = [&] { return ask(olga, "GET", "/operator/health").json()["needs"].dump(); };
  constexpr int64_t kLater = 4'000'000'000'000;
  io::write_row(writer_->session(),
                {"verify.1", "verify", "address:eve@example.org", "{}", "", kLater, kLater});
  io::write_row(writer_->session(),
                {"job_done.1", "job_done", "address:eve@example.org", "{}", "today", 1, kLater});
  EXPECT_THAT(needs(), Not(HasSubstr("mail-late")));
  io::write_row(writer_->session(),
                {"verify.2", "verify", "address:eve@example.org", "{}", "", 1, 1});
  EXPECT_THAT(needs(), HasSubstr("1 email over 1 hour late"));
  // Her mail server has no room: that is no fault of ours.
  writer_->session() << "UPDATE outbox SET attempts = 1 WHERE message_id = 'verify.2'";
  EXPECT_THAT(needs(), Not(HasSubstr("mail-late")));
}

// What was for somebody by name is one mail and not two, and not late before its hour.
TEST_P(AccountActsTest, OperatorsSeeLettersAlone) {
  using Settled = roles::SettleMails;
  add("Olga", io::PersonRole::kOperator);
  const Browser olga = sign_in("Olga");
  io::write_row(writer_->session(), {"job_done.a.1", "job_done", "person:Ada", "{}", "", 1, 1});
  Settled settled;
  settled.mails.push_back({"job_done.a.1", Settled::State::kSent, 0, 1, ""});
  settled.posts.push_back({"job_done.a.1.u1", "job_done", "address:ada@example.org", "{}", "today",
                           1, 4'000'000'000'000});
  io::settle_mails(writer_->session(), settled);
  const Json page = ask(olga, "GET", "/operator/mail").json();
  ASSERT_EQ(page["items"].size(), 1u) << page.dump();
  EXPECT_EQ(page["items"][0]["to"], "ada@example.org");
  EXPECT_EQ(page["counts"]["sent"], 0);
  EXPECT_EQ(ask(olga, "GET", "/operator/health").json()["oldest_due_ms"], nullptr);
}

TEST_P(AccountActsTest, MailsComeAsHeChose) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  const Json mails = ask(ada, "GET", "/me/notifications").json();
  EXPECT_EQ(mails["items"].size(), 7u) << "an operator's kinds are not his";
  const auto put = [&](const Json& items) {
    return ask(ada, "PUT", "/me/notifications", {{"items", items}});
  };
  EXPECT_EQ(put({{{"kind", "job_done"}, {"how", "off"}}}).json()["items"][0]["how"], "off");
  EXPECT_EQ(put({{{"kind", "operator_attention"}, {"how", "off"}}}).status, 400);
  EXPECT_EQ(put({{{"kind", "job_done"}, {"how", "hourly"}}}).status, 400);
  EXPECT_EQ(
      put({{{"kind", "job_done"}, {"how", "off"}}, {{"kind", "job_done"}, {"how", "off"}}}).status,
      400);
  EXPECT_EQ(put(7).status, 400);
}

INSTANTIATE_TEST_SUITE_P(Databases, AccountActsTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);
INSTANTIATE_TEST_SUITE_P(Databases, SmallMachinesTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);
INSTANTIATE_TEST_SUITE_P(Databases, TransformersMachinesTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);
INSTANTIATE_TEST_SUITE_P(Databases, SpelledOtherwiseTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
