#include "roles/coordinator/failing.h"

#include "roles/coordinator/state/situation_stage.h"
#include "wire/records/no_keys.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kQuorumWait = seconds(30);

// Two items. What is asked of the part returns why the job has failed; empty: it goes on.
class FailingTest : public SituationStage {
 protected:
  FailingTest() : SituationStage({.items = 2}) {}

  static std::string words_of(const std::optional<Error>& why) { return why ? why->message : ""; }
  std::string object(const std::string& machine) {
    return words_of(failing.object(machine, {Code::kUnsupported, "too large"}));
  }
  std::string wait_for_votes(Duration time = {}) {
    now += time;
    return words_of(failing.settle_what_waited(now, effects));
  }

  NoKeys keys;
  Rng rng{1};
  Journal journal{key, keys};
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{key,
                    setting.redundancy,
                    setting.lone_voters,
                    {items, leases, machines, owners, standings, journal, leasing}};
  Failing failing{setting.redundancy, kQuorumWait, situation(), settling};
};

// ---- Machines that say that it cannot work.

TEST_F(FailingTest, ASecondMachineMustSayThatTheJobCannotWork) {
  arrive({"a1", "b1"});
  EXPECT_EQ(object("a1"), "");
  EXPECT_EQ(object("a1"), "") << "it says so again";
  EXPECT_EQ(object("b1"), "too large");
}

TEST_F(FailingTest, MachinesOfOneOwnerSayItOnce) {
  arrive({"a1", "a2", "b1"});
  owners.set_many(true);
  EXPECT_EQ(object("a1"), "");
  EXPECT_EQ(object("a2"), "");
  EXPECT_EQ(object("b1"), "too large");
}

TEST_F(FailingTest, AnOverwrittenModelFailsTheJobOnceNoMachineHasIt) {
  for (const char* machine : {"a1", "b1"}) failing.withdraw(machine);
  failing.note_changed_model("a1", {Code::kFailed, "changed"});
  EXPECT_EQ(wait_for_votes(), "");
  EXPECT_EQ(wait_for_votes(kQuorumWait), "") << "b1 may return";
  failing.note_changed_model("b1", {Code::kFailed, "changed"});
  EXPECT_EQ(wait_for_votes(kQuorumWait), "changed");
}

TEST_F(FailingTest, WhoeverCouldRefutesThem) {
  ready({"c1"});
  vote(0, "c1");
  for (const char* machine : {"a1", "b1"}) {
    EXPECT_EQ(object(machine), "");
  }
}

TEST_F(FailingTest, OneIsBelievedWhereNobodyElseCanRun) {
  arrive({"a1"});
  EXPECT_EQ(object("a1"), "");
  EXPECT_EQ(wait_for_votes(), "");
  EXPECT_FALSE(failing.is_stuck()) << "it may yet be ready";
  give_back("a1", Code::kUnsupported);
  EXPECT_EQ(wait_for_votes(), "");
  EXPECT_TRUE(failing.is_stuck());
  EXPECT_EQ(wait_for_votes(kQuorumWait - milliseconds(1)), "");
  EXPECT_EQ(wait_for_votes(milliseconds(1)), "too large");
}

// ---- Where nobody can vote.

TEST_F(FailingTest, AJobWhoseModelNobodyHasFailsAfterTheQuorumWait) {
  arrive({"a1"});
  give_back("a1");
  EXPECT_EQ(wait_for_votes(), "");
  EXPECT_EQ(wait_for_votes(kQuorumWait), "no machine of this pool has the model: no model");
}

TEST_F(FailingTest, TheWaitBeginsAnewWhenNobodyCouldCome) {
  arrive({"a1"});
  give_back("a1");
  EXPECT_EQ(wait_for_votes(), "");
  failing.excuse();
  EXPECT_FALSE(failing.is_stuck());
  EXPECT_EQ(wait_for_votes(kQuorumWait), "");
  EXPECT_NE(wait_for_votes(kQuorumWait), "");
}

TEST_F(FailingTest, WhatHasAVoteSettlesWhereNobodyElseCan) {
  ready({"a1"});
  settling.begin(now, effects);
  for (uint32_t i : {0, 1}) vote(i, "a1");
  EXPECT_EQ(wait_for_votes(), "");
  EXPECT_FALSE(items[0].is_settled());
  EXPECT_EQ(wait_for_votes(kQuorumWait), "");
  EXPECT_TRUE(items[0].is_settled() && items[1].is_settled());
}

TEST_F(FailingTest, ADirectoryThatNobodyHasFailsTheJobWithinSeconds) {
  failing.expect_local_model();
  arrive({"a1"});
  give_back("a1");
  EXPECT_EQ(wait_for_votes(), "");
  EXPECT_EQ(wait_for_votes(Failing::kMissingDirectoryWait),
            "no machine of this pool has the model: no model");
}

}  // namespace
}  // namespace muster::roles::coordinator
