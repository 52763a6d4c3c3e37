#include "roles/server/calls.h"

#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "roles/server/state/pool_for_test.h"
#include "wire/envelope.h"
#include "wire/pool_role.h"

namespace muster::roles::server {
namespace {

constexpr Instant kStart = PoolForTest::kStart;

// A researcher's client that says what `muster run` does not, at a pool that has a coordinator and
// lets researchers evaluate the models of one organisation.
class CallsTest : public testing::Test {
 protected:
  CallsTest() { pool_.join("c", pb::ROLE_FLAG_COORDINATOR); }
  ~CallsTest() override { calls_.check(); }

  static pb::JobRequest request() {
    pb::JobRequest request;
    request.set_model("EleutherAI/pythia-14m");
    request.add_tasks("tinyMMLU");
    return request;
  }
  static pb::ModelPin pin_of(const std::string& name) {
    pb::ModelPin pin;
    pin.set_name(name);
    pin.set_commit(std::string(40, 'a'));
    pin.set_dtype("float32");
    return pin;
  }
  Effects submit(const pb::JobRequest& request, const std::string& client = "ada's") {
    pb::Envelope call = envelope_to_server();
    *call.mutable_from() = address(pb::ROLE_CLIENT, client);
    *call.mutable_holder() = make_holder(pb::POOL_ROLE_RESEARCHER, "ada");
    *call.mutable_submit()->mutable_request() = request;
    Effects effects;
    calls_.on_call(kStart, call, effects);
    return effects;
  }
  Effects cancel(const std::string& job, uint32_t run,
                 const pb::Holder& holder = make_holder(pb::POOL_ROLE_OPERATOR)) {
    pb::Envelope call = envelope_to_server();
    *call.mutable_from() = address(pb::ROLE_CLIENT, "olga's");
    *call.mutable_holder() = holder;
    call.mutable_cancel_job()->set_job(job);
    call.mutable_cancel_job()->set_run(run);
    Effects effects;
    calls_.on_call(kStart, call, effects);
    return effects;
  }
  // What the coordinator finds when it is asked for a model.
  Effects find(const Effects& asked, const pb::ModelPin& pin) {
    pb::Pinned pinned;
    for (const Send& send : asked.send) {
      if (send.envelope.has_pin_model()) pinned.set_call(send.envelope.pin_model().call());
    }
    EXPECT_NE(pinned.call(), 0u) << "nobody was asked";
    *pinned.mutable_model() = pin;
    Effects effects;
    calls_.on_pinned(kStart, "c", pinned, effects);
    return effects;
  }
  // Why the job is none; empty: nothing was said against it.
  static std::string refusal_in(const Effects& effects) {
    for (const Send& send : effects.send) {
      if (send.envelope.has_submit_reply()) return send.envelope.submit_reply().failure().message();
    }
    return "";
  }

