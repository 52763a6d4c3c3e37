// Whose orders a worker takes.
#include "roles/worker/worker.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/cause.h"
#include "base/rng.h"
#include "wire/model/shared_weights.h"
#include "wire/records/no_keys.h"

namespace muster::roles::worker {
namespace {

class WorkerTest : public testing::Test {
 protected:
  ~WorkerTest() override { worker.check(); }

  static pb::JobKey key(uint64_t epoch) {
    pb::JobKey key;
    key.set_job("job");
    key.set_run(1);
    key.set_epoch(epoch);
    return key;
  }
  void lend(uint64_t revision, uint64_t epoch, const std::string& path = "") {
    pb::Envelope envelope;
    pb::PoolState& state = *envelope.mutable_pool_state();
    state.set_revision(revision);
    state.set_lent_known(true);
    state.set_coordinator("coordinator");
    state.mutable_model()->set_name("of the server");
    state.mutable_model()->set_commit("commit");
    state.mutable_model()->set_path(path);
    state.mutable_model()->MergeFrom(more_of_model);
    *state.mutable_view() = view;
    *state.mutable_lent() = key(epoch);
    state.add_live()->set_job("job");
    state.mutable_live(0)->set_run(1);
    (void)worker.step(Instant(), Received{envelope});
  }
  Effects set_paused(uint64_t revision, bool is_paused, bool is_known = true) {
    pb::Envelope envelope;
    pb::PoolState& state = *envelope.mutable_pool_state();
    state.set_revision(revision);
    state.set_lent_known(is_known);
    state.set_is_paused(is_paused);
    state.add_live()->set_job("job");
    state.mutable_live(0)->set_run(1);
    return worker.step(Instant(), Received{envelope});
  }
  static bool ends_engine(const Effects& effects) {
    return std::ranges::any_of(effects.run, [](const Command& command) {
      const auto* stop = std::get_if<StopScoring>(&command);
      return stop != nullptr && stop->ends_engine;
    });
  }
  Effects prepare(const std::string& who, uint64_t epoch) {
    pb::Envelope envelope;
    envelope.mutable_from()->set_machine(who);
    *envelope.mutable_prepare()->mutable_key() = key(epoch);
    return worker.step(Instant(), Received{envelope});
  }
  // Whether it answers who asks it to have the model ready.
  bool prepares(const std::string& who, uint64_t epoch) {
    const Effects effects = prepare(who, epoch);
    return std::any_of(effects.send.begin(), effects.send.end(),
                       [](const Send& send) { return send.envelope.has_preparing(); });
  }
  // The worker has the model that it was asked for.
  void load() {
    EXPECT_TRUE(prepares("coordinator", 4));
    (void)worker.step(Instant(), ModelLoaded{"commit", "exact"});
  }
  Effects grant(uint64_t lease, uint32_t item, uint32_t count = 1, bool is_urgent = false) {
    pb::Envelope envelope;
    envelope.mutable_from()->set_machine("coordinator");
    pb::Grant& grant = *envelope.mutable_grant();
    *grant.mutable_key() = key(4);
    grant.set_is_urgent(is_urgent);
    grant.mutable_lease()->set_epoch(4);
    grant.mutable_lease()->set_number(lease);
    for (uint32_t i = 0; i < count; ++i) grant.add_items()->set_item(item + i);
    return worker.step(Instant(), Received{envelope});
  }
  Effects grant_texts(uint64_t lease, uint32_t item, uint32_t count = 1) {
    pb::Envelope envelope;
    envelope.mutable_from()->set_machine("coordinator");
    pb::Grant& grant = *envelope.mutable_grant();
    *grant.mutable_key() = key(4);
    *grant.mutable_lease() = to_message(LeaseId{4, lease});
    for (uint32_t i = 0; i < count; ++i) {
      grant.add_items()->set_item(item + i);
      grant.mutable_items()->rbegin()->add_requests()->set_kind(pb::REQUEST_KIND_GENERATE);
    }
    return worker.step(Instant(), Received{envelope});
  }
  Effects withdraw(const pb::JobKey& key, uint64_t lease, const std::vector<uint32_t>& items = {}) {
    pb::Envelope envelope;
    envelope.mutable_withdraw()->mutable_items()->Add(items.begin(), items.end());
    envelope.mutable_from()->set_machine("coordinator");
    *envelope.mutable_withdraw()->mutable_key() = key;
    envelope.mutable_withdraw()->mutable_lease()->set_epoch(4);
    envelope.mutable_withdraw()->mutable_lease()->set_number(lease);
    return worker.step(Instant(), Received{envelope});
  }
  template <typename C>
  static bool runs(const Effects& effects) {
    return std::any_of(effects.run.begin(), effects.run.end(),
                       [](const Command& command) { return std::holds_alternative<C>(command); });
  }

