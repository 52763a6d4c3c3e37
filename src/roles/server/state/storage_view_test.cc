#include "roles/server/state/storage_view.h"

#include <gtest/gtest.h>

namespace muster::roles::server {
namespace {

constexpr Instant kStart{seconds(1000)};

// A pool whose machines are "a", "b", ...; what is written is told to be done, unless a test says
// otherwise.
class StorageViewTest : public testing::Test {
 protected:
  explicit StorageViewTest(uint32_t wanted = 2, pb::View before = {})
      : view_(std::move(before), wanted, kStart, {nodes_, loans_, standings_, kept_, jobs_, start_},
              ids_) {}

  void join(const std::string& machine, const std::string& store = "s",
            pb::RoleFlag flag = pb::ROLE_FLAG_AUTO) {
    pb::Hello hello;
    hello.set_role_flag(flag);
    hello.set_store_id(store);
    hello.set_short_lived(machine.starts_with("short"));
    nodes_.join(now_, machine, hello);
    view_.note_back(now_, machine);
    loans_.join(machine, true);
  }
  void leave(const std::string& machine) {
    nodes_.leave(machine);
    loans_.leave(now_, machine);
    view_.note_gone(machine, now_);
  }
  // A step in which something may have changed, and what it had written; returns whom it chose to
  // retire.
  std::string step(Outcome outcome = Outcome::kDone) {
    view_.note_change();
    return step_of_a_heartbeat(outcome);
  }
  std::string step_of_a_heartbeat(Outcome outcome = Outcome::kDone) {
    std::string retires = view_.keep(now_, effects_);
    settle(outcome);
    return retires;
  }
  void settle(Outcome outcome = Outcome::kDone) {
    for (const Commit& write : std::exchange(effects_.commits, {})) {
      ++writes_;
      const auto written = view_.settle(now_, {write.id, outcome, ""}, effects_);
      EXPECT_EQ(written, outcome == Outcome::kDone ? StorageView::Written::kNewView
                                                   : StorageView::Written::kNotYet);
    }
    view_.check();
  }
  void copied(const std::string& machine) {
    pb::CaughtUp copied;
    copied.set_view(view_.view().number());
    view_.on_caught_up(now_, machine, copied, effects_);
    settle();
  }
  // "3: a b + c": number, members, joiners.
  std::string text() const {
    std::string out = std::to_string(view_.view().number()) + ":";
    for (const auto& member : view_.view().members()) out += " " + member.machine();
    if (!view_.view().joiners().empty()) out += " +";
    for (const auto& joiner : view_.view().joiners()) out += " " + joiner.machine();
    return out;
  }
  // "2: a b", a pool at rest.
  void fill() {
    for (const char* machine : {"a", "b"}) {
      join(machine);
      step();
      copied(machine);
    }
  }

