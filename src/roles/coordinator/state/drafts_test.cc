// Generated text, from the grant to the charge.
#include "roles/coordinator/state/drafts.h"

#include <gmock/gmock.h>

#include "roles/coordinator/failing.h"
#include "roles/coordinator/results/item_result.h"
#include "roles/coordinator/results/model_note.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/situation_stage.h"
#include "wire/records/no_keys.h"
#include "wire/segments.h"

namespace muster::roles::coordinator {
namespace {

using TokenIds = std::vector<uint32_t>;
using Drafts = std::vector<TokenIds>;
using MachineNames = std::set<std::string>;

pb::Response generated(const TokenIds& ids, double sum = -3, bool is_greedy = true) {
  pb::Response response;
  response.mutable_token_ids()->Add(ids.begin(), ids.end());
  response.set_tokens(static_cast<uint32_t>(ids.size()));
  response.set_text("text");
  response.set_loglikelihood(sum);
  response.set_is_greedy(is_greedy);
  response.set_ending(pb::ENDING_END_TOKEN);
  const auto count = std::min<size_t>(ids.size(), TextCheck::kComparedTokens);
  response.mutable_logprobs()->Resize(static_cast<int>(count), -1);
  return response;
}

// One item that generates up to 100 tokens.
class DraftsTest : public SituationStage {
 protected:
  explicit DraftsTest(size_t redundancy = 2, uint32_t max_tokens = 100, size_t count = 1)
      : SituationStage({.redundancy = redundancy, .items = count, .max_tokens = max_tokens}) {
    settling.begin(now, effects);
  }

  // The machines that get a lease now.
  MachineNames grant() {
    effects = {};
    (void)leasing.expire(now, effects);
    leasing.grant_all(now, situation(), effects);
    MachineNames asked;
    for (const Send& send : effects.send) {
      if (!send.envelope.has_grant()) continue;
      asked.insert(send.envelope.to().machine());
      grants[send.envelope.to().machine()] = send.envelope.grant();
    }
    return asked;
  }
  // The machine arrives and gets the item.
  void ask(const std::string& machine) {
    ready({machine});
    EXPECT_EQ(grant(), MachineNames{machine});
  }
  [[nodiscard]] LeaseId lease_of(const std::string& machine) const {
    return to_lease_id(grants.at(machine).lease());
  }
  [[nodiscard]] Drafts drafts_for(const std::string& machine) const {
    Drafts drafts;
    for (const pb::Draft& draft : grants.at(machine).items(0).drafts()) {
      drafts.emplace_back(draft.token_ids().begin(), draft.token_ids().end());
    }
    return drafts;
  }
  bool reply(const std::string& machine, const pb::Response& response) {
    OpenedRecord opened{sha256(std::to_string(++replies)), machine, {}};
    opened.record.set_epoch(key.epoch());
    pb::Answer& its = *opened.record.mutable_answer();
    its.set_item(grants.at(machine).items(0).item());
    its.set_request_digest(grants.at(machine).items(0).digest());
    its.set_tolerance(tolerance);
    its.set_numeric_class(*machines.class_of(machine));
    *its.mutable_grant() = grants.at(machine).terms();
    *its.add_responses() = response;
    return settling.take_answer(now, opened, machine.substr(0, 1), effects);
  }
  void ask_and_reply(const std::string& machine, const pb::Response& response) {
    ask(machine);
    EXPECT_TRUE(reply(machine, response));
  }
  // Time passes while the machine reports progress.
  void work_for(const std::string& machine, Duration time) {
    now += time;
    for (const LeaseId& id : leases.of(machine)) leases.renew(id, now + Lease::kWithoutProgress);
  }
  [[nodiscard]] MachineNames charged() const {
    EXPECT_TRUE(items[0].is_settled());
    MachineNames names;
    const Decision decision = items[0].decision();
    for (const Vote* one : decision.standing) {
      if (decision.judge(*one).is_outvoted) names.insert(one->machine);
    }
    EXPECT_EQ(standings.has_open_charges(), !names.empty());
    return names;
  }

