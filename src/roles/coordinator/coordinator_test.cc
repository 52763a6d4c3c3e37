// What a coordinator takes for its own when messages overtake one another.
#include "roles/coordinator/coordinator.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "eval/task_data.h"
#include "roles/grants.h"
#include "wire/failure.h"
#include "wire/records/no_keys.h"
#include "wire/records/record.h"
#include "wire/records/record_batch.h"
#include "wire/records/run_key.h"

namespace muster::roles::coordinator {
namespace {

class CoordinatorTest : public ::testing::Test {
 protected:
  void pool_state(uint64_t revision, uint64_t live_epoch) {
    pb::Envelope envelope;
    envelope.mutable_pool_state()->set_revision(revision);
    if (live_epoch > 0) {
      auto* live = envelope.mutable_pool_state()->add_live();
      live->set_job("job");
      live->set_run(1);
      live->set_epoch(live_epoch);
    }
    (void)coordinator.step(Instant(), Received{envelope});
  }
  Effects assign(uint64_t revision, uint64_t epoch) {
    pb::Envelope envelope;
    envelope.mutable_assign()->set_revision(revision);
    envelope.mutable_assign()->mutable_row()->set_job("job");
    envelope.mutable_assign()->mutable_row()->set_run(1);
    envelope.mutable_assign()->mutable_row()->set_epoch(epoch);
    return coordinator.step(Instant(), Received{envelope});
  }
  // The epoch from which the server is told to go on; 0: it is told nothing.
  static uint64_t overtaken(const Effects& effects) {
    for (const auto& send : effects.send) {
      if (send.envelope.has_overtaken()) return send.envelope.overtaken().epoch();
    }
    return 0;
  }
  // The number by which a look-up is asked for.
  uint64_t pin(uint64_t call, const std::string& model) {
    pb::Envelope envelope;
    envelope.mutable_pin_model()->set_call(call);
    envelope.mutable_pin_model()->mutable_request()->set_model(model);
    const Effects effects = coordinator.step(Instant(), Received{envelope});
    return std::get<PinModel>(effects.run.at(0)).call;
  }
  // What the server is told when it is done: the call and the model; nothing: (0, "").
  std::pair<uint64_t, std::string> pinned(uint64_t number, const std::string& model) {
    pb::ModelPin pin;
    pin.set_name(model);
    for (const auto& send : coordinator.step(Instant(), ModelPinned{number, pin}).send) {
      const pb::Pinned& said = send.envelope.pinned();
      if (send.envelope.has_pinned()) return {said.call(), said.model().name()};
    }
    return {};
  }
  [[nodiscard]] bool has_job() const { return coordinator.pending() > 0; }