  // The ids of the items that were handed to the engine.
  static std::vector<uint64_t> handed_over(const Effects& effects) {
    std::vector<uint64_t> ids;
    for (const Command& command : effects.run) {
      const auto* score = std::get_if<ScoreItems>(&command);
      for (size_t i = 0; score != nullptr && i < score->items.size(); ++i) {
        ids.push_back(score->items[i].id);
      }
    }
    return ids;
  }
  Effects answer(uint64_t id) { return worker.step(Instant(), ItemScored{id, Scores{}}); }

  pb::ModelPin more_of_model;  // Merged into the pin that lend() sends.
  pb::View view;
  NoKeys keys;
  Worker worker{keys};
};

TEST_F(WorkerTest, ListensToTheCoordinatorItIsLentTo) {
  lend(1, 4);
  EXPECT_FALSE(prepares("another", 4));
  EXPECT_FALSE(prepares("coordinator", 5));
  EXPECT_TRUE(prepares("coordinator", 4));
}

TEST_F(WorkerTest, HearsNothingOfAnEarlierState) {
  lend(7, 4);
  lend(6, 3);
  EXPECT_TRUE(prepares("coordinator", 4));
}

TEST_F(WorkerTest, GoesBackToALowerEpochWithTheServersDatabase) {
  lend(7, 4);
  (void)worker.step(Instant(), LineUp{});
  lend(1, 2);
  EXPECT_FALSE(prepares("coordinator", 4));
  EXPECT_TRUE(prepares("coordinator", 2));
}

TEST_F(WorkerTest, SaysWhatIsOddAboutTheModelEachTimeItIsReady) {
  lend(1, 4);
  EXPECT_TRUE(prepares("coordinator", 4));
  const Effects loaded = worker.step(Instant(), ModelLoaded{"commit", "exact", "odd"});
  const Effects asked = prepare("coordinator", 4);
  for (const Effects* effects : {&loaded, &asked}) {
    ASSERT_EQ(effects->send.size(), 1u);
    EXPECT_EQ(effects->send[0].envelope.ready().note(), "odd");
  }
}

TEST_F(WorkerTest, FeedsEveryCardAndRenewsEachLeaseThatProgresses) {
  lend(1, 4);
  load();
  const Effects moved =
      worker.step(Instant(), ModelLoaded{"commit", "other", "", 4, "lost a card"});
  EXPECT_EQ(moved.send.at(0).envelope.ready().numeric_class(), "other");
  std::vector<uint64_t> ids;
  for (uint32_t lease = 1; lease <= 4; ++lease)
    ids.push_back(handed_over(grant(lease, lease)).at(0));
  for (const uint64_t id : {ids[0], ids[1], ids[2]}) (void)worker.step(Instant(), Scoring{id});
  const Effects renewed = worker.step(Instant() + seconds(1), Scoring{ids[0]});
  ASSERT_EQ(renewed.send.size(), 1u);
  EXPECT_EQ(renewed.send[0].envelope.progress().more_leases_size(), 2);

  const Effects failed =
      worker.step(Instant(), ModelLoaded{"commit", fail(Code::kFailed, "lost", Cause::kGpuFault)});
  EXPECT_TRUE(failed.send.at(0).envelope.has_unable());
  EXPECT_EQ(worker.pending(), 0u);
}

TEST_F(WorkerTest, RunsManyLeasesOfTextsAndRenewsThemInOneMessage) {
  lend(1, 4);
  EXPECT_TRUE(prepares("coordinator", 4));
  ModelLoaded loaded{"commit", "exact"};
  loaded.capacity.set_texts(256);
  EXPECT_EQ(worker.step(Instant(), loaded).send.at(0).envelope.ready().capacity().texts(), 256u);
  Scoring scoring;
  scoring.load.set_running_texts(100);
  for (uint32_t lease = 1; lease <= 100; ++lease) {
    scoring.id = handed_over(grant_texts(lease, lease)).at(0);
    (void)worker.step(Instant(), scoring);
  }
  const Effects renewed = worker.step(Instant() + seconds(1), scoring);
  ASSERT_EQ(renewed.send.size(), 1u);
  EXPECT_EQ(renewed.send[0].envelope.progress().more_leases_size(), 98) << "the first was renewed";
  EXPECT_EQ(renewed.send[0].envelope.progress().load().running_texts(), 100u);
  const pb::Ready ready = prepare("coordinator", 4).send.at(0).envelope.ready();
  EXPECT_EQ(ready.leases_size(), 100);
}

TEST_F(WorkerTest, WithdrawsSingleTextsOfALease) {
  lend(1, 4);
  load();
  const std::vector<uint64_t> ids = handed_over(grant_texts(1, 10, 3));
  const Effects one = withdraw(key(4), 1, {11});
  EXPECT_EQ(std::get<StopScoring>(one.run.at(0)).ids, std::vector{ids[1]});
  EXPECT_EQ(prepare("coordinator", 4).send.at(0).envelope.ready().leases(0).items_size(), 2);
  (void)answer(ids[1]);
  (void)withdraw(key(4), 1, {10, 12});
  EXPECT_EQ(worker.pending(), 0u);
}

TEST_F(WorkerTest, IsNotReadyDuringAReloadAndReportsTheEndOfALoanToTheEngine) {
  lend(1, 4);
  load();
  (void)worker.step(Instant(), ModelLoading{"commit", "busy", Cause::kYielding});
  EXPECT_FALSE(prepares("coordinator", 4));
  (void)worker.step(Instant(), ModelLoading{"commit", "loading"});
  EXPECT_TRUE(prepares("coordinator", 4));
  EXPECT_TRUE(
      worker.step(Instant(), ModelLoaded{"commit", "exact"}).send.at(0).envelope.has_ready());
  pb::Envelope ended;
  ended.mutable_pool_state()->set_revision(2);
  EXPECT_TRUE(std::get<StopScoring>(worker.step(Instant(), Received{ended}).run.at(0)).ends_loan);
}

// Where they were loaded from, somebody may write them anew.
TEST_F(WorkerTest, TheSameFilesInAnotherPlaceAreLoadedFromThere) {
  lend(1, 4, "/here");
  load();
  lend(2, 4, "/here");
  EXPECT_FALSE(runs<LoadModel>(prepare("coordinator", 4)));
  lend(3, 4, "/there");
  EXPECT_TRUE(runs<LoadModel>(prepare("coordinator", 4)));
}

// Lease ids are numbered by each job: the same coordinator may have another with the same one.
TEST_F(WorkerTest, AWithdrawalOfAnotherJobsLeaseEndsNone) {
  lend(1, 4);
  load();
  EXPECT_TRUE(runs<ScoreItems>(grant(7, 0)));
  pb::JobKey other = key(4);
  other.set_job("another");
  EXPECT_FALSE(runs<StopScoring>(withdraw(other, 7)));
  EXPECT_FALSE(runs<StopScoring>(withdraw(key(4), 8)));
  EXPECT_TRUE(runs<StopScoring>(withdraw(key(4), 7)));
}

TEST_F(WorkerTest, HandsOverWholeLeasesAndTheNextBeforeTheLastIsFinished) {
  lend(1, 4);
  load();
  const auto first = handed_over(grant(1, 0, 3));
  ASSERT_EQ(first.size(), 3u);
  EXPECT_EQ(handed_over(grant(2, 3, 2)).size(), 2u);
  EXPECT_TRUE(handed_over(grant(3, 5, 4)).empty());
  EXPECT_TRUE(handed_over(answer(first[2])).empty());
  EXPECT_TRUE(handed_over(answer(first[0])).empty());
  EXPECT_EQ(handed_over(answer(first[1])).size(), 4u);
}

TEST_F(WorkerTest, RenewsALeaseWhileEarlierAnswersAreBeingStored) {
  view.set_number(1);
  view.add_members()->set_machine("store");
  lend(1, 4);
  load();
  const Effects first = answer(handed_over(grant(1, 0))[0]);
  (void)answer(handed_over(grant(2, 1))[0]);
  pb::Envelope done;
  done.mutable_from()->set_machine("store");
  done.mutable_put_done()->set_view(1);
  done.mutable_put_done()->add_digests(
      std::string(record_digest(first.send.back().envelope.put().records(0)).view()));
  const auto renewed_at = [&](Duration time) {
    std::vector<uint64_t> leases;
    for (const Send& send : worker.step(Instant(time), Received{done}).send) {
      if (send.envelope.has_progress()) leases.push_back(send.envelope.progress().lease().number());
    }
    return leases;
  };
  EXPECT_EQ(renewed_at(seconds(5)), std::vector<uint64_t>{2});
  EXPECT_TRUE(renewed_at(seconds(9)).empty()) << "a repeated acknowledgement is no progress";
}

TEST_F(WorkerTest, ReportsALinkForWhichItsAnswersKeepWaiting) {
  view.set_number(1);
  view.add_members()->set_machine("store");
  lend(1, 4);
  load();
  Rng rng(1);
  std::vector<Send> puts;
  for (uint32_t lease = 1; lease <= 3; ++lease) {
    Scores scores;
    std::string& text = *scores.responses.emplace_back().mutable_text();
    while (text.size() < 50'000) text += std::to_string(rng.next());
    const uint64_t id = handed_over(grant(lease, lease))[0];
    for (const Send& send : worker.step(Instant(), ItemScored{id, scores}).send) {
      if (send.envelope.has_put()) puts.push_back(send);
    }
  }
  ASSERT_EQ(puts.size(), 1u) << "each is larger than the window";
  const pb::SignedRecord& record = puts[0].envelope.put().records(0);
  pb::Envelope done;
  done.mutable_from()->set_machine("store");
  done.mutable_put_done()->set_view(1);
  done.mutable_put_done()->add_digests(std::string(record_digest(record).view()));
  const Effects effects = worker.step(Instant(seconds(10)), Received{done});
  ASSERT_FALSE(effects.send.empty());
  const uint32_t rate = effects.send[0].envelope.progress().slow_link_bytes_per_s();
  EXPECT_GT(rate, record.ByteSizeLong() / 10);
  EXPECT_LE(rate, record.ByteSizeLong() / 5);
}

TEST_F(WorkerTest, FastAnswersShareARecordAndTheLastOneIsNotDelayed) {
  const auto records_put = [](const Effects& effects) {
    int records = 0;
    for (const Send& send : effects.send) records += send.envelope.put().records_size();
    return records;
  };
  view.set_number(1);
  view.add_members()->set_machine("store");
  lend(1, 4);
  load();
  const auto ids = handed_over(grant(1, 0, 5));
  EXPECT_EQ(records_put(answer(ids[0])), 1);
  EXPECT_EQ(records_put(answer(ids[1])), 0);
  const Effects held = answer(ids[2]);
  EXPECT_EQ(records_put(held), 0);
  const Instant due = Instant() + milliseconds(100);
  EXPECT_EQ(held.wake_at, due);
  EXPECT_EQ(records_put(worker.step(due, Tick{})), 1);
  EXPECT_EQ(records_put(worker.step(due, ItemScored{ids[3], Scores{}})), 0);
  EXPECT_EQ(records_put(worker.step(due, ItemScored{ids[4], Scores{}})), 1);
}

TEST_F(WorkerTest, StoresEachUrgentAnswerAtOnce) {
  view.set_number(1);
  view.add_members()->set_machine("store");
  lend(1, 4);
  load();
  const auto ids = handed_over(grant(1, 0, 3, true));
  ASSERT_EQ(ids.size(), 3U);
  const auto is_put = [](const Send& send) { return send.envelope.has_put(); };
  for (const uint64_t id : ids) EXPECT_EQ(std::ranges::count_if(answer(id).send, is_put), 1);
}

TEST_F(WorkerTest, AFailedItemWithdrawsTheRestOfItsLeaseOnly) {
  lend(1, 4);
  load();
  const auto first = handed_over(grant(1, 0, 3));
  (void)grant(2, 3, 2);
  const Effects effects = worker.step(Instant(), ItemScored{first[1], fail(Code::kFailed, "NaN")});
  ASSERT_EQ(effects.run.size(), 1u);
  EXPECT_EQ(std::get<StopScoring>(effects.run[0]).ids, (std::vector{first[0], first[2]}));
  ASSERT_EQ(effects.send.size(), 1u);
  EXPECT_EQ(effects.send[0].envelope.lease_failed().item(), 1u);
}

TEST_F(WorkerTest, IgnoresAnAnswerFromBeforeTheModelWasLoadedAgain) {
  lend(1, 4, "/here");
  load();
  const auto before = handed_over(grant(1, 0));
  lend(2, 4, "/there");
  EXPECT_TRUE(runs<StopScoring>(prepare("coordinator", 4)));
  const auto after = handed_over(worker.step(Instant(), ModelLoaded{"commit", "exact"}));
  ASSERT_EQ(after.size(), 1u);
  EXPECT_TRUE(answer(before[0]).send.empty());
  EXPECT_FALSE(answer(after[0]).send.empty());
}

TEST_F(WorkerTest, LoadsTheSameCommitAgainForAnotherDtype) {
  lend(1, 4);
  load();
  more_of_model.set_dtype("bfloat16");
  lend(2, 4);
  EXPECT_TRUE(runs<LoadModel>(prepare("coordinator", 4)));
}

TEST_F(WorkerTest, UnloadsOnlySharedWeightsWhenTheJobEnds) {
  const auto end_job = [&](uint64_t revision, bool is_live = false) {
    pb::Envelope envelope;
    envelope.mutable_pool_state()->set_revision(revision);
    envelope.mutable_pool_state()->set_lent_known(true);
    if (is_live) {
      pb::LiveJob& live = *envelope.mutable_pool_state()->add_live();
      live.set_job("job");
      live.set_run(1);
    }
    return worker.step(Instant(), Received{envelope});
  };
  lend(1, 4);
  load();
  EXPECT_FALSE(runs<UnloadModel>(end_job(2)));
  more_of_model.mutable_shared()->add_files();
  lend(3, 4);
  EXPECT_FALSE(runs<UnloadModel>(end_job(4, true))) << "the job may borrow the machine again";
  EXPECT_TRUE(runs<UnloadModel>(end_job(5)));
  lend(6, 4);
  EXPECT_TRUE(runs<LoadModel>(prepare("coordinator", 4)));
}

TEST_F(WorkerTest, KeepsSharedWeightsWhileTheServerListsThemAsNeeded) {
  more_of_model.mutable_shared()->add_files();
  lend(1, 4);
  load();
  const std::string files = shared_files_id(more_of_model);
  pb::Envelope envelope;
  pb::PoolState& state = *envelope.mutable_pool_state();
  state.set_revision(2);
  const Effects asked = worker.step(Instant(), Received{envelope});
  EXPECT_FALSE(runs<UnloadModel>(asked)) << "a restarted server does not know them yet";
  ASSERT_EQ(asked.send.back().envelope.holding().weights_size(), 1);
  EXPECT_EQ(asked.send.back().envelope.holding().weights(0), files);
  state.set_revision(3);
  state.set_lent_known(true);
  state.add_needed_weights(files);
  EXPECT_FALSE(runs<UnloadModel>(worker.step(Instant(), Received{envelope})));
  state.set_revision(4);
  state.clear_needed_weights();
  EXPECT_TRUE(runs<UnloadModel>(worker.step(Instant(), Received{envelope})));
}

TEST_F(WorkerTest, KeepsSharedWeightsButDoesNotLetAnotherJobUseThem) {
  more_of_model.mutable_shared()->add_files();
  lend(1, 4);
  load();
  pb::Envelope envelope, ask;
  pb::PoolState& state = *envelope.mutable_pool_state();
  state.set_revision(2);
  state.set_lent_known(true);
  state.set_coordinator("coordinator");
  state.mutable_model()->set_commit("commit");
  state.mutable_lent()->set_job("other");
  state.add_live()->set_job("other");
  state.add_live()->set_job("job");
  state.mutable_live(1)->set_run(1);
  EXPECT_FALSE(runs<UnloadModel>(worker.step(Instant(), Received{envelope})));
  ask.mutable_from()->set_machine("coordinator");
  *ask.mutable_prepare()->mutable_key() = state.lent();
  EXPECT_TRUE(runs<LoadModel>(worker.step(Instant(), Received{ask})));
  state.set_revision(3);
  state.mutable_live()->RemoveLast();
  EXPECT_TRUE(runs<UnloadModel>(worker.step(Instant(), Received{envelope})));
  EXPECT_FALSE(runs<LoadModel>(worker.step(Instant(), Received{ask})));
}

TEST_F(WorkerTest, APauseEndsTheEngineOnceAndKeepsTheComputedAnswers) {
  lend(1, 4);
  load();
  const std::vector<uint64_t> ids = handed_over(grant_texts(1, 0, 2));
  ASSERT_EQ(ids.size(), 2U);
  (void)answer(ids[0]);
  EXPECT_TRUE(ends_engine(set_paused(2, true)));
  EXPECT_FALSE(ends_engine(set_paused(3, true)));
  EXPECT_TRUE(worker.activity().is_paused);
  (void)answer(ids[1]);
  EXPECT_EQ(worker.activity().answers, 1U);
  EXPECT_GT(worker.pending(), 0U) << "the first answer waits for a storage node";
  EXPECT_FALSE(runs<ScoreItems>(grant_texts(2, 2)));
  lend(4, 4);
  EXPECT_FALSE(worker.activity().is_paused);
  EXPECT_TRUE(runs<LoadModel>(prepare("coordinator", 4)));
}

TEST_F(WorkerTest, ALoadThatEndsDuringAPauseIsNotUsed) {
  lend(1, 4);
  EXPECT_TRUE(prepares("coordinator", 4));
  EXPECT_TRUE(ends_engine(set_paused(2, true)));
  (void)worker.step(Instant(), ModelLoaded{"commit", "exact"});
  lend(3, 4);
  EXPECT_TRUE(runs<LoadModel>(prepare("coordinator", 4)));
}

TEST_F(WorkerTest, AMachineThatWasPausedWhileOfflineClaimsNoJob) {
  lend(1, 4);
  load();
  const Effects effects = set_paused(2, true, /*is_known=*/false);
  EXPECT_TRUE(ends_engine(effects));
  ASSERT_EQ(effects.send.size(), 1U);
  EXPECT_TRUE(effects.send[0].envelope.has_holding());
  EXPECT_FALSE(effects.send[0].envelope.holding().has_key());
}

TEST_F(WorkerTest, CountsOnlyTheTimeInWhichTheEngineHasItems) {
  lend(1, 4);
  load();
  const std::vector<uint64_t> ids = handed_over(grant(1, 0));
  (void)worker.step(Instant() + seconds(3), ItemScored{ids.at(0), Scores{}});
  (void)worker.step(Instant() + seconds(60), Tick{});
  EXPECT_EQ(worker.activity().computed, seconds(3));
  EXPECT_EQ(worker.activity().hub_repositories, std::set<std::string>{"of the server"});
}

TEST_F(WorkerTest, LoadsTheModelAgainWhenTheNativeEngineCannotServeTheJob) {
  lend(1, 4);
  load();
  EXPECT_FALSE(runs<LoadModel>(prepare("coordinator", 4)));
  more_of_model.set_native_obstacle("its weights are quantized");
  lend(2, 5);
  EXPECT_TRUE(runs<LoadModel>(prepare("coordinator", 5)));
}

}  // namespace
}  // namespace muster::roles::worker
