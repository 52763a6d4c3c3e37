// One machine can neither raise nor lower an item's tolerance, nor decide a near tie, nor get an
// honest machine charged.
#include "roles/coordinator/voting/tolerance.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/judging.h"

namespace muster::roles::coordinator {
namespace {

VotingRules rules() { return {.classes = {"approximate"}}; }

// The machine's name starts with its owner's. Each response has one token.
Vote vote(const std::string& machine, double tolerance, const std::vector<double>& values = {-1}) {
  Vote out{machine, machine.substr(0, 1), sha256(machine), "approximate"};
  for (const double value : values) {
    out.responses.emplace_back().set_loglikelihood(value);
    out.responses.back().set_tokens(1);
  }
  out.tolerance = tolerance;
  eval::Item item;
  item.requests.resize(values.size());
  item.lengths.assign(values.size(), 1);
  out.choices = choices_of(item, out.responses);
  return out;
}

ItemVotes votes_of(const std::vector<Vote>& all) {
  ItemVotes votes;
  for (const Vote& one : all) votes.add(one, rules());
  votes.check(rules());
  return votes;
}

// An item that the first of these votes gave the value.
Item settled(const std::vector<Vote>& all) {
  Item item{.votes = votes_of(all), .value = all.front(), .votes_at_settling = 2};
  item.value.tolerance = item.votes.tolerance();
  return item;
}

TEST(Tolerance, IsTheLowerMedianOfTheMeasurements) {
  struct Case {
    const char* name;
    std::vector<Vote> votes;
    double tolerance;
  };
  const std::vector<Case> cases = {
      {"nobody measured", {vote("a", 0), vote("b", 0)}, 1e-4},
      {"a negative measurement", {vote("a", -1), vote("b", 0.1)}, 1e-4},
      {"one of two is too large", {vote("a", 0.1), vote("b", 99)}, 0.1},
      {"one of three is too large", {vote("a", 0.1), vote("b", 0.12), vote("c", 99)}, 0.12},
      {"one of three is too small", {vote("a", 0.1), vote("b", 0.12), vote("c", 0)}, 0.1},
      {"the other owner's is too small", {vote("a1", 0.1), vote("a2", 0.12), vote("b", 0)}, 0.1},
      {"one of three owners has most machines",
       {vote("a1", 99), vote("a2", 99), vote("a3", 99), vote("b", 0.1), vote("c", 0.12)},
       0.12},
  };
  for (const Case& one : cases)
    EXPECT_EQ(votes_of(one.votes).tolerance(), one.tolerance) << one.name;
}

TEST(Tolerance, ScalesWithTheTokens) {
  EXPECT_TRUE(votes_of({vote("a", 0.1, {-1}), vote("b", 0.1, {-1.19})}).settled_by(2, rules()));
  EXPECT_FALSE(votes_of({vote("a", 0.1, {-1}), vote("b", 0.1, {-1.21})}).settled_by(2, rules()));
}

TEST(NearTie, GetsAThirdVoteThatDecidesAndNobodyIsCharged) {
  const Vote honest = vote("a", 0.1, {-1, -1.1}), swapper = vote("b", 0.1, {-1.1, -1});
  const Vote third = vote("c", 0.1, {-1.02, -1.08});
  ItemVotes votes = votes_of({honest, swapper});
  EXPECT_FALSE(votes.settled_by(2, rules()));
  EXPECT_EQ(votes.wanted(2), 1U);
  votes.add(third, rules());
  const auto winners = votes.settled_by(2, rules());
  ASSERT_TRUE(winners);
  for (const Vote* winner : *winners) EXPECT_NE(winner->machine, "b");
  EXPECT_TRUE(judgement_of(settled({honest, swapper, third}), swapper).agrees);
}

TEST(NearTie, SettlesWhenNobodyElseCanVoteOrThreeVotesDiffer) {
  const Vote a = vote("a", 0.1, {-1, -1.1, -1.1}), b = vote("b", 0.1, {-1.1, -1, -1.1});
  ItemVotes votes = votes_of({a, b});
  votes.accept_near_ties(rules());
  EXPECT_TRUE(votes.settled_by(2, rules()));
  EXPECT_TRUE(votes_of({a, b, vote("c", 0.1, {-1.1, -1.1, -1})}).settled_by(2, rules()));
}

TEST(Judging, ASwapBeyondTheToleranceIsOutvotedWhateverItClaims) {
  const Item item = settled({vote("a", 0.1, {-1, -2}), vote("b", 0.1, {-1.05, -2})});
  for (const double claimed : {0.0, 0.1, 99.0}) {
    EXPECT_TRUE(judgement_of(item, vote("c", claimed, {-2, -1})).is_outvoted) << claimed;
  }
}

TEST(Judging, AValueAtTheEdgeOfTheToleranceGetsNoHonestMachineCharged) {
  const Item item = settled({vote("liar", 0.1, {-1.19}), vote("a", 0.1, {-1})});
  const Judgement judgement = judgement_of(item, vote("b", 0.1, {-0.9}));
  EXPECT_FALSE(judgement.agrees);
  EXPECT_FALSE(judgement.is_outvoted);
}

TEST(Judging, ALoweredToleranceDoesNotApplyToALaterVote) {
  const Item item = settled({vote("a", 0.1, {-1}), vote("liar", 0, {-1})});
  EXPECT_TRUE(judgement_of(item, vote("b", 0.1, {-1.1})).agrees);
}

TEST(Judging, WorkersThatMeasureNothingOutvoteOnlyBeyondABound) {
  const Item item = settled({vote("a", 0, {-1}), vote("b", 0, {-1})});
  EXPECT_FALSE(judgement_of(item, vote("c", 1e-3, {-1.001})).is_outvoted);
  EXPECT_TRUE(judgement_of(item, vote("c", 0, {-1.001})).is_outvoted);
  EXPECT_TRUE(judgement_of(item, vote("c", 99, {-1.03})).is_outvoted);
}

}  // namespace
}  // namespace muster::roles::coordinator