  NoKeys keys;
  Coordinator coordinator{keys, Rng(1)};
};

TEST_F(CoordinatorTest, TakesAJobBeforeItHearsThatItIsLive) {
  pool_state(5, 0);
  assign(6, 1);
  EXPECT_TRUE(has_job());
  pool_state(5, 0);  // Repeated; older than the assignment.
  EXPECT_TRUE(has_job());
  pool_state(7, 1);
  EXPECT_TRUE(has_job());
}

TEST_F(CoordinatorTest, LeavesAJobThatIsOver) {
  assign(6, 1);
  pool_state(7, 0);
  EXPECT_FALSE(has_job());
}

TEST_F(CoordinatorTest, LeavesAJobThatIsAnothers) {
  assign(6, 1);
  pool_state(7, 2);
  EXPECT_FALSE(has_job());
}

TEST_F(CoordinatorTest, AnAssignmentThatComesAfterTheEndOfItsJobIsNoNews) {
  pool_state(7, 0);
  assign(6, 1);
  EXPECT_FALSE(has_job());
}

TEST_F(CoordinatorTest, SaysWhenTheServersDatabaseIsOlderThanWhatWasDone) {
  pool_state(5, 3);
  EXPECT_EQ(overtaken(assign(6, 3)), 0u);
  EXPECT_EQ(overtaken(assign(7, 3)), 0u) << "repeated";
  EXPECT_EQ(overtaken(assign(8, 2)), 3u);
  (void)coordinator.step(Instant(), LineUp{});
  pool_state(1, 3);
  EXPECT_EQ(overtaken(assign(2, 3)), 3u) << "a new line brings a new epoch";
  EXPECT_EQ(overtaken(assign(3, 4)), 0u);
}

// Another server, on an empty database, counts its calls from the beginning.
TEST_F(CoordinatorTest, AnswersNoServerWhatAnotherAsked) {
  const uint64_t first = pin(1, "a");
  (void)coordinator.step(Instant(), LineUp{});
  const uint64_t second = pin(1, "b");
  EXPECT_EQ(pinned(first, "a").first, 0u);
  EXPECT_EQ(pinned(second, "b"), std::pair(uint64_t{1}, std::string("b")));
  EXPECT_EQ(pinned(second, "b").first, 0u) << "once";
}

TEST_F(CoordinatorTest, AnAssignmentThatComesLateCountsWhileItsJobGoesOn) {
  pool_state(7, 1);
  assign(6, 1);
  EXPECT_TRUE(has_job());
}

// What happened to a job before it was under way.
struct Before {
  std::string quarantined;             // A machine, before the requests were built.
  std::vector<pb::SignedRecord> read;  // By the coordinator, from its only store.
  size_t items = 1;
  std::vector<ReusableAnswer> reusable;
};

const eval::Item& question() {
  static const eval::Item item{.requests = {{"question", " answer"}}, .lengths = {6}};
  return item;
}

// A job, of one item unless a test says otherwise, that is under way.
class RunningJob : public ::testing::Test {
 protected:
  explicit RunningJob(const Before& before = {}) {
    pb::Envelope assign, committed, feed, lend;
    pool_state.mutable_pool_state()->set_revision(1);
    pool_state.mutable_pool_state()->set_pool("one");
    pool_state.mutable_pool_state()->mutable_view()->set_number(1);
    pool_state.mutable_pool_state()->mutable_view()->add_members()->set_machine("store");
    hear(pool_state);
    assign.mutable_assign()->set_revision(2);
    pb::JobRow& row = *assign.mutable_assign()->mutable_row();
    row.set_job("job");
    row.set_run(1);
    row.set_epoch(1);
    row.mutable_request()->set_redundancy(2);
    row.mutable_request()->set_quorum_wait_ms(10'000);
    row.add_assignments()->set_epoch(1);
    row.mutable_assignments(0)->set_coordinator(machine_id(keys.public_key()));
    hear(assign);
    *lend.mutable_lend()->mutable_key() = key_of(row);
    if (!before.quarantined.empty()) {
      lend.mutable_lend()->add_quarantined(before.quarantined);
      hear(lend);
    }
    auto tasks = std::make_shared<FrozenTasks>(1);
    tasks->front().items.edit().assign(before.items, question());
    const ReusableAnswers reusable(before.reusable);
    (void)coordinator.step(now, RequestsFrozen{{"job", 1}, {tasks}, "", reusable});
    *committed.mutable_frozen_committed()->mutable_key() = key_of(row);
    keep(hear(committed));
    feed.mutable_from()->set_machine("store");
    feed.mutable_feed()->set_job("job");
    feed.mutable_feed()->set_run(1);
    feed.mutable_feed()->set_epoch(1);
    feed.mutable_feed()->set_at_end(true);
    feed.mutable_feed()->set_next(before.read.size());
    for (const auto& record : before.read) *feed.mutable_feed()->add_records() = record;
    has_settled = settles(hear(feed));
    has_settled |= settles(hear(lend));
    nothing_new = feed;
    nothing_new.mutable_feed()->clear_records();
    nothing_new.mutable_feed()->set_from(before.read.size());
    key = key_of(row);
    auto* live = pool_state.mutable_pool_state()->add_live();
    live->set_job("job");
    live->set_run(1);
    live->set_epoch(1);
  }
  Effects hear(const pb::Envelope& envelope) { return coordinator.step(now, Received{envelope}); }
  // The store says then that there is nothing new.
  Effects wait(Duration time) {
    now += time;
    return hear(nothing_new);
  }
  static bool says(const Effects& effects, pb::Envelope::BodyCase what) {
    return std::any_of(effects.send.begin(), effects.send.end(),
                       [&](const Send& send) { return send.envelope.body_case() == what; });
  }
  // The store has what it was told to keep.
  void keep(const Effects& effects) {
    pb::Envelope done;
    done.mutable_from()->set_machine("store");
    done.mutable_put_done()->set_view(1);
    for (const auto& send : effects.send) {
      for (const auto& record : send.envelope.put().records()) {
        done.mutable_put_done()->add_digests(std::string(record_digest(record).view()));
      }
    }
    hear(done);
  }

  static bool settles(const Effects& effects) {
    pb::Record body;
    for (const auto& send : effects.send) {
      for (const auto& record : send.envelope.put().records()) {
        if (body.ParseFromString(record.body()) && body.has_settled()) return true;
      }
    }
    return false;
  }

  NoKeys keys;
  Coordinator coordinator{keys, Rng(1)};
  Instant now;
  bool has_settled = false;  // The item, by what was read.
  pb::JobKey key;
  pb::Envelope nothing_new;  // The store's.
  pb::Envelope pool_state;
};

class JobBehindItsFeed : public RunningJob {
 protected:
  Effects add_worker() {
    pb::Envelope lend, ready;
    *lend.mutable_lend()->mutable_key() = *ready.mutable_ready()->mutable_key() = key;
    lend.mutable_lend()->set_revision(5);
    lend.mutable_lend()->add_loans()->set_machine("w");
    hear(lend);
    ready.mutable_from()->set_machine("w");
    ready.mutable_ready()->set_numeric_class("a");
    return hear(ready);
  }
  // Each second, the store delivers a full batch and has more. Whether a lease was withdrawn.
  bool read_backlog(int batches) {
    pb::Record other = {};
    other.set_job("job");
    other.set_run(1);
    other.mutable_settled();
    other.set_batch(std::string(60'000, 'x'));
    bool withdrew = false;
    for (int i = 0; i < batches; ++i, now += seconds(1)) {
      pb::Envelope batch = nothing_new;
      pb::Feed& feed = *batch.mutable_feed();
      for (int n = 0; n < 3; ++n) *feed.add_records() = sign_record(other, keys);
      feed.set_at_end(false);
      feed.set_next(feed.from() + 3);
      nothing_new.mutable_feed()->set_from(feed.next());
      nothing_new.mutable_feed()->set_next(feed.next());
      withdrew |= says(hear(batch), pb::Envelope::kWithdraw);
    }
    return withdrew;
  }
};

TEST_F(JobBehindItsFeed, ExpiresALeaseOnlyWhenAllIsRead) {
  ASSERT_TRUE(says(add_worker(), pb::Envelope::kGrant));
  EXPECT_FALSE(read_backlog(15));
  EXPECT_TRUE(says(wait({}), pb::Envelope::kWithdraw));
}

TEST_F(JobBehindItsFeed, GrantsNothingUntilAllIsRead) {
  read_backlog(3);
  EXPECT_FALSE(says(add_worker(), pb::Envelope::kGrant));
  EXPECT_TRUE(says(wait({}), pb::Envelope::kGrant));
}

template <typename Wanted>
bool asks_for(const Effects& effects) {
  return std::any_of(effects.run.begin(), effects.run.end(), [](const Command& command) {
    return std::holds_alternative<Wanted>(command);
  });
}

// Its only item was answered for an earlier job, and no worker is lent to it.
class ReusedJob : public RunningJob {
 protected:
  ReusedJob() : RunningJob({.reusable = {earlier_answer()}}) {
    pb::Envelope kept;
    *kept.mutable_items_committed()->mutable_key() = key;
    kept.mutable_items_committed()->set_revision(1);
    EXPECT_TRUE(asks_for<Evaluate>(hear(kept)));
    metrics.add_tasks()->add_metrics()->set_value(0.5);
  }
  static ReusableAnswer earlier_answer() {
    ReusableAnswer earlier;
    earlier.result.set_request_digest(
        std::string(eval::request_digest(question().requests).view()));
    earlier.result.add_responses()->set_loglikelihood(-1);
    for (const char* machine : {"m", "n"}) {
      pb::ItemVote& vote = *earlier.result.add_votes();
      vote.set_machine(machine);
      vote.set_owner(machine);
    }
    return earlier;
  }
  pb::JobResult metrics;
};

TEST_F(ReusedJob, FinishesWithTheMetricsOfItsOwnEpoch) {
  pb::JobKey stale = key;
  stale.set_epoch(key.epoch() - 1);
  EXPECT_FALSE(says(coordinator.step(now, Evaluated{stale, metrics}), pb::Envelope::kFinish));
  const Effects effects = coordinator.step(now, Evaluated{key, metrics});
  ASSERT_TRUE(says(effects, pb::Envelope::kFinish));
  const pb::TaskResult& task = effects.send.back().envelope.finish().result().tasks(0);
  EXPECT_EQ(task.metrics(0).value(), 0.5);
  EXPECT_EQ(task.reused(), 1);
}

TEST_F(ReusedJob, FinishesOnlyWhenTheServerHasTheScoresOfItsItems) {
  pb::ItemScores scores;
  scores.add_items()->add_answers("18");
  EXPECT_FALSE(
      says(coordinator.step(now, Evaluated{key, metrics, {scores}}), pb::Envelope::kFinish));
  pb::CommitItems repeated;
  for (const auto& sent : wait(seconds(5)).send) {
    EXPECT_FALSE(sent.envelope.has_finish());
    if (sent.envelope.has_commit_items()) repeated = sent.envelope.commit_items();
  }
  ASSERT_EQ(repeated.chunk().results_size(), 1);
  EXPECT_EQ(repeated.chunk().results(0).answers(0), "18");
  pb::Envelope kept;
  *kept.mutable_items_committed()->mutable_key() = key;
  kept.mutable_items_committed()->set_revision(repeated.revision());
  EXPECT_TRUE(says(hear(kept), pb::Envelope::kFinish));
}

TEST_F(ReusedJob, DoesNotFinishWithAnEarlyEvaluation) {
  EXPECT_FALSE(
      says(coordinator.step(now, Evaluated{key, metrics, {}, true}), pb::Envelope::kFinish));
}

TEST_F(ReusedJob, FailsIfATaskCannotBeScored) {
  metrics.mutable_tasks(0)->mutable_incomplete()->set_cause("no metric");
  const Effects effects = coordinator.step(now, Evaluated{key, metrics});
  EXPECT_TRUE(effects.send.back().envelope.finish().failure().message().ends_with("no metric"));
}

TEST_F(ReusedJob, AsksForItsMetricsAgainAfterATemporaryFailure) {
  (void)coordinator.step(now, Evaluated{key, fail(Code::kTryLater, "busy")});
  EXPECT_FALSE(asks_for<Evaluate>(wait(Retry::kFirstDelay - milliseconds(1))));
  EXPECT_TRUE(asks_for<Evaluate>(wait(milliseconds(1))));
}

TEST(FreezingJob, WaitsForUnreachableDataAndSaysWhy) {
  const NoKeys keys;
  pb::JobRow row;
  row.set_total_items(7);
  const Instant now;
  Job job(row, keys, Rng(1), now, "");
  Effects waiting, later;
  job.on_frozen(now, {{}, fail(Code::kTryLater, "the Hub is unreachable")}, waiting);
  job.advance(now, waiting);
  ASSERT_EQ(waiting.send.size(), 1u);
  EXPECT_EQ(waiting.send[0].envelope.job_progress().reason(), "the Hub is unreachable");
  EXPECT_EQ(waiting.send[0].envelope.job_progress().total(), 7);
  EXPECT_FALSE(asks_for<FreezeRequests>(waiting));
  job.advance(now + Retry::kFirstDelay, later);
  EXPECT_TRUE(asks_for<FreezeRequests>(later));
}

TEST_F(RunningJob, AsksForWorkersBeforeItReportsProgress) {
  const Effects effects = wait(seconds(5));
  const auto position = [&](pb::Envelope::BodyCase body) {
    return std::ranges::find(effects.send, body,
                             [](const Send& send) { return send.envelope.body_case(); });
  };
  ASSERT_TRUE(says(effects, pb::Envelope::kJobProgress));
  EXPECT_TRUE(position(pb::Envelope::kWantWorkers) < position(pb::Envelope::kJobProgress));
}

TEST_F(RunningJob, IsNotSpokenOfBeforeItIsKnownWhosePoolItIs) {
  for (const auto& send : coordinator.step(Instant(), LineUp{}).send) {
    EXPECT_EQ(send.envelope.body_case(), pb::Envelope::BODY_NOT_SET);
  }
  pool_state.mutable_pool_state()->set_pool("another");
  EXPECT_TRUE(hear(pool_state).send.empty());
}

// The answer of a machine that was asked for it.
pb::SignedRecord answer_of(const std::string& public_key, uint32_t item = 0,
                           double loglikelihood = -1) {
  pb::Record record;
  record.set_job("job");
  record.set_run(1);
  record.set_epoch(1);
  pb::GrantTerms terms;
  terms.set_lease(1);
  terms.set_machine(machine_id(public_key));
  terms.add_items(item);
  pb::JobKey key;
  key.set_job("job");
  key.set_run(1);
  key.set_epoch(1);
  pb::Answer& answer = *record.mutable_answer();
  *answer.mutable_grant() = sign_grant(key, terms, NoKeys());
  answer.set_item(item);
  answer.set_request_digest(std::string(eval::request_digest(question().requests).view()));
  answer.set_numeric_class("a");
  answer.add_responses()->set_loglikelihood(loglikelihood);
  const std::string batch = batch_key("", machine_id(public_key));
  pb::SignedRecord signed_record = sign_record(pack_records({record}, batch)[0].record, NoKeys());
  signed_record.set_public_key(public_key);
  return signed_record;
}

// Two machines that were never ready here say that the model's files are damaged.
class DamagedCopies : public RunningJob {
 protected:
  using RunningJob::RunningJob;

  bool end_the_job() {
    pb::Envelope lend;
    *lend.mutable_lend()->mutable_key() = key;
    for (const char* name : {"x", "y", "z"}) lend.mutable_lend()->add_loans()->set_machine(name);
    (void)hear(lend);
    const bool at_once = ends_the_job("x");
    return ends_the_job("y") || at_once;
  }
  // By saying so.
  bool ends_the_job(const std::string& machine) {
    pb::Envelope unable;
    unable.mutable_from()->set_machine(machine);
    *unable.mutable_unable()->mutable_key() = key;
    *unable.mutable_unable()->mutable_failure() = to_failure({Code::kDataLoss, "damaged"});
    return says(hear(unable), pb::Envelope::kFinish);
  }
};
class OneHadAnsweredBefore : public DamagedCopies {
 protected:
  OneHadAnsweredBefore() : DamagedCopies({"", {answer_of("one")}}) {}
};

TEST_F(DamagedCopies, EndAJobThatNobodyHasAnswered) { EXPECT_TRUE(end_the_job()); }

TEST_F(DamagedCopies, EndItOnce) {
  EXPECT_TRUE(end_the_job());
  EXPECT_FALSE(ends_the_job("z")) << "the first reason stays";
}

TEST_F(OneHadAnsweredBefore, WhatIsStoredShowsThatTheModelWorks) { EXPECT_FALSE(end_the_job()); }

class TwoHaveVoted : public RunningJob {
 protected:
  explicit TwoHaveVoted(const std::string& quarantined = "")
      : RunningJob({quarantined, {answer_of("one"), answer_of("two")}}) {}
};
class OneOfThemIsQuarantined : public TwoHaveVoted {
 protected:
  OneOfThemIsQuarantined() : TwoHaveVoted(machine_id("two")) {}
};

TEST_F(TwoHaveVoted, TheItemSettles) { EXPECT_TRUE(has_settled); }

TEST_F(OneOfThemIsQuarantined, TheItemDoesNot) { EXPECT_FALSE(has_settled); }

// One of two items is settled, and the run ends early.
class FailedRun : public RunningJob {
 protected:
  explicit FailedRun(bool is_stored = true)
      : RunningJob({"", {answer_of("one"), answer_of("two")}, 2}) {
    if (is_stored) keep(wait(kRepeatEvery));
    pb::Envelope stop;
    *stop.mutable_stop_job()->mutable_key() = key;
    failing = hear(stop);
  }
  Effects failing;
};
class FailedBeforeTheStoreAnswered : public FailedRun {
 protected:
  FailedBeforeTheStoreAnswered() : FailedRun(false) {}
};

TEST_F(FailedRun, IsReportedOnceTheServerHasKeptWhatSettled) {
  EXPECT_TRUE(says(failing, pb::Envelope::kCommitItems));
  EXPECT_FALSE(says(failing, pb::Envelope::kFinish));
  pb::Envelope kept;
  *kept.mutable_items_committed()->mutable_key() = key;
  kept.mutable_items_committed()->set_revision(1);
  EXPECT_TRUE(says(hear(kept), pb::Envelope::kFinish));
}

TEST_F(FailedBeforeTheStoreAnswered, IsNotReportedBefore) {
  EXPECT_FALSE(says(failing, pb::Envelope::kCommitItems));
  EXPECT_FALSE(says(failing, pb::Envelope::kFinish));
}

TEST_F(FailedRun, IsNotReportedUntilTheServerHasKeptWhatSettled) {
  EXPECT_FALSE(says(wait(2 * Job::kNewsWait), pb::Envelope::kFinish));
}

// The only store keeps no seal: it shows one of the same epoch that it has signed itself.
class OnlyStoreSeals : public ::testing::Test {
 protected:
  OnlyStoreSeals() {
    state.mutable_pool_state()->set_revision(1);
    state.mutable_pool_state()->mutable_view()->set_number(1);
    state.mutable_pool_state()->mutable_view()->add_members()->set_machine("store");
    hear(pb::ROLE_SERVER, state);
  }
  void hear(pb::Role from, pb::Envelope envelope) {
    envelope.mutable_from()->set_role(from);
    envelope.mutable_from()->set_machine(from == pb::ROLE_STORAGE ? "store" : "");
    for (const auto& send : coordinator.step(now, Received{envelope}).send) {
      if (send.envelope.has_overtaken()) overtaken.push_back(send.envelope.overtaken().epoch());
      if (send.envelope.has_silent_store()) named = send.envelope.silent_store().machine();
      for (const auto& record : send.envelope.put().records()) {
        pb::Record body;
        if (body.ParseFromString(record.body()) && body.has_seal()) life = body.seal().life();
      }
    }
  }
  // The coordinator has the run under this epoch, and is about to seal it.
  void begin(uint64_t epoch) {
    pb::Envelope assign;
    assign.mutable_assign()->set_revision(epoch + 1);
    pb::JobRow& row = *assign.mutable_assign()->mutable_row();
    row.set_job("job");
    row.set_run(1);
    row.set_epoch(epoch);
    row.mutable_request()->set_redundancy(2);
    hear(pb::ROLE_SERVER, assign);
    auto tasks = std::make_shared<FrozenTasks>(1);
    tasks->front().items.push_back(question());
    (void)coordinator.step(now, RequestsFrozen{{"job", 1}, {tasks}});
    *committed.mutable_frozen_committed()->mutable_key() = key_of(row);
    hear(pb::ROLE_SERVER, committed);
  }
  void refuse(uint64_t epoch) {
    pb::Record seal;
    seal.set_job("job");
    seal.set_run(1);
    seal.set_epoch(epoch);
    seal.mutable_seal();
    pb::Envelope refused;
    *refused.mutable_put_refused()->mutable_seal() = sign_record(seal, keys);
    refused.mutable_put_refused()->mutable_seal()->set_public_key("the store's");
    hear(pb::ROLE_STORAGE, refused);
  }

  NoKeys keys;
  Coordinator coordinator{keys, Rng(1)};
  Instant now;
  pb::Envelope state;               // Of the pool, in which no run goes on.
  pb::Envelope committed;           // The server's last word.
  uint64_t life = 0;                // Of the last seal that the store was sent.
  std::vector<uint64_t> overtaken;  // The epochs of which the server is told.
  std::string named;                // To the server, as a store that does not do its duty.
};

TEST_F(OnlyStoreSeals, ItIsBelievedOnceAndThenNamed) {
  begin(1);
  refuse(1);
  EXPECT_EQ(overtaken, std::vector<uint64_t>{1});
  begin(2);
  for (int second = 0; second < 10; ++second) {
    EXPECT_EQ(named, "");
    refuse(2);
    now += seconds(1);
    hear(pb::ROLE_SERVER, committed);
  }
  EXPECT_EQ(overtaken, std::vector<uint64_t>{1});
  EXPECT_EQ(named, "store");
}

TEST_F(OnlyStoreSeals, ItReadsNothingThatTellsWhatIsDrawn) {
  begin(1);
  Rng its = Rng(1).fork("job1");
  (void)its.below(20);  // Whether the only item is a check.
  EXPECT_NE(life, 0u);
  EXPECT_NE(life, its.fork("seal").next()) << "all other numbers of the stream follow from it";
}

// The run was over, which a server that was restored does not know.
TEST_F(OnlyStoreSeals, UnderAnEpochThatIsGivenAgainTheSealIsAnother) {
  begin(1);
  const uint64_t before = life;
  now += seconds(1);
  (void)coordinator.step(now, LineUp{});
  hear(pb::ROLE_SERVER, state);
  begin(1);
  EXPECT_NE(life, before);
}

}  // namespace
}  // namespace muster::roles::coordinator
