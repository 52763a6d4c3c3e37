#include "roles/coordinator/scheduling/waiting.h"

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class WaitingTest : public SituationStage {
 protected:
  WaitingTest() : SituationStage({.items = 2}) {}

  bool is_stuck() { return coordinator::is_stuck(situation(), now); }
  std::string reason() { return waiting_reason(situation(), is_stuck()).text; }
  // It has said so, so many times.
  void says(const std::string& name, Code code, const std::string& message, int times = 1) {
    arrive({name});
    for (int i = 0; i < times; ++i) machines.give_back(now, name, {code, message}, effects);
  }
  // What they all say; empty: there is hope.
  std::string verdict() {
    const Error* error = nobody_has_the_model(situation());
    return error == nullptr ? "" : error->message;
  }
};

// ---- Stuck.

TEST_F(WaitingTest, AJobIsStuckWhenNobodyHereOrElsewhereMayTakeAnything) {
  EXPECT_TRUE(is_stuck()) << "nobody is here";
  ready({"a1"});
  EXPECT_FALSE(is_stuck());
  for (uint32_t i : {0, 1}) vote(i, "a1");
  EXPECT_TRUE(is_stuck()) << "it has voted on all";
  arrive({"b1"});
  EXPECT_FALSE(is_stuck()) << "it may be ready some day";
  give_back("b1");
  EXPECT_TRUE(is_stuck());
  hear(1);
  EXPECT_FALSE(is_stuck()) << "another is at work elsewhere";
  hear(0);
  machines.supply.on_line(now, false);
  EXPECT_FALSE(is_stuck()) << "nobody knows who will be back";
}

TEST_F(WaitingTest, WhereNobodyElseIsAskedNobodyElsewhereIsWaitedFor) {
  settle(1);
  hear(1);
  vote(0, "a1", -3);
  vote(0, "b1", -4);
  vote(0, "c1", -5);
  vote(0, "d1", -6);
  EXPECT_FALSE(is_stuck()) << "a fifth could vote";
  vote(0, "e1", -7);
  EXPECT_TRUE(is_stuck());
  machines.supply.on_line(now, false);
  EXPECT_FALSE(is_stuck()) << "nobody knows who will be back";
}

TEST_F(WaitingTest, AJobIsNotStuckWhileALeaseIsOpen) {
  ready({"a1"});
  for (uint32_t i : {0, 1}) vote(i, "a1");
  hold("b1", {0});
  EXPECT_FALSE(is_stuck());
}

TEST_F(WaitingTest, AJobIsNotStuckWhenAllIsSettled) {
  settle(0);
  EXPECT_TRUE(is_stuck());
  settle(1);
  EXPECT_FALSE(is_stuck());
}

// ---- Nobody has the model.

TEST_F(WaitingTest, NobodyHasTheModelWhenAllWhoWereAskedSaySo) {
  EXPECT_EQ(verdict(), "") << "nobody was asked";
  says("a1", Code::kNotFound, "not here");
  EXPECT_EQ(verdict(), "not here");
  says("b1", Code::kFailed, "answers none");
  EXPECT_EQ(verdict(), "not here") << "who says that it has it has not either";
  says("c1", Code::kUnavailable, "no network", 9);
  EXPECT_EQ(verdict(), "") << "another attempt may mend that, whenever";
}

TEST_F(WaitingTest, NobodyCanRunTheModelAfterThreeAttempts) {
  says("a1", Code::kTryLater, "no Hub", 2);
  EXPECT_EQ(verdict(), "");
  says("a1", Code::kTryLater, "no Hub");
  EXPECT_EQ(verdict(), "no Hub");
  says("b1", Code::kTryLater, "no Hub either", 2);
  EXPECT_EQ(verdict(), "") << "it may yet";
  says("b1", Code::kTryLater, "no Hub either");
  says("c1", Code::kNotFound, "not here");
  EXPECT_EQ(verdict(), "not here");
}

TEST_F(WaitingTest, AMachineWithoutRoomNeedsNoSecondAttempt) {
  says("a1", Code::kDisk, "no room");
  EXPECT_EQ(verdict(), "no room");
  says("b1", Code::kTryLater, "no Hub");
  EXPECT_EQ(verdict(), "") << "it may yet";
}

TEST_F(WaitingTest, WhoAnswersNoneIsNotBelievedToLackTheModelBeforeTheThirdTime) {
  says("a1", Code::kFailed, "answers none", 2);
  EXPECT_EQ(verdict(), "");
  says("a1", Code::kFailed, "answers none");
  EXPECT_EQ(verdict(), "answers none");
}

