#include "roles/coordinator/state/voters.h"

#include "roles/coordinator/state/situation_stage.h"
#include "wire/lease_id.h"

namespace muster::roles::coordinator {
namespace {

using Names = std::set<std::string>;

class VotersTest : public SituationStage {
 protected:
  using SituationStage::SituationStage;

  bool may_vote(const std::string& machine) {
    return coordinator::may_vote(situation(), machine, item);
  }
  bool may_be_drawn(const std::string& machine) {
    return coordinator::may_be_drawn(situation(), machine, item);
  }
  bool are_exhausted() {
    look_at_owners();
    return owners_are_exhausted(situation(), item);
  }
  // Whoever is drawn at some time: by so many seeds, everybody who may be.
  Names drawn() {
    Names names;
    for (uint64_t seed = 0; seed < 300; ++seed) {
      Rng rng(seed);
      names.insert(draw_voter(situation(), item, rng));
    }
    return names;
  }

  const Item& item = items[0];
};

// ---- Who may vote.

TEST_F(VotersTest, EachMachineVotesOnceAndOnlyWhereItIsNotBarred) {
  ready({"a1", "b1", "c1", "d1", "e1", "f1"});
  vote(0, "a1");
  hold("b1", {0});
  exclude(0, "c1");
  items.fail(0, "d1", 1, "crashed");
  (void)items.distrust(0, "e1");
  vote(1, "f1");
  hold("f1", {1});
  EXPECT_FALSE(may_vote("a1")) << "it has";
  EXPECT_FALSE(may_vote("b1")) << "it is at it";
  EXPECT_FALSE(may_vote("c1")) << "it is excluded";
  EXPECT_TRUE(may_vote("d1")) << "it has failed once";
  EXPECT_FALSE(may_vote("e1")) << "its vote does not count any more";
  EXPECT_TRUE(may_vote("f1")) << "that was another item";
}

TEST_F(VotersTest, AMachineOfAnyClassMayGiveTheLastVote) {
  ready({"a1"});
  ready({"b1", "b2"}, "B");
  vote(0, "b2");
  EXPECT_TRUE(may_vote("b1"));
  EXPECT_TRUE(may_vote("a1"));
}

TEST_F(VotersTest, AnotherMachineOfAnOwnerWhoHasVotedSaysNothingNewUnlessVotesDiffer) {
  ready({"a1", "a2", "b1", "c1"});
  vote(0, "a1");
  EXPECT_TRUE(may_vote("a2")) << "votes need not be of distinct owners";
  set_distinct_owners();
  EXPECT_FALSE(may_vote("a2"));
  EXPECT_TRUE(may_vote("b1"));
  items.recount(0, true);
  EXPECT_TRUE(may_vote("a2")) << "every owner has voted: those of machines count";
  items.recount(0, false);
  vote(0, "c1", -5);
  EXPECT_TRUE(may_vote("a2")) << "they do not agree";
}

TEST_F(VotersTest, AnOwnerIsBroughtByWhoeverIsFirstOfHisAtTheItem) {
  ready({"a1", "a2", "b1", "b2", "c1"});
  vote(0, "a1");
  hold("b1", {0});
  hold("c1", {1});
  const auto brings = [&](const std::string& machine) {
    return brings_an_owner(situation(), machine, item);
  };
  EXPECT_FALSE(brings("a2")) << "a has answered";
  EXPECT_FALSE(brings("b2")) << "b is asked to";
  EXPECT_TRUE(brings("c1")) << "it is at another item";
  EXPECT_TRUE(brings("d1")) << "nobody knows whose it is";
}

// ---- Who is drawn.

TEST_F(VotersTest, MayBeDrawnThoughTheyAreAtWorkButNotIfTheyCannotWork) {
  ready({"a1", "b1", "c1", "d1", "e1"});
  arrive({"f1"});
  hold("b1", {1});
  give_back("c1");
  hear(0, "d1");
  vote(0, "e1");
  EXPECT_TRUE(may_be_drawn("a1"));
  EXPECT_TRUE(may_be_drawn("b1")) << "when it is free";
  EXPECT_FALSE(may_be_drawn("c1")) << "it has no model";
  EXPECT_FALSE(may_be_drawn("d1")) << "it retires";
  EXPECT_FALSE(may_be_drawn("e1")) << "it has voted";
  EXPECT_FALSE(may_be_drawn("f1")) << "it is not ready";
  EXPECT_FALSE(may_be_drawn("g1")) << "it was never here";
  EXPECT_EQ(drawn(), (Names{"a1", "b1"}));
}

TEST_F(VotersTest, ADrawIsAmongOwnersWhoHaveNotVotedWhileThereIsOne) {
  ready({"a1", "a2", "a3", "b1", "b2", "c1"});
  vote(0, "a1", -3);
  vote(0, "c1", -5);
  EXPECT_EQ(drawn(), (Names{"a2", "a3", "b1", "b2"})) << "owners count for nothing";
  set_distinct_owners();
  EXPECT_EQ(drawn(), (Names{"b1", "b2"}));
  exclude(0, "b2");
  EXPECT_EQ(drawn(), (Names{"b1"})) << "one is enough";
  hold("b1", {0});
  EXPECT_EQ(drawn(), (Names{"a2", "a3"})) << "there is none any more";
}

TEST_F(VotersTest, AnOwnerWhoIsAskedIsNotNew) {
  ready({"a1", "a2", "b1", "b2", "c1"});
  vote(0, "a1", -3);
  vote(0, "c1", -5);
  hold("b1", {0});
  set_distinct_owners();
  EXPECT_EQ(drawn(), (Names{"a2", "b2"}));
}

TEST_F(VotersTest, WhereTwoOwnersAgreeWhoeverWasAskedLeastIsDrawn) {
  ready({"a1", "a2", "a3", "b1", "b2", "c1", "c2"});
  set_distinct_owners();
  vote(0, "a1", -5);
  votes(0, {"b1", "c1"}, -3);
  EXPECT_EQ(drawn(), (Names{"a2", "a3", "b2", "c2"}));
  vote(0, "a2", -5);
  EXPECT_EQ(drawn(), (Names{"b2", "c2"})) << "a is not to have three votes of five";
  hold("b2", {0});
  EXPECT_EQ(drawn(), (Names{"c2"}));
  hold("c2", {0});
  EXPECT_EQ(drawn(), (Names{"a3"})) << "there is nobody else";
}

TEST_F(VotersTest, WhereNoTwoOwnersAgreeTheDrawIsAmongAllMachines) {
  ready({"a1", "a2", "a3", "b1", "b2"});
  set_distinct_owners();
  votes(0, {"a1", "a2"}, -3);
  vote(0, "b1", -5);
  EXPECT_EQ(drawn(), (Names{"a3", "b2"}));
}

TEST_F(VotersTest, WhereNobodyMayNobodyIsDrawn) {
  ready({"a1", "b1"});
  vote(0, "a1", -3);
  vote(0, "b1", -5);
  EXPECT_EQ(drawn(), Names{""});
}

// ---- Whether anybody is left.

TEST_F(VotersTest, OwnersAreExhaustedWhenEachWhoCouldHasVoted) {
  ready({"a1", "b1"});
  votes(0, {"a1", "b1"});
  EXPECT_FALSE(are_exhausted()) << "votes need not be of distinct owners";
  set_distinct_owners();
  EXPECT_TRUE(are_exhausted());
  ready({"c1"});
  EXPECT_FALSE(are_exhausted());
  give_back("c1");
  EXPECT_TRUE(are_exhausted());
}

TEST_F(VotersTest, OwnersAreNotExhaustedWhereNobodyHasVoted) {
  set_distinct_owners();
  EXPECT_FALSE(are_exhausted());
}

TEST_F(VotersTest, OwnersAreNotExhaustedWhileNobodyKnowsWhoWillBeBack) {
  ready({"a1"});
  vote(0, "a1");
  set_distinct_owners();
  EXPECT_TRUE(are_exhausted());
  machines.supply.on_line(now, false);
  EXPECT_FALSE(are_exhausted());
}

TEST_F(VotersTest, AnOwnerAllOfWhoseMachinesAreBarredIsNotWaitedFor) {
  ready({"a1", "b1", "b2"});
  vote(0, "a1");
  set_distinct_owners();
  exclude(0, "b1");
  EXPECT_FALSE(are_exhausted()) << "b2 may yet vote";
  exclude(0, "b2");
  EXPECT_TRUE(are_exhausted());
  owners.set_others({"b"});
  EXPECT_FALSE(are_exhausted()) << "a machine of his may come that has not tried";
}

TEST_F(VotersTest, OwnersWhoDisagreeAreNotExhaustedWhileAnotherMayJoinTheLeadingAnswer) {
  ready({"a1", "b1", "b2"});
  vote(0, "a1", -3);
  vote(0, "b1", -5);
  set_distinct_owners();
  EXPECT_FALSE(are_exhausted()) << "b2 may say what a1 did";
  give_back("b2");
  EXPECT_TRUE(are_exhausted());
}

TEST_F(VotersTest, WhoeverIsBehindTheLeadingAnswerAlreadyBringsNobody) {
  ready({"a1", "a2", "a3", "b1"});
  votes(0, {"a1", "a2"}, -3);
  vote(0, "b1", -5);
  set_distinct_owners();
  EXPECT_TRUE(are_exhausted()) << "a3 is another machine of a";
  ready({"b2"});
  EXPECT_FALSE(are_exhausted());
}

TEST_F(VotersTest, OwnersWhoAgreeAreExhaustedThoughOneWhoSitsOnTheItemMightJoin) {
  ready({"a1", "b1", "c1"});
  hold("c1", {0});
  votes(0, {"a1", "b1"});
  set_distinct_owners();
  EXPECT_FALSE(are_exhausted());
  now += Owners::kPatience;
  EXPECT_TRUE(are_exhausted());
  vote(0, "d1", -5);
  EXPECT_FALSE(are_exhausted()) << "they do not agree: c1 may yet be heard";
}

TEST_F(VotersTest, OfAFullItemOnlyWhoIsAtItMayJoin) {
  ready({"a1", "a2", "a3", "b1", "b2", "b3"});
  votes(0, {"a1", "a2", "a3"}, -3);
  votes(0, {"b1", "b2"}, -5);
  set_distinct_owners();
  EXPECT_TRUE(are_exhausted()) << "nobody else is asked after five";
  hold("b3", {0});
  EXPECT_FALSE(are_exhausted());
}

class FourMustAgreeTest : public VotersTest {
 protected:
  FourMustAgreeTest() : VotersTest({.redundancy = 4}) {}
};

TEST_F(FourMustAgreeTest, AnItemIsNotFullWithFiveVotes) {
  ready({"a1", "a2", "a3", "b1", "b2", "b3"});
  votes(0, {"a1", "a2", "a3"}, -3);
  votes(0, {"b1", "b2"}, -5);
  set_distinct_owners();
  EXPECT_FALSE(are_exhausted()) << "b3 may yet be asked";
}

TEST_F(VotersTest, NobodyIsLeftForAnItemThatAllHaveFailedOn) {
  const auto has_nobody = [&] { return coordinator::has_nobody(situation(), item); };
  EXPECT_TRUE(has_nobody()) << "none is lent";
  ready({"a1", "b1"});
  EXPECT_FALSE(has_nobody());
  exclude(0, "a1");
  EXPECT_FALSE(has_nobody());
  give_back("b1");
  EXPECT_TRUE(has_nobody());
  const LeaseId late = hold("a1", {0});
  EXPECT_FALSE(has_nobody()) << "it is at it";
  (void)leases.end(late);
  vote(0, "c1");
  EXPECT_FALSE(has_nobody()) << "there is an answer";
}

// ---- How many are enough.

class AdaptiveVotersTest : public VotersTest {
 protected:
  AdaptiveVotersTest()
      : VotersTest({.redundancy = 3, .items = 100, .lone_voters = LoneVoters::kProven}) {}
};

TEST_F(AdaptiveVotersTest, OneTrustedAnswerOfAnyClassIsEnoughUntilAnotherDiffers) {
  ASSERT_FALSE(item.is_check);
  ready({"a1", "c1"});
  ready({"b1"}, "B");
  vote(0, "b1");
  EXPECT_EQ(item.needed, 2u) << "it is not trusted";
  trust("b1");
  EXPECT_TRUE(item.provisional);
  vote(0, "c1", -5);
  EXPECT_EQ(item.needed, 2u) << "another says otherwise";
}

TEST_F(AdaptiveVotersTest, ACheckGetsAllVotesWhoeverAnswers) {
  ready({"a1"});
  trust("a1");
  size_t checks = 0;
  for (const Item& each : items) {
    vote(each.index(), "a1");
    EXPECT_EQ(each.needed, each.is_check ? 2u : 0u);
    checks += each.is_check ? 1 : 0;
  }
  EXPECT_GT(checks, 0u);
}

// a1 is trusted and has answered all 100 items. b1 could check them.
class TrustedVotersTest : public VotersTest {
 protected:
  TrustedVotersTest() : VotersTest({.items = 100, .lone_voters = LoneVoters::kTrusted}) {
    ready({"a1", "b1", "c1"});
    (void)machines.trust.set_listed({"a1"});
    for (const Item& each : items) vote(each.index(), "a1");
  }
  void do_required_checks() {
    for (const uint32_t index : ItemIndices(items.demand().required_checks())) vote(index, "b1");
  }
  bool skips_checks(Duration spare) { return should_skip_checks(situation(), now, spare); }
};

TEST_F(TrustedVotersTest, TheFirstFiveAnswersAreCheckedHoweverSlowTheOthersAre) {
  EXPECT_EQ(items.demand().required_checks(), (ItemIndices{0, 1, 2, 3, 4}));
  measure("a1", 1'000'000);
  for (const char* machine : {"b1", "c1"}) measure(machine, 1);
  EXPECT_FALSE(skips_checks({}));
  do_required_checks();
  ASSERT_FALSE(items.demand().lone_checks().empty());
  EXPECT_TRUE(skips_checks(seconds(10)));
  EXPECT_FALSE(skips_checks(seconds(10'000))) << "they would add little to the job's time";
}

TEST_F(TrustedVotersTest, ASecondVoteOnTheSameItemIsNoFurtherCheck) {
  for (const uint32_t index : {10, 10, 11, 12, 13, 14, 15}) {
    const uint64_t lease = items[index].votes.ballot().votes.size();
    Vote its{"b1", "b", sha256(std::to_string(lease)), "A",
             items[index].votes.find("a1")->responses};
    its.turn = {1, lease};
    ASSERT_EQ(items.vote(index, std::move(its)), ItemVotes::Added::kNew);
  }
  EXPECT_TRUE(items[14].is_required_check);
  EXPECT_FALSE(items[15].is_required_check);
}

TEST_F(TrustedVotersTest, ChecksByAMachineOfSimilarSpeedAreWaitedFor) {
  do_required_checks();
  measure("a1", 2);
  for (const char* machine : {"b1", "c1"}) measure(machine, 1);
  EXPECT_FALSE(skips_checks({}));
}

TEST_F(TrustedVotersTest, ACheckThatDiffersReopensTheLoneAnswersUntilItIsDecided) {
  const size_t provisional = items.demand().provisional();
  ASSERT_GT(provisional, 80u);
  vote(0, "b1", -5);
  EXPECT_EQ(items.demand().provisional(), 0u);
  EXPECT_EQ(items.demand().wanting().size(), 100u);
  vote(0, "c1");
  settle(0);
  EXPECT_EQ(items.demand().provisional(), provisional);
}

}  // namespace
}  // namespace muster::roles::coordinator