  Instant now_ = kStart;
  WriteIds ids_;
  Nodes nodes_{1};
  Loans loans_;
  Standings standings_{3, ids_};
  KeptRuns kept_{seconds(1000)};
  JobTable jobs_{ids_};
  const Start start_{kStart, 0, kStart};
  StorageView view_;
  Effects effects_;
  int writes_ = 0;
};

TEST_F(StorageViewTest, IsFilledOneJoinerAtATime) {
  for (const char* machine : {"b", "a", "c"}) join(machine);
  step();
  EXPECT_EQ(text(), "1: + b") << "in the order they joined";
  step();
  EXPECT_EQ(text(), "1: + b");
  EXPECT_EQ(view_.describe("b"), "joining storage");
  copied("b");
  EXPECT_EQ(text(), "2: b");
  step();
  EXPECT_EQ(text(), "3: b + a");
  copied("a");
  EXPECT_EQ(text(), "4: b a");
  EXPECT_EQ(view_.view().members(1).since(), 3u) << "the view with which it came";
  step();
  EXPECT_EQ(text(), "4: b a") << "there are as many as are wanted";
  EXPECT_EQ(view_.describe("a"), "storage");
  EXPECT_EQ(view_.describe("c"), "");
}

TEST_F(StorageViewTest, PrefersStorageOnlyMachinesAndThoseThatDidTheirDuty) {
  join("a");
  join("b", "s", pb::ROLE_FLAG_STORAGE);
  join("c", "s", pb::ROLE_FLAG_STORAGE);
  standings_.mutable_store("b").note_lapse(now_, "has fed nothing", effects_);
  now_ += seconds(120);
  step();
  EXPECT_EQ(text(), "1: + c");
  copied("c");
  step();
  EXPECT_EQ(text(), "3: c + a") << "b is there again, and has lapsed once";
}

TEST_F(StorageViewTest, PrefersABusyMachineToAnIdleShortLivedOne) {
  for (const char* machine : {"short", "a", "b"}) join(machine);
  loans_.lend("b", "job");
  step();
  copied("a");
  step();
  now_ += StorageView::kIdleWait;
  EXPECT_EQ(step(), "b");
  EXPECT_EQ(text(), "2: a");
}

TEST_F(StorageViewTest, UsesShortLivedMachinesUntilOthersJoin) {
  for (const char* machine : {"short1", "short2", "short3"}) {
    join(machine);
    step();
    copied(machine);
  }
  EXPECT_EQ(text(), "4: short1 short2");
  for (const char* machine : {"a", "b"}) {
    join(machine);
    step();
    copied(machine);
    EXPECT_EQ(view_.view().members_size(), 3) << "the copy is made first";
    step();
    step();
  }
  EXPECT_EQ(text(), "10: a b");
}

TEST_F(StorageViewTest, WhoCannotStoreIsNotChosen) {
  join("a", "s", pb::ROLE_FLAG_COMPUTE);
  join("b", "");
  join("c");
  pb::StoreState problem;
  problem.set_problem("no space");
  nodes_.note_store("c", problem);
  join("d");
  standings_.banish("d", "spoke for others", effects_);
  effects_.commits.clear();
  nodes_.join(now_, "e", nodes_.find("c")->hello);
  loans_.join("e", false);
  step();
  EXPECT_EQ(text(), "0:") << "e has not said yet what it works for";
  loans_.set_known("e");
  step();
  EXPECT_EQ(text(), "1: + e");
}

TEST_F(StorageViewTest, AMemberIsWaitedForAndThenLeaves) {
  fill();
  leave("a");
  step();
  now_ += kSilence - milliseconds(1);
  step();
  EXPECT_EQ(text(), "4: a b");
  EXPECT_EQ(effects_.wake_at, kStart + kSilence);
  now_ += milliseconds(1);
  step();
  EXPECT_EQ(text(), "5: b");
}

TEST_F(StorageViewTest, AMemberThatComesBackInTimeStays) {
  fill();
  leave("a");
  now_ += seconds(5);
  join("a");
  now_ += seconds(5);
  step();
  EXPECT_EQ(text(), "4: a b");
  leave("a");
  join("a", "another store");
  step();
  EXPECT_EQ(text(), "5: b") << "that is not the same member";
}

TEST_F(StorageViewTest, WhatWasNotHeardInAPauseWasNotSilence) {
  fill();
  leave("a");
  now_ += seconds(60);
  view_.excuse(now_);
  step();
  EXPECT_EQ(text(), "4: a b");
  now_ += kSilence - kHeartbeatEvery;
  step();
  EXPECT_EQ(text(), "5: b");
}

TEST_F(StorageViewTest, AViewThatMayBeThereIsWrittenUntilItIs) {
  join("a");
  step(Outcome::kUnknown);
  EXPECT_EQ(text(), "0:") << "nothing is said before it is known";
  leave("a");
  join("b");
  step();
  EXPECT_EQ(writes_, 1);
  now_ += kRepeatEvery;
  step(Outcome::kFailed);
  now_ += kRepeatEvery;
  step();
  EXPECT_EQ(text(), "1: + a") << "b cannot have its number";
  EXPECT_EQ(writes_, 3);
}

TEST_F(StorageViewTest, AViewThatWasNotWrittenIsThoughtOverAgain) {
  join("a");
  step(Outcome::kFailed);
  leave("a");
  join("b");
  step();
  EXPECT_EQ(writes_, 1);
  now_ += kRepeatEvery;
  step();
  EXPECT_EQ(text(), "1: + b");
}

TEST_F(StorageViewTest, OneChangeIsWrittenAtATime) {
  join("a");
  (void)view_.keep(now_, effects_);
  (void)view_.keep(now_, effects_);
  EXPECT_EQ(effects_.commits.size(), 1u);
  EXPECT_EQ(view_.writing(), 1u);
  settle();
  pb::CaughtUp old;
  old.set_view(0);
  view_.on_caught_up(now_, "a", old, effects_);
  EXPECT_TRUE(effects_.commits.empty()) << "a copy of what an earlier view had";
  EXPECT_EQ(view_.settle(now_, {99, Outcome::kDone, ""}, effects_),
            StorageView::Written::kNotAView);
}

TEST_F(StorageViewTest, AJoinerThatDoesNotCopyMakesRoom) {
  fill();
  leave("a");
  now_ += kSilence;
  join("c");
  step();
  step();
  ASSERT_EQ(text(), "6: b + c");
  join("d");
  now_ += StorageView::kCopyWait - milliseconds(1);
  step();
  EXPECT_EQ(text(), "6: b + c");
  now_ += milliseconds(1);
  step();
  EXPECT_EQ(text(), "7: b");
  step();
  EXPECT_EQ(text(), "8: b + d") << "c has lapsed";
}

TEST_F(StorageViewTest, AJoinerHasLongerToCopyTheRecordsOfManyRuns) {
  fill();
  leave("a");
  now_ += kSilence;
  join("c");
  for (int run = 0; run < 100; ++run) {
    pb::LiveJob over;
    over.set_job("job " + std::to_string(run));
    over.set_run(1);
    kept_.add({1000, over});
  }
  step();
  step();
  ASSERT_EQ(text(), "6: b + c");
  now_ += StorageView::kCopyWait + StorageView::kCopyWaitOfRun * 100 - milliseconds(1);
  step();
  EXPECT_EQ(text(), "6: b + c");
  now_ += milliseconds(1);
  step();
  EXPECT_EQ(text(), "7: b");
}

// The only member holds a finished run, and a joiner copies it.
class LongCopy : public StorageViewTest {
 protected:
  void begin(const std::string& member, const std::string& joiner) {
    member_ = member;
    joiner_ = joiner;
    join(member);
    step();
    copied(member);
    pb::LiveJob over;
    over.set_job("over");
    kept_.add({1000, over});
    join(joiner);
    step();
  }
  void run_job() {
    pb::JobRow run;
    run.set_job("j");
    run.set_run(1);
    run.set_state(pb::JOB_STATE_RUNNING);
    run.set_frozen_digest("requests");
    jobs_.restore(run);
  }
  // Each side reports so many KiB a second. Returns for how long the joiner stayed, up to `time`.
  Duration copy(Duration time, uint64_t received, uint64_t sent, bool has_live_runs = false) {
    const Instant from = now_;
    while (now_ - from < time && view_.contains(joiner_)) {
      now_ += seconds(2);
      pb::CopyProgress progress;
      progress.set_view(view_.view().number());
      progress.set_bytes(sent_ += 2 * sent << 10);
      if (sent > 0) view_.on_copy_progress(now_, member_, progress);
      progress.set_bytes(received_ += 2 * received << 10);
      progress.set_has_live_runs(has_live_runs);
      if (received > 0) view_.on_copy_progress(now_, joiner_, progress);
      step();
    }
    return now_ - from;
  }