TEST_F(WaitingTest, SomebodyHadTheModelWhenThereIsAnAnswer) {
  says("a1", Code::kNotFound, "not here");
  vote(0, "b1");
  EXPECT_EQ(verdict(), "");
}

// One that answered an item of a model that nobody has once kept the job for ever.
TEST_F(WaitingTest, AnAnswerOfWhoeverIsQuarantinedIsNoProofThatThereIsAModel) {
  says("a1", Code::kNotFound, "not here");
  ready({"b1"}, "its own");
  vote(0, "b1");
  EXPECT_EQ(verdict(), "");
  standings.set_quarantined({"b1"});
  EXPECT_EQ(verdict(), "not here");
}

// ---- Each sentence that a person can be shown, and what goes before what.

TEST_F(WaitingTest, NothingIsWaitedForWhileSomebodyIsAtWork) {
  ready({"a1"});
  arrive({"b1"});
  machines.on_preparing(now, "b1", "loading");
  hold("a1", {0});
  EXPECT_EQ(reason(), "");
  give_back("b1");
  EXPECT_EQ(reason(), "");
}

TEST_F(WaitingTest, ForAMachineThatAnotherJobWillReturn) {
  for (const auto& [time_s, shown] : {std::pair(43U, "60 s"), {61U, "2 min"}, {7000U, "2 h"}}) {
    pb::Lend lend;
    lend.set_free_within_s(time_s);
    (void)machines.supply.hear(lend);
    EXPECT_EQ(reason(),
              std::string("no machine is free to compute; another job should return one within ") +
                  shown);
  }
}

TEST_F(WaitingTest, ForAMachine) {
  EXPECT_EQ(reason(), "no machine is free to compute");
  says("a1234567890", Code::kNotFound, "not here");
  machines.leave("a1234567890");
  EXPECT_EQ(reason(), "machine a1234567: not here; it will be retried later");
}

TEST_F(WaitingTest, ForAMachineThatEndsADispute) {
  ready({"a1", "b1"});
  votes(1, {"a1", "b1"});
  vote(0, "a1");
  vote(0, "b1", -9);
  EXPECT_EQ(reason(), "the answers of a1, b1 do not agree; " + std::string(kRemedyOfDispute));
  ready({"c1"});
  hold("c1", {0});
  EXPECT_EQ(reason(), "");
}

TEST_F(WaitingTest, ForTheModel) {
  arrive({"a1", "b1"});
  EXPECT_EQ(reason(), "machines are loading the model");
  machines.on_preparing(now, "a1", "fetching 12 of 98 MB");
  EXPECT_EQ(reason(), "machines are loading the model: fetching 12 of 98 MB");
  give_back("b1");
  EXPECT_EQ(reason(), "machine b1: no model") << "somebody might mend that";
}

TEST_F(WaitingTest, ForAPauseAfterAFailure) {
  ready({"a1"});
  EXPECT_EQ(reason(), "machines are between two leases") << "nothing has failed";
  machines.back_off(now, "a1");
  EXPECT_EQ(reason(), "machines are pausing after a failed attempt");
  arrive({"b1"});
  EXPECT_EQ(reason(), "machines are loading the model");
}

TEST_F(WaitingTest, ForTheStorageNodes) {
  ready({"a1"});
  settle(0);
  EXPECT_NE(reason(), "waiting for the storage nodes to store the settled items");
  settle(1);
  EXPECT_EQ(reason(), "waiting for the storage nodes to store the settled items");
}

TEST_F(WaitingTest, ForMoreVoters) {
  ready({"a1"});
  for (uint32_t i : {0, 1}) vote(i, "a1");
  EXPECT_EQ(reason(), "too few machines can vote; waiting for another");
  arrive({"b1"});
  give_back("b1");
  EXPECT_EQ(reason(), "machine b1: no model") << "it could";
}

TEST_F(WaitingTest, ForMoreVotersAfterTheOnlyMachineWasReleased) {
  ready({"a1"});
  for (uint32_t i : {0, 1}) vote(i, "a1");
  machines.leave("a1");
  EXPECT_EQ(reason(), "too few machines can vote; waiting for another");
}

class QueuedVoterTest : public SituationStage {};

TEST_F(QueuedVoterTest, AnAnsweredItemWaitsForAnHour) {
  vote(0, "a1");
  EXPECT_TRUE(coordinator::is_stuck(situation(), now));
  owners.set_queued_workers(true);
  EXPECT_FALSE(coordinator::is_stuck(situation(), now + seconds(3599)));
  EXPECT_TRUE(
      coordinator::waiting_reason(situation(), false).text.starts_with("waiting up to 1 hour"));
  EXPECT_TRUE(coordinator::is_stuck(situation(), now + seconds(3600)));
}

}  // namespace
}  // namespace muster::roles::coordinator