  PoolForTest pool_;
  ServerOptions options_;
  Start start_{kStart, 0, kStart};
  Tokens tokens_{{}, pool_.ids};
  Limits limits_{LimitOptions{.models = {"EleutherAI/*"}}};
  Coordinators coordinators_{kStart, {}, {}, pool_.ids};
  Watchers watchers_;
  Reasons reasons_{pool_.ids};
  Revisions revisions_{pool_.ids};
  Calls calls_{options_,
               start_,
               pool_.situation(),
               {tokens_, limits_, pool_.standings, coordinators_, pool_.jobs, watchers_, reasons_,
                revisions_},
               1};
};

TEST_F(CallsTest, WhichBytesAModelOfTheHubHasIsNotForTheClientToSay) {
  pb::JobRequest sly = request();
  *sly.mutable_directory_pin() = pin_of("any/model");
  EXPECT_EQ(refusal_in(submit(sly)), "a client may pin only a directory; the pool pins Hub models");
}

TEST_F(CallsTest, ARevokedTokenOrARemovedCoordinatorGetsNoPages) {
  pb::TokenRow revoked;
  revoked.set_id("revoked");
  revoked.set_revoked_at_ms(1);
  tokens_.restore(revoked);
  pb::MachineRow removed;
  removed.set_machine("removed");
  removed.set_removed_at_ms(1);
  pool_.standings.restore(removed);
  const auto is_allowed = [&](pb::PoolRole role, const char* token, const char* machine) {
    pb::Envelope call = envelope_to_server();
    *call.mutable_from() = address(pb::ROLE_CLIENT, "call");
    call.mutable_holder()->set_role(role);
    call.mutable_holder()->set_token(token);
    call.mutable_ask_pages()->set_machine(machine);
    Effects effects;
    calls_.on_call(kStart, call, effects);
    return effects.send.at(0).envelope.has_pages_allowed();
  };
  EXPECT_TRUE(is_allowed(pb::POOL_ROLE_RESEARCHER, "good", ""));
  EXPECT_TRUE(is_allowed(pb::POOL_ROLE_COORDINATOR, "good", "c"));
  EXPECT_FALSE(is_allowed(pb::POOL_ROLE_RESEARCHER, "revoked", ""));
  EXPECT_FALSE(is_allowed(pb::POOL_ROLE_COORDINATOR, "good", "removed"));
}

TEST_F(CallsTest, WhatACoordinatorFoundIsWhatWasAskedFor) {
  EXPECT_EQ(refusal_in(find(submit(request()), pin_of("any/model"))),
            "the coordinator returned a model other than EleutherAI/pythia-14m");
  const Effects found = find(submit(request()), pin_of("EleutherAI/pythia-14m"));
  EXPECT_EQ(refusal_in(found), "");
  EXPECT_EQ(found.run.size(), 1u) << "it is looked for in the database";
}

TEST_F(CallsTest, WhatALostCoordinatorWasAskedAnotherLooksUp) {
  (void)submit(request());
  pool_.join("d", pb::ROLE_FLAG_COORDINATOR);
  pool_.nodes.leave("c");
  Effects effects;
  calls_.on_coordinator_lost("c", effects);
  ASSERT_EQ(effects.send.size(), 1u);
  EXPECT_EQ(effects.send[0].envelope.to().machine(), "d");
  EXPECT_TRUE(effects.send[0].envelope.has_pin_model());
}

TEST_F(CallsTest, WhoOrdersAJobThatJustBeginsHearsOfItWhenItsRowIsKnown) {
  const pb::ModelPin pin = pin_of("EleutherAI/pythia-14m");
  const Effects asked = find(submit(request()), pin);
  Effects begun;
  calls_.on_found(kStart, {std::get<FindJobs>(asked.run.at(0)).call, FoundJobs()}, begun);
  ASSERT_EQ(begun.commits.size(), 1u);
  EXPECT_TRUE(begun.send.empty());
  EXPECT_TRUE(find(submit(request(), "bob's"), pin).send.empty());
  EXPECT_EQ(calls_.size(), 1u);

  const auto settled = pool_.jobs.settle(kStart, {begun.commits[0].id, Outcome::kDone, ""});
  Effects known;
  calls_.on_row_known(kStart, settled->row.job(), known);
  ASSERT_EQ(known.send.size(), 1u);
  EXPECT_EQ(known.send[0].envelope.to().machine(), "bob's");
  EXPECT_TRUE(known.send[0].envelope.submit_reply().attached());
  EXPECT_EQ(calls_.size(), 0u);
}

TEST_F(CallsTest, ASubmissionWaitsForARemovalWithAnUnknownOutcome) {
  const pb::ModelPin pin = pin_of("EleutherAI/pythia-14m");
  const std::string id = std::get<FindJobs>(find(submit(request()), pin).run.at(0)).named;
  Effects effects;
  revisions_.write({.change = {.job = id, .removed = {1}}}, effects);
  EXPECT_TRUE(find(submit(request()), pin).run.empty());
  EXPECT_EQ(
      revisions_.settle(kStart, {effects.commits.at(0).id, Outcome::kUnknown, ""}, effects)->job,
      "");
  EXPECT_TRUE(effects.send.empty());
  revisions_.keep(kStart + kRepeatEvery, effects);
  EXPECT_EQ(revisions_.settle(kStart, {effects.commits.at(1).id, Outcome::kDone, ""}, effects)->job,
            id);
  calls_.on_row_known(kStart, id, effects);

  FoundJobs found;
  found.history = {.job = id, .last_run = 1};
  calls_.on_found(kStart, {std::get<FindJobs>(effects.run.at(0)).call, found}, effects);
  EXPECT_EQ(std::get<SaveJob>(effects.commits.at(2).changes.at(0)).row.run(), 2U);
}

TEST_F(CallsTest, WhoMeansARunThatIsOverCancelsNoLaterOne) {
  pool_.commit("j", [](pb::JobRow& row) { row.set_run(2); });
  const Effects refused = cancel("j", 1);
  EXPECT_TRUE(refused.commits.empty());
  ASSERT_EQ(refused.send.size(), 1u);
  EXPECT_EQ(refused.send[0].envelope.cancel_reply().failure().message(),
            "run 2 of that job is running now, not run 1");
  EXPECT_EQ(cancel("j", 2).commits.size(), 1u);
}

TEST_F(CallsTest, WhoMeansNoRunCancelsTheOneThatGoesOn) {
  pool_.commit("j", [](pb::JobRow& row) { row.set_run(2); });
  EXPECT_EQ(cancel("j", 0).commits.size(), 1u);
}

// The server may be lost when it has written that the job is cancelled, and has not said so yet.
TEST_F(CallsTest, WhoCancelsWhatIsCancelledIsAnsweredAsTheFirstTime) {
  const auto ada = make_holder(pb::POOL_ROLE_RESEARCHER, "ada");
  const auto bob = make_holder(pb::POOL_ROLE_RESEARCHER, "bob");
  const auto olga = make_holder(pb::POOL_ROLE_OPERATOR);
  const std::string over = "that job has already ended";
  const struct {
    const char* what;
    pb::JobState state;
    uint32_t run;
    pb::Holder holder;
    std::string refusal;
  } cases[] = {
      {"hers", pb::JOB_STATE_CANCELLED, 0, ada, ""},
      {"the run that she means", pb::JOB_STATE_CANCELLED, 2, ada, ""},
      {"an earlier run", pb::JOB_STATE_CANCELLED, 1, ada, over},
      {"an operator's wish", pb::JOB_STATE_CANCELLED, 0, olga, ""},
      {"another's", pb::JOB_STATE_CANCELLED, 0, bob, over},
      {"done", pb::JOB_STATE_DONE, 0, ada, over},
  };
  for (const auto& one : cases) {
    const Effects asked = cancel("j", one.run, one.holder);
    ASSERT_EQ(asked.run.size(), 1u) << one.what;
    FoundJobs found;
    pb::JobRow& row = found.rows.emplace_back();
    row.set_job("j");
    row.set_run(2);
    row.set_researcher("ada");
    row.set_state(one.state);
    Effects effects;
    calls_.on_found(kStart, {std::get<FindJobs>(asked.run[0]).call, found}, effects);
    ASSERT_EQ(effects.send.size(), 1u) << one.what;
    const pb::CancelReply& reply = effects.send[0].envelope.cancel_reply();
    EXPECT_EQ(reply.failure().message(), one.refusal) << one.what;
    EXPECT_EQ(reply.state() == pb::JOB_STATE_CANCELLED, one.refusal.empty()) << one.what;
  }
}

}  // namespace
}  // namespace muster::roles::server