  std::string member_, joiner_;
  uint64_t received_ = 0, sent_ = 0;
};

TEST_F(LongCopy, GoesOnAboveTheFloorAndSavesNoTime) {
  begin("a", "b");
  EXPECT_EQ(copy(seconds(5000), 16, 16), seconds(5000));
  copy(seconds(10), 10'000, 10'000);
  EXPECT_EQ(copy(seconds(5000), 0, 0), seconds(62));
  EXPECT_EQ(text(), "4: a");
}

TEST_F(LongCopy, ExcusesTheOnlyMemberWhileItFlowsForAnHourAtMost) {
  begin("a", "b");
  EXPECT_FALSE(view_.is_handing_over(now_, "a"));
  copy(seconds(100), 16, 16);
  EXPECT_TRUE(view_.is_handing_over(now_, "a"));
  copy(kSilence, 0, 0);
  EXPECT_FALSE(view_.is_handing_over(now_, "a"));
  copy(seconds(100), 16, 16);
  EXPECT_TRUE(view_.is_handing_over(now_, "a"));
  copy(CopyWatch::kMaxUnconfirmed, 16, 16);
  EXPECT_FALSE(view_.is_handing_over(now_, "a"));
}

TEST_F(LongCopy, EndsIfTheMemberDoesNotConfirmIt) {
  begin("a", "b");
  EXPECT_LT(copy(seconds(5000), 1000, 1), seconds(80));
}

TEST_F(LongCopy, EndsIfTheJoinerDoesNotConfirmIt) {
  begin("a", "b");
  EXPECT_LT(copy(seconds(5000), 1, 1000), seconds(80));
}

TEST_F(LongCopy, ASourceThatDiesIsALossUntilItReturns) {
  begin("a", "b");
  leave("a");
  now_ += StorageView::kCopyWait - milliseconds(1);
  step();
  EXPECT_EQ(text(), "3: a + b") << "no job is waiting";
  now_ += milliseconds(1);
  step();
  for (const char* machine : {"b", "c"}) {
    if (!nodes_.contains(machine)) join(machine);
    step();
    copied(machine);
  }
  EXPECT_EQ(text(), "7: b c");
  EXPECT_EQ(view_.view().loss().finished_runs(), 1u);
  join("a");
  step();
  copied("a");
  EXPECT_EQ(text(), "9: b c a");
  EXPECT_FALSE(view_.view().has_loss());
}

TEST_F(LongCopy, AJobDoesNotWaitForASourceWhoseAnswersTheJoinerHas) {
  begin("a", "b");
  run_job();
  copy(seconds(100), 16, 16, /*has_live_runs=*/true);
  leave("a");
  now_ += kSilence;
  step();
  EXPECT_EQ(text(), "4: + b");
  EXPECT_EQ(view_.view().loss().live_runs(), 0u);
  leave("b");
  now_ += kSilence;
  step();
  EXPECT_EQ(view_.view().loss().live_runs(), 1u);
}

TEST_F(LongCopy, AJoinerWhoseLinkStopsIsNoWitnessAgainstTheSource) {
  begin("a", "b");
  join("c");
  view_.on_silent_source(now_, "b", "a", effects_);
  leave("b");
  now_ += kSilence;
  step();
  step();
  view_.on_silent_source(now_, "c", "a", effects_);
  step();
  EXPECT_EQ(text(), "5: a + c");
  EXPECT_FALSE(view_.view().has_loss());
}

TEST_F(StorageViewTest, AMemberThatTwoJoinersBlameLeaves) {
  fill();
  leave("a");
  now_ += kSilence;
  join("c");
  join("d");
  step();
  step();
  ASSERT_EQ(text(), "6: b + c");
  view_.on_silent_source(now_, "c", "b", effects_);
  view_.on_silent_source(now_, "c", "b", effects_);
  view_.on_silent_source(now_, "d", "b", effects_);  // Is no joiner.
  step();
  EXPECT_EQ(text(), "6: b + c");
  standings_.mutable_store("c").note_lapse(now_, "has not copied", effects_);
  step();
  step();
  ASSERT_EQ(text(), "8: b + d");
  view_.on_silent_source(now_, "d", "b", effects_);
  step();
  EXPECT_EQ(text(), "9: + d");
}

TEST_F(StorageViewTest, WithNoneIdleALentMachineRetires) {
  fill();
  leave("a");
  now_ += kSilence;
  join("c");
  join("d");
  for (const char* machine : {"c", "d"}) loans_.lend(machine, "j");
  step();
  ASSERT_EQ(text(), "5: b");
  EXPECT_EQ(step(), "");
  now_ += StorageView::kIdleWait;
  EXPECT_EQ(step(), "c");
  EXPECT_EQ(step(), "") << "told once";
  EXPECT_EQ(view_.retiring(), "c");
  loans_.take_back("c");
  step();
  EXPECT_EQ(text(), "6: b + c");
  step();
  EXPECT_EQ(view_.retiring(), "");
}

TEST_F(StorageViewTest, WithoutAnyStoreWhoeverIsThereBecomesOne) {
  join("a");
  loans_.lend("a", "j");
  step();
  EXPECT_EQ(text(), "1: + a") << "though it is lent";
  standings_.mutable_store("a").note_lapse(now_, "has fed nothing", effects_);
  step();
  step();
  EXPECT_EQ(text(), "3: + a") << "though it has lapsed";
}

class StoresThatAreAllAway : public StorageViewTest {
 protected:
  void SetUp() override {
    fill();
    pb::JobRow run;
    run.set_job("j");
    run.set_run(1);
    run.set_state(pb::JOB_STATE_RUNNING);
    run.set_frozen_digest("requests");
    jobs_.restore(run);
    now_ += seconds(100);
    for (const char* machine : {"a", "b"}) leave(machine);
    now_ += kSilence;
  }
};

TEST_F(StoresThatAreAllAway, StayUntilAnotherMachineCanStore) {
  now_ += seconds(1000);
  step();
  EXPECT_EQ(text(), "4: a b");
  join("c");
  step();
  EXPECT_EQ(text(), "5:");
  step();
  EXPECT_EQ(text(), "6: + c");
}

TEST_F(StoresThatAreAllAway, AreReplacedOnceOneIsBack) {
  join("c");
  join("b");
  step();
  EXPECT_EQ(text(), "5: b");
  step();
  EXPECT_EQ(text(), "6: b + c");
}

TEST_F(StoresThatAreAllAway, AreGivenUpThoughOnlyOneIsThereAndHasNothing) {
  join("a", "another store");
  step();
  step();
  EXPECT_EQ(text(), "6: + a");
}

class StoresThatWereGivenUp : public StoresThatAreAllAway {
 protected:
  void SetUp() override {
    StoresThatAreAllAway::SetUp();
    pb::LiveJob over;
    over.set_job("over");
    kept_.add({1000, over});
    for (const char* machine : {"c", "d"}) join(machine);
    step();
    for (const char* machine : {"c", "d"}) {
      step();
      copied(machine);
    }
    ASSERT_EQ(text(), "9: c d");
  }
};

TEST_F(StoresThatWereGivenUp, OneThatReturnsBringsItsRecordsIntoAFullView) {
  for (const char* machine : {"a", "b"}) join(machine);
  step();
  EXPECT_EQ(text(), "10: c d + a");
  copied("a");
  step();
  step();
  EXPECT_EQ(text(), "12: c a") << "a stays until c has copied from it, and b has nothing more";
}

TEST_F(StoresThatWereGivenUp, OneThatLeftBeforeTheLastOneCountsToo) {
  leave("c");
  now_ += seconds(1);
  leave("d");
  now_ += kSilence - seconds(1);
  step();
  ASSERT_EQ(text(), "10: d");
  for (const char* machine : {"e", "f"}) join(machine);
  now_ += seconds(1);
  step();
  for (const char* machine : {"e", "f"}) {
    step();
    copied(machine);
  }
  ASSERT_EQ(text(), "15: e f");
  join("c");
  step();
  EXPECT_EQ(text(), "16: e f + c");
}

TEST_F(StoresThatWereGivenUp, OneThatReturnsEmptyChangesNothing) {
  join("a", "another store");
  step();
  EXPECT_EQ(text(), "9: c d");
}

// Coordinators have not heard of it for long, and say so.
TEST_F(StoresThatAreAllAway, AreExcusedWhenTheyComeButNotEachTime) {
  EXPECT_FALSE(view_.has_just_come(now_, "a"));
  join("a");
  EXPECT_TRUE(view_.has_just_come(now_, "a"));
  now_ += kSilence;
  EXPECT_FALSE(view_.has_just_come(now_, "a"));
  leave("a");
  join("a");
  EXPECT_FALSE(view_.has_just_come(now_, "a"));
  now_ += seconds(60);
  leave("a");
  join("a");
  EXPECT_TRUE(view_.has_just_come(now_, "a"));
}

TEST_F(LongCopy, AJoinersDeadlineWaitsWhileItsSourceIsAway) {
  begin("a", "b");
  leave("a");
  now_ += StorageView::kCopyWait - milliseconds(1);
  step();
  join("a");
  now_ += StorageView::kCopyWait - milliseconds(1);
  step();
  EXPECT_EQ(text(), "3: a + b");
}

class AfterAStart : public StorageViewTest {
 protected:
  static pb::View before() {
    pb::View view;
    view.set_number(7);
    view.add_members()->set_machine("a");
    view.mutable_members(0)->set_store_id("s");
    return view;
  }
  AfterAStart() : StorageViewTest(1, before()) {}
};

TEST_F(AfterAStart, NobodyIsMissedForAWhile) {
  join("b");
  now_ = kStart - milliseconds(1);
  step();
  EXPECT_EQ(text(), "7: a");
  EXPECT_EQ(effects_.wake_at, kStart);
  now_ = kStart;
  step();
  EXPECT_EQ(text(), "8:");
  step();
  EXPECT_EQ(text(), "9: + b");
}

TEST_F(StorageViewTest, WhoIsLeavingGoesWhenAnotherHoldsItsCopy) {
  fill();
  join("c");
  nodes_.note_leaving("a");
  EXPECT_FALSE(view_.may_leave(now_, "a")) << "c can take its place";
  step();
  EXPECT_EQ(text(), "5: a b + c") << "one more than is wanted, beside the one that goes";
  EXPECT_FALSE(view_.may_leave(now_, "a"));
  step();
  EXPECT_EQ(text(), "5: a b + c");
  copied("c");
  EXPECT_EQ(text(), "6: a b c");
  step();
  EXPECT_EQ(text(), "7: b c");
  EXPECT_TRUE(view_.may_leave(now_, "a"));
  step();
  EXPECT_EQ(text(), "7: b c") << "and is not chosen again";
}

TEST_F(StorageViewTest, ManyHeartbeatsAreNotAsManySearches) {
  fill();
  leave("a");
  now_ += kSilence;
  step();
  EXPECT_EQ(text(), "5: b");
  step_of_a_heartbeat();
  nodes_.join(now_, "c", [] {
    pb::Hello hello;
    hello.set_role_flag(pb::ROLE_FLAG_AUTO);
    hello.set_store_id("s");
    return hello;
  }());
  loans_.join("c", true);
  step_of_a_heartbeat();
  EXPECT_EQ(text(), "5: b") << "nobody said that anything has changed";
  now_ += StorageView::kSearchEvery;
  step_of_a_heartbeat();
  EXPECT_EQ(text(), "6: b + c");
}

TEST_F(StorageViewTest, WhoComesBackWhileItIsReplacedStaysAndTheLatestIsOneTooMany) {
  fill();
  join("c");
  nodes_.note_leaving("a");
  step();
  leave("a");
  join("a");
  copied("c");
  EXPECT_EQ(text(), "6: a b c");
  step();
  EXPECT_EQ(text(), "7: a b");
  step();
  EXPECT_EQ(text(), "7: a b");
}

TEST_F(StorageViewTest, WhoIsLeavingWaitsForNobodyWhoIsNotThere) {
  fill();
  nodes_.note_leaving("a");
  EXPECT_TRUE(view_.may_leave(now_, "a"));
  step();
  EXPECT_EQ(text(), "4: a b") << "as long as it is there it holds a copy";
  nodes_.leave("a");
  loans_.leave(now_, "a");
  step();
  EXPECT_EQ(text(), "5: b") << "and is not waited for";
}

TEST_F(StorageViewTest, WhoCouldTakeAPlaceIsNotSoughtWithEachMessage) {
  fill();
  join("c");
  nodes_.note_leaving("a");
  EXPECT_FALSE(view_.may_leave(now_, "a"));
  nodes_.leave("c");
  loans_.leave(now_, "c");
  EXPECT_FALSE(view_.may_leave(now_, "a")) << "c was there a moment ago";
  now_ += StorageView::kSearchEvery;
  EXPECT_TRUE(view_.may_leave(now_, "a"));
}

TEST_F(StorageViewTest, AJoinerThatIsLeavingMakesRoomAtOnce) {
  join("a");
  step();
  copied("a");
  join("b");
  step();
  EXPECT_EQ(text(), "3: a + b");
  nodes_.note_leaving("b");
  EXPECT_FALSE(view_.may_leave(now_, "b"));
  step();
  EXPECT_EQ(text(), "4: a");
  EXPECT_TRUE(view_.may_leave(now_, "b"));
}

TEST_F(StorageViewTest, AllThatAreLeavingGoWithoutEachOther) {
  fill();
  join("c");
  for (const char* machine : {"a", "b", "c"}) nodes_.note_leaving(machine);
  for (const char* machine : {"a", "b", "c"}) {
    EXPECT_TRUE(view_.may_leave(now_, machine)) << machine;
  }
  step();
  EXPECT_EQ(text(), "4: a b");
}

}  // namespace
}  // namespace muster::roles::server
