// One machine can neither raise nor lower an item's tolerance, nor decide a near tie, nor get an
// honest machine charged.
#include "roles/coordinator/voting/tolerance.h"

#include <gtest/gtest.h>

#include "roles/coordinator/voting/decision.h"

namespace muster::roles::coordinator {
namespace {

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

VoteCount count_of(const std::vector<Vote>& all, const VotingRules& rules = {}) {
  return decide({all}, rules);
}

// How a further vote is judged once the first of `earlier` has given the value.
Judgement judge_after(const std::vector<Vote>& earlier, const Vote& further) {
  Vote value = earlier.front();
  value.tolerance = count_of(earlier).tolerance;
  Ballot ballot{earlier};
  ballot.votes.push_back(further);
  return decide(ballot, {}, {&value, 2}).judge(ballot.votes.back());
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
  for (const Case& one : cases) EXPECT_EQ(count_of(one.votes).tolerance, one.tolerance) << one.name;
}

TEST(Tolerance, ScalesWithTheTokens) {
  EXPECT_EQ(count_of({vote("a", 0.1, {-1}), vote("b", 0.1, {-1.19})}).missing, 0U);
  EXPECT_EQ(count_of({vote("a", 0.1, {-1}), vote("b", 0.1, {-1.21})}).missing, 1U);
}

TEST(NearTie, GetsAThirdVoteThatDecidesAndNobodyIsCharged) {
  const Vote honest = vote("a", 0.1, {-1, -1.1}), swapper = vote("b", 0.1, {-1.1, -1});
  const Vote third = vote("c", 0.1, {-1.02, -1.08});
  EXPECT_EQ(count_of({honest, swapper}).missing, 1U);
  EXPECT_FALSE(count_of({honest, swapper}).is_contradicted);
  const Ballot ballot{{honest, swapper, third}};
  const Decision decision = decide(ballot, {});
  ASSERT_EQ(decision.missing, 0U);
  for (const Vote* winner : decision.supporters) EXPECT_NE(winner->machine, "b");
  EXPECT_TRUE(judge_after({honest, third}, swapper).agrees);
}

TEST(NearTie, SettlesWhenNobodyElseCanVoteOrThreeVotesDiffer) {
  const Vote a = vote("a", 0.1, {-1, -1.1, -1.1}), b = vote("b", 0.1, {-1.1, -1, -1.1});
  EXPECT_EQ(count_of({a, b}, {.accepts_near_ties = true}).missing, 0U);
  EXPECT_EQ(count_of({a, b, vote("c", 0.1, {-1.1, -1.1, -1})}).missing, 0U);
}

TEST(Judging, ASwapBeyondTheToleranceIsOutvotedWhateverItClaims) {
  const std::vector<Vote> earlier = {vote("a", 0.1, {-1, -2}), vote("b", 0.1, {-1.05, -2})};
  for (const double claimed : {0.0, 0.1, 99.0}) {
    EXPECT_TRUE(judge_after(earlier, vote("c", claimed, {-2, -1})).is_outvoted) << claimed;
  }
}

TEST(Judging, AValueAtTheEdgeOfTheToleranceGetsNoHonestMachineCharged) {
  const std::vector<Vote> earlier = {vote("liar", 0.1, {-1.19}), vote("a", 0.1, {-1})};
  const Judgement judgement = judge_after(earlier, vote("b", 0.1, {-0.9}));
  EXPECT_FALSE(judgement.agrees);
  EXPECT_FALSE(judgement.is_outvoted);
}

TEST(Judging, ALoweredToleranceDoesNotApplyToALaterVote) {
  const std::vector<Vote> earlier = {vote("a", 0.1, {-1}), vote("liar", 0, {-1})};
  EXPECT_TRUE(judge_after(earlier, vote("b", 0.1, {-1.1})).agrees);
}

TEST(Judging, WorkersThatMeasureNothingOutvoteOnlyBeyondABound) {
  const std::vector<Vote> earlier = {vote("a", 0, {-1}), vote("b", 0, {-1})};
  EXPECT_FALSE(judge_after(earlier, vote("c", 1e-3, {-1.001})).is_outvoted);
  EXPECT_TRUE(judge_after(earlier, vote("c", 0, {-1.001})).is_outvoted);
  EXPECT_TRUE(judge_after(earlier, vote("c", 99, {-1.03})).is_outvoted);
}

}  // namespace
}  // namespace muster::roles::coordinator
