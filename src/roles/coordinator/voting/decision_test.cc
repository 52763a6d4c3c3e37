#include "roles/coordinator/voting/decision.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <tuple>

#include "base/rng.h"
#include "roles/coordinator/voting/item_votes.h"

namespace muster::roles::coordinator {
namespace {

using MachineList = std::vector<std::string>;

// The machine's name starts with its owner's.
Vote number(const std::string& machine, double loglikelihood, const std::string& its_class = "A") {
  pb::Response response;
  response.set_loglikelihood(loglikelihood);
  response.set_margin(1);
  response.set_tokens(4);
  return {machine, machine.substr(0, 1), sha256(machine), its_class, {response}};
}

// Texts are one token long. A machine that passes over the first draft may find it repairable.
Vote text(const std::string& machine, uint64_t lease, uint32_t token,
          const std::vector<uint32_t>& drafts = {}, bool repairs = false) {
  const auto response_of = [](uint32_t id) {
    pb::Response response;
    response.add_token_ids(id);
    response.set_tokens(1);
    response.set_is_greedy(true);
    return response;
  };
  pb::Response response = response_of(token);
  if (repairs) response.add_repairable(0);
  Vote vote{
      machine, machine.substr(0, 1), sha256(machine + std::to_string(lease)), "A", {response}};
  vote.text = tokens_hash(response);
  vote.turn = {1, lease};
  for (const uint32_t draft : drafts) vote.drafts.push_back(tokens_hash(response_of(draft)));
  return vote;
}

MachineList machines_of(const std::vector<const Vote*>& votes) {
  MachineList machines;
  machines.reserve(votes.size());
  for (const Vote* vote : votes) machines.push_back(vote->machine);
  return machines;
}

// The machines that settle the item, the one that gives the value first. Empty: it stays open.
MachineList winners(const Ballot& ballot, const VotingRules& rules = {}) {
  const Decision decision = decide(ballot, rules);
  return decision.missing == 0 ? machines_of(decision.supporters) : MachineList();
}

// ---- The order of facts.

Vote draw_vote(Rng& rng, uint64_t lease, bool generates) {
  const MachineList machines = {"a1", "a2", "b1", "b2", "c1", "d1"};
  const std::string& machine = machines[rng.below(machines.size())];
  const auto token = [&] { return static_cast<uint32_t>(1 + rng.below(3)); };
  std::vector<uint32_t> drafts(rng.below(3));
  std::ranges::generate(drafts, token);
  const uint32_t own = token();
  Vote vote = generates ? text(machine, lease, own, drafts, rng.below(3) == 0)
                        : number(machine, own == 3 ? -9 : -1 - 1e-5 * own);
  vote.digest = sha256(std::to_string(rng.next()));
  vote.turn = {1, lease};
  vote.numeric_class = rng.below(2) == 0 ? "A" : "approximate";
  vote.choices = generates ? 0 : rng.below(4) / 3;
  vote.is_late = rng.below(5) == 0;
  vote.is_reused = rng.below(5) == 0;
  vote.lot = rng.next();
  return vote;
}

using Fact = std::function<void(ItemVotes&)>;

std::vector<Fact> draw_facts(Rng& rng) {
  std::vector<Fact> facts;
  const bool generates = rng.below(2) == 0;
  for (uint64_t lease = 1 + rng.below(8); lease > 0; --lease) {
    const Vote vote = draw_vote(rng, lease, generates);
    facts.emplace_back([=](ItemVotes& item) { item.add(vote); });
    if (rng.below(6) == 0) facts.push_back(facts.back());
    if (rng.below(8) == 0)
      facts.emplace_back([=](ItemVotes& item) { item.distrust(vote.machine); });
    if (rng.below(30) == 0)
      facts.emplace_back([=](ItemVotes& item) { item.add_objector(vote.machine); });
  }
  return facts;
}

// All that the facts come to, when they arrive in this order.
auto outcome_of(const std::vector<Fact>& facts, const VotingRules& rules) {
  ItemVotes item;
  for (const Fact& fact : facts) {
    fact(item);
    item.recount(rules);
  }
  const Decision decision = decide(item.ballot(), rules);
  EXPECT_EQ(item.count(), VoteCount(decision));
  std::vector<std::tuple<Digest, bool, bool, bool>> judgements;
  for (const Vote* vote : decision.standing) {
    const Judgement judgement = decision.judge(*vote);
    judgements.emplace_back(vote->digest, judgement.agrees, judgement.is_outvoted,
                            judgement.is_contested);
  }
  return std::tuple(item.count(), machines_of(decision.supporters), machines_of(decision.repaired),
                    decision.leading_owners, judgements);
}

TEST(Decision, DoesNotDependOnTheOrderOfTheFacts) {
  size_t settled = 0, disputed = 0, repaired = 0, lone = 0;
  for (uint64_t seed = 0; seed < 3000; ++seed) {
    Rng rng(seed);
    std::vector<Fact> facts = draw_facts(rng);
    const VotingRules rules{.votes = 1 + rng.below(3),
                            .distinct_owners = rng.below(2) == 0,
                            .counts_late = rng.below(4) == 0,
                            .accepts_near_ties = rng.below(4) == 0,
                            .first_class = rng.below(2) == 0 ? "A" : "",
                            .stands_alone = [](const Vote& vote) { return vote.machine == "a1"; }};
    const auto first = outcome_of(facts, rules);
    for (int order = 0; order < 6; ++order) {
      for (size_t i = facts.size(); i > 1; --i) std::swap(facts[i - 1], facts[rng.below(i)]);
      ASSERT_TRUE(outcome_of(facts, rules) == first) << "seed " << seed;
    }
    const VoteCount& count = std::get<VoteCount>(first);
    settled += count.missing == 0 ? 1 : 0;
    disputed += count.is_disputed ? 1 : 0;
    repaired += count.was_repaired ? 1 : 0;
    lone += count.is_lone ? 1 : 0;
  }
  EXPECT_GT(std::min({settled, disputed, repaired, lone}), 30U) << "too few cases of some kind";
}

// ---- Classes.

TEST(Decision, TheFirstClassGivesTheValueIfItIsAmongTheSupporters) {
  const Vote b = number("b", -1, "B"), c = number("c", -1, "C");
  const VotingRules rules{.first_class = "A"};
  EXPECT_EQ(winners({{b, number("a", -1.0001), c}}, rules).front(), "a");
  EXPECT_EQ(winners({{b, c}}, rules).size(), 2U) << "no vote of that class is waited for";
  const Ballot outvoted{{number("a", -7), b, c}};
  const Decision decision = decide(outvoted, rules);
  EXPECT_EQ(decision.missing, 0U);
  EXPECT_TRUE(decision.judge(outvoted.votes[0]).is_charged);
}

TEST(Decision, TheLotGivesTheValueAmongOtherClasses) {
  for (const uint64_t lot : {0, 2}) {
    Ballot ballot{{number("a", -1), number("b", -1.0001, "invented")}};
    ballot.votes[0].lot = 1;
    ballot.votes[1].lot = lot;
    EXPECT_EQ(winners(ballot).front(), lot == 0 ? "a" : "b");
  }
}

// ---- Contradictions.

TEST(Decision, AContradictedItemNeedsAMajorityWhateverTheRedundancy) {
  const VotingRules one{.votes = 1, .stands_alone = [](const Vote&) { return true; }};
  Ballot ballot{{number("a", -1), number("b", -9)}};
  EXPECT_EQ(decide(ballot, one).missing, 1U);
  EXPECT_FALSE(decide(ballot, one).is_lone);
  ballot.votes.push_back(number("c", -9));
  ballot.votes.push_back(number("d", -1));
  EXPECT_EQ(decide(ballot, one).missing, 1U) << "two against two";
  ballot.votes.push_back(number("e", -1));
  EXPECT_EQ(winners(ballot, one).size(), 3U);
}

TEST(Decision, ADistrustedMachineContradictsNothing) {
  Ballot ballot{{number("a", -1), number("b", -9)}, {"b"}, {"b"}};
  EXPECT_EQ(winners(ballot, {.votes = 1}), MachineList{"a"});
  ballot.objectors.insert("c");
  EXPECT_EQ(winners(ballot, {.votes = 1}), MachineList{});
}

TEST(Decision, AVoteThatWasReplacedStillContradicts) {
  const Ballot ballot{{text("a", 1, 1), text("b", 2, 2, {1}), text("b", 3, 3)}};
  EXPECT_TRUE(decide(ballot, {.votes = 1}).is_contradicted);
  EXPECT_EQ(winners(ballot, {.votes = 1}), MachineList{});
}

TEST(Decision, NeitherANearTieNorARepairContradictsAText) {
  EXPECT_FALSE(decide({{text("a", 1, 1), text("b", 2, 2)}}, {}).is_contradicted);
  Ballot ballot{{text("a", 1, 1), text("b", 2, 2, {1}, true)}};
  const Decision decision = decide(ballot, {});
  EXPECT_FALSE(decision.is_contradicted);
  EXPECT_EQ(machines_of(decision.repaired), MachineList{"a"});
  ballot.votes.push_back(text("a", 3, 2, {2}));
  EXPECT_EQ(winners(ballot).size(), 2U);
}

TEST(Decision, ARepairHoldsAfterItsMachineHasRepairedAnotherText) {
  const Ballot ballot{{text("a", 1, 1), text("b", 2, 2), text("c", 3, 3, {1}, /*repairs=*/true),
                       text("c", 4, 4, {2}, /*repairs=*/true)}};
  const Decision decision = decide(ballot, {});
  EXPECT_EQ(machines_of(decision.standing), MachineList{"c"});
  EXPECT_EQ(machines_of(decision.repaired), (MachineList{"a", "b"}));
}

TEST(Decision, ATextOfOtherBytesOfTheModelIsRepairedAndStillContradicts) {
  Ballot ballot{{text("a", 1, 1), text("b", 2, 2, {1}, /*repairs=*/true)}};
  ballot.votes[0].model_digest = "other";
  ballot.votes[1].model_digest = "right";
  const Decision decision = decide(ballot, {});
  EXPECT_EQ(machines_of(decision.standing), MachineList{"b"});
  EXPECT_EQ(machines_of(decision.repaired), MachineList{"a"});
  EXPECT_TRUE(decision.is_contradicted);
}

TEST(Decision, OtherBytesOfTheModelContradict) {
  Ballot ballot{{number("a", -3), number("b", -3)}};
  ballot.votes[0].model_digest = "one";
  ballot.votes[1].model_digest = "another";
  EXPECT_TRUE(decide(ballot, {}).is_disputed);
  EXPECT_EQ(decide(ballot, {}).missing, 1U);
}

// ---- Whose votes count.

TEST(Decision, TheLeadingAnswersHaveTheMostMachinesBehindThem) {
  using Leading = std::set<std::set<std::string>>;
  Ballot ballot{{number("a", -1), number("b", -2)}};
  EXPECT_EQ(decide(ballot, {}).leading_owners, (Leading{{"a"}, {"b"}}));
  ballot.votes.push_back(number("c", -2));
  EXPECT_EQ(decide(ballot, {}).leading_owners, (Leading{{"b", "c"}}));
}

TEST(Decision, MachinesOfOneOwnerDoNotOutvoteOwnersWhoAgree) {
  const VotingRules three{.votes = 3};
  Ballot ballot{{number("a1", -9), number("a2", -9), number("a3", -9), number("b1", -1)}};
  EXPECT_EQ(winners(ballot, three).at(0)[0], 'a') << "one against one: machines count";
  ballot.votes.push_back(number("c1", -1));
  EXPECT_EQ(decide(ballot, three).missing, 1U) << "of those who agree with b and c";
  ballot.votes.push_back(number("b2", -1));
  EXPECT_NE(winners(ballot, three).at(0)[0], 'a');
}

TEST(Decision, ALateVoteSettlesNothingUntilNobodyElseCanVote) {
  Ballot ballot{{number("a", -3), number("b", -3)}};
  ballot.votes[0].is_late = true;
  EXPECT_EQ(decide(ballot, {}).missing, 1U);
  ballot.votes.push_back(number("c", -5));
  EXPECT_EQ(winners(ballot), MachineList{});
  EXPECT_EQ(winners(ballot, {.counts_late = true}).size(), 2U);
}

TEST(ItemVotes, TakeOneVotePerTurnAndTenVoters) {
  ItemVotes item;
  EXPECT_EQ(item.add(text("a", 1, 1)), ItemVotes::Added::kNew);
  Vote second = text("a", 1, 2);
  second.digest = sha256("another record");
  EXPECT_EQ(item.add(second), ItemVotes::Added::kRepeat);
  for (const char* name : {"b", "c", "d", "e", "f", "g", "h", "i", "j"})
    EXPECT_EQ(item.add(text(name, 2, 1)), ItemVotes::Added::kNew);
  EXPECT_EQ(item.add(text("k", 3, 1)), ItemVotes::Added::kTooMany);
  EXPECT_TRUE(item.distrust("a"));
  EXPECT_EQ(item.add(text("k", 3, 1)), ItemVotes::Added::kNew);
}

TEST(ItemVotes, KeepTheVoteOfADistrustedMachineAndDoNotAskItAgain) {
  ItemVotes item;
  item.add(number("a", -1));
  item.add(number("b", -9));
  EXPECT_TRUE(item.distrust("b"));
  item.recount({});
  EXPECT_FALSE(item.disputed());
  EXPECT_TRUE(item.has("b"));
  EXPECT_EQ(item.size(), 1U);
  EXPECT_EQ(item.ballot().votes.size(), 2U);
}

}  // namespace
}  // namespace muster::roles::coordinator