  double tolerance = 0;
  int replies = 0;
  NoKeys keys;
  Rng rng{1};
  Journal journal{key, keys};
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{key,
                    setting.redundancy,
                    LoneVoters::kNone,
                    {items, leases, machines, owners, standings, journal, leasing}};
  std::map<std::string, pb::Grant> grants;  // The latest of each machine.
};

TEST_F(DraftsTest, OneMachineGeneratesAndAnotherChecks) {
  ask("a1");
  ready({"x1"}, "B");
  EXPECT_EQ(drafts_for("a1"), Drafts{});
  ready({"b1"});
  EXPECT_EQ(grant(), MachineNames{});
  give_back("b1");
  reply("a1", generated({1, 2}));
  EXPECT_EQ(grant(), MachineNames{"x1"});
  EXPECT_EQ(drafts_for("x1"), (Drafts{{1, 2}}));
  reply("x1", generated({1, 2}, -3.0001, false));
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(DraftsTest, ATextOfAnInventedClassIsCheckedLikeOneOfTheCheckersOwn) {
  ready({"x1"}, "invented");
  ASSERT_EQ(grant(), MachineNames{"x1"});
  reply("x1", generated({1, 3}));
  ready({"a1", "b1"});
  const std::string checker = *grant().begin();
  EXPECT_EQ(grants[checker].items(0).drafts(0).numeric_class(), "A");
}

TEST_F(DraftsTest, ATextOfAnEstablishedClassKeepsItsClass) {
  ready({"x1", "y1"}, "B");
  const std::string generator = *grant().begin();
  reply(generator, generated({1, 3}));
  for (const char* machine : {"x1", "y1"}) machines.leave(machine);
  ready({"a1", "b1"});
  const std::string checker = *grant().begin();
  EXPECT_EQ(grants[checker].items(0).drafts(0).numeric_class(), "B");
}

TEST_F(DraftsTest, AWrongFirstTextIsCharged) {
  ask_and_reply("a1", generated({9}));
  ask_and_reply("b1", generated({1, 2}));
  ask_and_reply("c1", generated({1, 2}));
  EXPECT_EQ(drafts_for("c1"), (Drafts{{9}, {1, 2}}));
  EXPECT_EQ(charged(), MachineNames{"a1"});
}

TEST_F(DraftsTest, ACheckerThatRejectsARightTextIsCharged) {
  ask_and_reply("a1", generated({1, 2}));
  ask_and_reply("b1", generated({9}));
  ask_and_reply("c1", generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{"b1"});
}

TEST_F(DraftsTest, RejectingATextAtTheEdgeOfTheToleranceIsNotCharged) {
  ask_and_reply("a1", generated({1, 3}));
  ask_and_reply("b1", generated({1, 2}));
  ask_and_reply("c1", generated({1, 3}, -3, false));
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(DraftsTest, AnEchoWithAGuessedSumConfirmsNothing) {
  ask_and_reply("a1", generated({1, 2}));
  ask_and_reply("b1", generated({1, 2}, -4));
  EXPECT_FALSE(items[0].is_settled());
  ask_and_reply("c1", generated({1, 2}));
  EXPECT_EQ(drafts_for("c1"), (Drafts{{1, 2}}));
  EXPECT_EQ(charged(), MachineNames{"b1"});
}

TEST_F(DraftsTest, RightTokensWithAnotherTextAreCharged) {
  pb::Response forged = generated({1, 2});
  forged.set_text("42");
  ask_and_reply("a1", forged);
  ask_and_reply("b1", generated({1, 2}));
  ask_and_reply("c1", generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{"a1"});
  EXPECT_EQ(items[0].value.responses.text().view(), "text");
}

TEST_F(DraftsTest, TwoMachinesThatPartAtANearTieStillSettle) {
  ask("a1");
  ready({"b1"});
  work_for("a1", Lease::kTimePerToken * 100);
  ASSERT_EQ(grant(), MachineNames{"b1"}) << "a copy of the slow lease";
  reply("b1", generated({1, 2}));
  reply("a1", generated({1, 3}));
  EXPECT_FALSE(items[0].votes.disputed());
  ASSERT_EQ(grant(), MachineNames{"a1"});
  EXPECT_EQ(drafts_for("a1"), (Drafts{{1, 2}}));
  reply("a1", generated({1, 2}, -3, false));
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(DraftsTest, AnIndependentTextAfterSettlingIsNotCharged) {
  ask("a1");
  leasing.close(lease_of("a1"));
  give_back("a1");
  ask_and_reply("b1", generated({1, 2}));
  ask_and_reply("c1", generated({1, 2}));
  reply("a1", generated({1, 3}));
  EXPECT_EQ(items[0].votes.ballot().votes.size(), 3u);
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(DraftsTest, AMalformedGenerationDoesNotCount) {
  ask("a1");
  std::vector<pb::Response> bad = {generated({}), generated(TokenIds(101, 1)),
                                   generated({1u << 21}), generated({1}), generated({1})};
  bad[3].set_tokens(1000);
  bad[4].set_text(std::string(6401, 'x'));
  for (const pb::Response& response : bad) EXPECT_FALSE(reply("a1", response));
  EXPECT_EQ(items[0].votes.size(), 0u);
}

TEST_F(DraftsTest, AMachineThatStallsIsNotWaitedForAgain) {
  ask_and_reply("a1", generated({1}));
  ask("b1");
  ready({"s1"});
  work_for("b1", Lease::kExclusiveFor);
  ASSERT_EQ(grant(), MachineNames{"s1"});
  EXPECT_TRUE(machines.has_claim("b1"));
  reply("s1", generated({1}));
  EXPECT_FALSE(machines.has_claim("b1"));
}

TEST_F(DraftsTest, ALongItemKeepsItsLeaseWhileItReportsProgress) {
  EXPECT_EQ(items[0].bytes, 100u + 6400u);
  ready({"a1"});
  measure("a1", 1'000'000);
  ASSERT_EQ(grant(), MachineNames{"a1"});
  work_for("a1", seconds(590));
  EXPECT_TRUE(leasing.expire(now, effects).empty());
  work_for("a1", seconds(10));
  EXPECT_EQ(leasing.expire(now, effects).size(), 1u);
  const Lease longest{.items = {0}, .bytes = 300'000, .is_long = true};
  EXPECT_EQ(longest.least_time(), seconds(3600));
}

TEST_F(DraftsTest, SpeedIsMeasuredByTheWorkThatWasDone) {
  for (const char* machine : {"a1", "b1"}) {
    ask(machine);
    work_for(machine, seconds(1));
    reply(machine, generated({1, 2}));
  }
  EXPECT_EQ(machines.speeds.of("a1").bytes_per_second, 100 + 2 * 64);
  EXPECT_EQ(machines.speeds.of("b1").bytes_per_second, 100 + 2 * 4);
}

TEST_F(DraftsTest, AReusedItemIsNotLeasedAndKeepsItsValue) {
  ask("a1");
  Vote value;
  value.responses = {generated({1})};
  items.reuse(0, value, 2);
  EXPECT_EQ(items.progress().acknowledged(), 1u);
  EXPECT_TRUE(reply("a1", generated({1}, -9)));
  EXPECT_FALSE(standings.has_judged(0, "a1"));
  EXPECT_EQ(items[0].value.responses.front().loglikelihood(), -3);
  EXPECT_EQ(grant(), MachineNames{});
  EXPECT_TRUE(leases.empty());
}

pb::Response repair(const TokenIds& ids) {
  pb::Response response = generated(ids);
  response.add_repairable(0);
  return response;
}

pb::Response with_logprobs(uint32_t tokens, float value, bool continues = false) {
  pb::Response response = generated(TokenIds(tokens, 7));
  std::ranges::fill(*response.mutable_logprobs(), value);
  response.set_continues(continues);
  if (continues) response.clear_ending();
  return response;
}

TEST_F(DraftsTest, TheFirstVoterChecksARepairOfItsText) {
  ask_and_reply("a1", generated({1, 3}));
  ask_and_reply("b1", repair({1, 2}));
  ready({"c1", "d1", "e1", "f1", "g1"});
  ASSERT_EQ(grant(), MachineNames{"a1"});
  EXPECT_EQ(drafts_for("a1"), (Drafts{{1, 2}}));
  EXPECT_TRUE(items[0].needs_lot());
  reply("a1", generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(DraftsTest, ARepairWithAWrongTextIsCharged) {
  ask_and_reply("a1", generated({1, 2}));
  ask_and_reply("b1", repair({9}));
  ask_and_reply("a1", generated({1, 2}));
  ask_and_reply("c1", generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{"b1"});
}

TEST_F(DraftsTest, AfterTheLastRepairAThirdMachineDecidesWithoutACharge) {
  ask_and_reply("a1", generated({0}));
  for (uint32_t i = 1; i <= TextCheck::kMaxRepairs + 1; ++i) {
    ask_and_reply(i % 2 == 0 ? "a1" : "b1", repair({i}));
  }
  ask_and_reply("c1", generated({TextCheck::kMaxRepairs}));
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(DraftsTest, TheRightSumDoesNotExcuseGuessedOrMissingLogprobs) {
  tolerance = 0.43;
  ask_and_reply("a1", with_logprobs(100, -0.9F));
  ready({"b1"}, "B");
  ASSERT_EQ(grant(), MachineNames{"b1"});
  pb::Response echo = with_logprobs(100, -0.9F);
  echo.clear_logprobs();
  EXPECT_FALSE(reply("b1", echo));
  EXPECT_TRUE(reply("b1", with_logprobs(100, -0.5F)));
  ready({"c1"}, "B");
  ASSERT_EQ(grant(), MachineNames{"c1"});
  reply("c1", with_logprobs(100, -0.93F));
  EXPECT_EQ(charged(), MachineNames{"b1"});
}

class SegmentsTest : public DraftsTest {
 protected:
  SegmentsTest() : DraftsTest(2, 5000) {
    for (const char* machine : {"a1", "b1"})
      ask_and_reply(machine, with_logprobs(kSegmentTokens, -1, true));
    settling.continue_texts(now, effects);
  }
};

TEST_F(SegmentsTest, TheSameMachinesContinueAText) {
  EXPECT_EQ(items.progress().settled(), 0u);
  EXPECT_EQ(items.texts().open_tokens(), kSegmentTokens);
  ready({"c1", "d1", "e1", "f1", "g1"});
  ASSERT_EQ(grant(), MachineNames{"a1"});
  EXPECT_EQ(grants["a1"].items(0).prefix_size(), 4096);
  EXPECT_FALSE(reply("a1", with_logprobs(905, -1))) << "beyond the limit";
  EXPECT_FALSE(reply("a1", with_logprobs(900, -1, true))) << "a short segment";
  EXPECT_TRUE(reply("a1", with_logprobs(904, -1)));
  EXPECT_EQ(grant(), MachineNames{"b1"});
}

TEST_F(SegmentsTest, TheResultIsTheWholeTextWithTheVotesOfItsWeakestSegment) {
  pb::Response last = with_logprobs(4, -1);
  last.set_text_offset(3);
  give_back("b1");
  for (const char* machine : {"a1", "c1"}) ask_and_reply(machine, last);
  settling.continue_texts(now, effects);
  items.acknowledge(1);
  EXPECT_EQ(items.progress().acknowledged(), 0u);
  items.acknowledge(0);
  EXPECT_EQ(items.progress().acknowledged(), 1u);
  const pb::ItemResult result = item_result(items.outcome(0), {}, 2);
  EXPECT_EQ(result.responses(0).text(), "textext");
  EXPECT_EQ(result.responses(0).token_ids_size(), 4100);
  EXPECT_EQ(result.request_digest(), items[0].digest());
  EXPECT_EQ(result.votes_size(), 3);
  EXPECT_EQ(result.segment_votes(), 2u);
}

class LengthyTextsTest : public DraftsTest {
 protected:
  LengthyTextsTest() : DraftsTest(2, 32'768, 100) {}
};

TEST_F(LengthyTextsTest, ABatchIsRefilledAndChecksDoNotWaitForIt) {
  pb::TextCapacity capacity;
  capacity.set_texts(20);
  for (const char* machine : {"a1", "b1"}) {
    ready({machine});
    machines.speeds.note_capacity(machine, capacity);
    measure(machine, 40 * kGeneratedTokenCost);
  }
  ASSERT_EQ(grant(), (MachineNames{"a1", "b1"}));
  EXPECT_EQ(grants["a1"].items_size(), 20 + 5);
  EXPECT_EQ(grant(), MachineNames{});
  for (int text = 0; text < 3; ++text) {
    reply("a1", with_logprobs(2, -1));
    grants["a1"].mutable_items()->DeleteSubrange(0, 1);
  }
  ASSERT_EQ(grant(), (MachineNames{"a1", "b1"}));
  EXPECT_EQ(grants["a1"].items_size(), 3);
  EXPECT_EQ(drafts_for("b1"), (Drafts{{7, 7}}));
}

TEST_F(LengthyTextsTest, AnOwnerCountsWhileItsBatchYieldsVotes) {
  ready({"a1"});
  measure("a1", 40 * kGeneratedTokenCost);
  ASSERT_EQ(grant(), MachineNames{"a1"});
  const auto counts_after = [&](Duration time) {
    work_for("a1", time);
    look_at_owners();
    return owners.able().contains("a");
  };
  EXPECT_TRUE(counts_after(seconds(3072)));
  reply("a1", with_logprobs(2, -1));
  EXPECT_TRUE(counts_after(seconds(4095)));
  EXPECT_FALSE(counts_after(seconds(1)));
}

class OneLongTextTest : public DraftsTest {
 protected:
  static constexpr Duration kWait = seconds(30);

  OneLongTextTest() : DraftsTest(2, 32'768) {}

  // Why the text fails within this time; empty if it does not.
  std::string wait(Duration time) {
    EXPECT_FALSE(failing.settle_what_waited(now, effects));
    now += time;
    EXPECT_FALSE(failing.settle_what_waited(now, effects));
    settling.continue_texts(now, effects);
    return items.outcome(0).has_failed ? items.outcome(0).last_failure : "";
  }

  const pb::Response full_segment = with_logprobs(kSegmentTokens, -1, true);
  Failing failing{setting.redundancy, kWait, situation(), settling};
};

TEST_F(OneLongTextTest, WithoutAThirdMachineTheGeneratorChecksTheOtherText) {
  ask_and_reply("a1", generated({1, 3}));
  ask_and_reply("b1", generated({1, 2}));
  ASSERT_EQ(wait(kWait), "");
  ask_and_reply("a1", generated({1, 2}));
  EXPECT_EQ(drafts_for("a1"), (Drafts{{1, 2}}));
  EXPECT_EQ(items[0].votes_at_settling, 2u);
  EXPECT_EQ(charged(), MachineNames{});
}

TEST_F(OneLongTextTest, WithoutAThirdMachineALateRepairIsChecked) {
  ask_and_reply("a1", generated({1, 3}));
  ask("b1");
  leasing.close(lease_of("b1"));
  reply("b1", repair({1, 2}));
  ASSERT_EQ(wait(kWait), "");
  ask_and_reply("a1", generated({1, 2}));
  EXPECT_EQ(items[0].votes_at_settling, 2u);
}

TEST_F(DraftsTest, ALateAnswerSettlesNothingWhileAnotherMachineCanVote) {
  ask_and_reply("a1", generated({1, 2}));
  ask("b1");
  ready({"c1"});
  leasing.close(lease_of("b1"));
  reply("b1", generated({1, 2}));
  EXPECT_EQ(items[0].votes.size(), 2u);
  EXPECT_FALSE(items[0].is_settled());
}

TEST_F(DraftsTest, ARecalledAnswerSettlesNothing) {
  ask_and_reply("a1", generated({1, 2}));
  ask("b1");
  leasing.recall_item(items[0], effects);
  reply("b1", generated({1, 2}));
  EXPECT_FALSE(items[0].is_settled());
}

TEST_F(DraftsTest, ARecalledAnswerStillContradictsAVote) {
  ask_and_reply("a1", generated({1, 2}));
  ask("b1");
  leasing.recall_item(items[0], effects);
  reply("b1", generated({1, 2}, -900));
  EXPECT_TRUE(items[0].votes.disputed());
}

TEST_F(OneLongTextTest, AThirdMachineWithinTheQuorumWaitGetsTheGeneratorCharged) {
  ask_and_reply("a1", generated({9}));
  ask_and_reply("b1", generated({1, 2}));
  ASSERT_EQ(wait(kWait - seconds(1)), "");
  ask_and_reply("c1", generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{"a1"});
}

TEST_F(OneLongTextTest, MachinesThatKeepRefutingEachOtherFailTheItem) {
  ask_and_reply("a1", generated({0}));
  ask_and_reply("b1", generated({1}));
  ASSERT_EQ(wait(kWait), "");
  ask_and_reply("a1", generated({0}));
  EXPECT_THAT(wait(kWait), testing::HasSubstr("a1, b1 do not agree"));
}

TEST_F(OneLongTextTest, MachinesThatKeepGivingNewTextsFailTheItem) {
  ask_and_reply("a1", generated({0}));
  ask_and_reply("b1", generated({1}));
  for (uint32_t i = 0; i < TextCheck::kMaxRepairs; ++i) {
    ASSERT_EQ(wait(kWait), "");
    ask_and_reply(i % 2 == 0 ? "a1" : "b1", generated({i + 2}));
  }
  EXPECT_THAT(wait(kWait), testing::HasSubstr("a1, b1 do not agree"));
}

TEST_F(OneLongTextTest, ADisputedTextDoesNotWinBecauseTheOtherVoterHasLeft) {
  ask_and_reply("a1", full_segment);
  ASSERT_EQ(wait(kWait), "");
  ask_and_reply("a1", generated({1, 2}));
  ask_and_reply("b1", generated({9}));
  machines.leave("a1");
  ASSERT_EQ(wait(kWait), "");
  EXPECT_THAT(wait(kWait), testing::HasSubstr("a1, b1 do not agree"));
  EXPECT_FALSE(items[1].is_settled());
}

TEST_F(OneLongTextTest, ALoneWorkerWaitsOnceUntilAnotherHasVoted) {
  ask_and_reply("a1", full_segment);
  wait(kWait);
  ask_and_reply("a1", full_segment);
  wait({});
  ASSERT_EQ(items[1].votes_at_settling, 1u);
  ask_and_reply("a1", full_segment);
  arrive({"b1"});
  wait({});
  ready({"b1"});
  ASSERT_EQ(grant(), (MachineNames{"a1", "b1"})) << "a1 goes on while b1 checks";
  reply("b1", full_segment);
  ASSERT_EQ(items[2].votes_at_settling, 2u);
  settling.continue_texts(now, effects);
  machines.leave("b1");
  reply("a1", full_segment);
  ASSERT_EQ(items[3].votes.size(), 1u);
  wait(kWait - seconds(1));
  EXPECT_FALSE(items[3].is_settled());
}

// The only vote on the first of two segments is contradicted when the text is whole.
class ContradictedSegmentTest : public OneLongTextTest {
 protected:
  ContradictedSegmentTest() {
    ask("x1");
    leasing.close(lease_of("x1"));
    machines.leave("x1");
    ask_and_reply("a1", full_segment);
    wait(kWait);
    ask_and_reply("a1", with_logprobs(4, -1));
    wait({});
    for (const uint32_t index : {0u, 1u}) items.acknowledge(index);
    EXPECT_EQ(items.progress().acknowledged(), 1u);
    reply("x1", with_logprobs(kSegmentTokens, -9, true));
    settling.reopen_contradicted(now, effects);
    settling.continue_texts(now, effects);
    EXPECT_EQ(items.progress().open(), 1u);
  }
};

TEST_F(ContradictedSegmentTest, AThirdVoteConfirmsItAndTheLaterSegmentStays) {
  ask_and_reply("b1", full_segment);
  settling.continue_texts(now, effects);
  items.acknowledge(0);
  EXPECT_EQ(items.progress().acknowledged(), 1u);
  EXPECT_EQ(items.outcome(0).value.responses.front().tokens(), kSegmentTokens + 4);
  EXPECT_EQ(grant(), MachineNames{});
}

TEST_F(ContradictedSegmentTest, OtherTokensDropTheLaterSegment) {
  for (const char* machine : {"b1", "c1"}) ask_and_reply(machine, generated({1, 2}));
  settling.continue_texts(now, effects);
  EXPECT_EQ(items.outcome(0).value.responses.front().tokens(), 2u);
  EXPECT_FALSE(items.has(1));
}

TEST_F(OneLongTextTest, AStalledTextIsCopiedAndTheLoserChecksAtOnce) {
  ask("a1");
  ready({"b1"});
  work_for("a1", seconds(2000));
  EXPECT_EQ(grant(), MachineNames{});
  work_for("a1", seconds(2096));
  ASSERT_EQ(grant(), MachineNames{"b1"});
  reply("a1", generated({1, 2}));
  EXPECT_EQ(to_lease_id(effects.send.back().envelope.withdraw().lease()), lease_of("b1"));
  ASSERT_EQ(grant(), MachineNames{"b1"});
  EXPECT_EQ(drafts_for("b1"), (Drafts{{1, 2}}));
}

TEST_F(OneLongTextTest, AChosenVoterHasTimeToGenerate) {
  ask_and_reply("a1", generated({9}));
  ask_and_reply("b1", generated({8}));
  ask("c1");
  ready({"d1"});
  work_for("c1", seconds(3072));
  EXPECT_EQ(grant(), MachineNames{});
  work_for("c1", seconds(1100));
  EXPECT_EQ(grant(), MachineNames{"d1"});
}

// One machine has all texts in a lease that should take 410 s, and an equal one is idle.
class CopiedBatchTest : public DraftsTest {
 protected:
  CopiedBatchTest() : DraftsTest(2, 32'768, 4) {
    for (const char* machine : {"a1", "b1"}) {
      ready({machine});
      set_time_per_token(machine, milliseconds(100));
      grant();
    }
    work_for("a1", Lease::kExclusiveFor);
  }
  void set_time_per_token(const std::string& machine, Duration time) {
    for (int text = 0; text < 200; ++text)
      machines.note_text(machine, {.tokens = 1, .cost = kGeneratedTokenCost, .time = time});
  }
};

TEST_F(CopiedBatchTest, AnEqualMachineCopiesItOnlyWhenItIsOverdue) {
  EXPECT_EQ(grant(), MachineNames{});
  work_for("a1", seconds(600));
  EXPECT_EQ(grant(), MachineNames{"b1"});
}

TEST_F(CopiedBatchTest, AFasterMachineCopiesItAndTheOtherTextsContinue) {
  set_time_per_token("b1", milliseconds(10));
  ASSERT_EQ(grant(), MachineNames{"b1"});
  reply("b1", generated({1, 2}));
  EXPECT_NE(leases.find(lease_of("a1")), nullptr);
}

class UnmeasuredBatchTest : public DraftsTest {
 protected:
  UnmeasuredBatchTest() : DraftsTest(2, 32'768, 4) {}
};

TEST_F(UnmeasuredBatchTest, AnIdleMachineCopiesFromOneThatHoldsAllTextsAndAnswersNone) {
  ask("a1");
  ASSERT_EQ(leases.texts_of("a1"), 4u);
  ready({"b1"});
  work_for("a1", seconds(299));
  EXPECT_EQ(grant(), MachineNames{});
  work_for("a1", seconds(150));
  EXPECT_EQ(grant(), MachineNames{"b1"});
}

class ThreeVotesDraftsTest : public DraftsTest {
 protected:
  ThreeVotesDraftsTest() : DraftsTest(3) {}
};

TEST_F(ThreeVotesDraftsTest, CheckersThatRejectAtOnceEndWithOneText) {
  ask_and_reply("a1", generated({9}));
  ready({"b1", "c1"});
  ASSERT_EQ(grant(), (MachineNames{"b1", "c1"}));
  reply("b1", generated({1, 2}));
  reply("c1", generated({1, 3}));
  ASSERT_EQ(grant(), MachineNames{"c1"});
  EXPECT_EQ(drafts_for("c1"), (Drafts{{9}, {1, 2}}));
  reply("c1", generated({1, 2}, -3, false));
  ask_and_reply("d1", generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{"a1"});
}

TEST_F(ThreeVotesDraftsTest, AcceptingATextAtTheEdgeOfTheToleranceIsNotCharged) {
  ask_and_reply("a1", generated({1, 3}));
  ask_and_reply("b1", generated({1, 3}, -3, false));
  for (const char* machine : {"c1", "d1", "e1"}) ask_and_reply(machine, generated({1, 2}));
  EXPECT_EQ(charged(), MachineNames{"a1"});
}

}  // namespace
}  // namespace muster::roles::coordinator
