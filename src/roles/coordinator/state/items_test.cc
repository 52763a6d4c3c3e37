// What is derived of the items is always what they are: after each call it is counted anew.
#include "roles/coordinator/state/items.h"

#include <gtest/gtest.h>

#include "base/digest.h"

namespace muster::roles::coordinator {
namespace {

using Indices = ItemIndices;

std::vector<pb::Response> answer(double loglikelihood) {
  pb::Response out;
  out.set_loglikelihood(loglikelihood);
  out.set_margin(1);
  out.set_tokens(4);
  return {out};
}

Vote vote(const std::string& machine, double loglikelihood, const std::string& its_class = "A") {
  return {machine, machine + "'s owner", sha256(machine), its_class, answer(loglikelihood)};
}

class ItemsTest : public ::testing::Test {
 protected:
  explicit ItemsTest(size_t redundancy = 2)
      : items(redundancy, LoneVoters::kProven, [this](const std::string&) { return is_trusted; }) {
    freeze(3, "some text");
  }
  ~ItemsTest() override { items.check(); }

  void freeze(int64_t count, const std::string& text) {
    auto tasks = std::make_shared<FrozenTasks>();
    tasks->push_back({.task = "task"});
    for (int64_t i = 0; i < count; ++i) {
      eval::Item& item = tasks->back().items.emplace_back();
      item.doc_id = 10 + i;
      item.requests.push_back({text, " yes"});
      item.requests.push_back({text, " no"});
    }
    Rng rng(1);
    items.freeze(tasks, rng);
  }
  ItemVotes::Added add(uint32_t index, const Vote& vote) {
    const auto added = items.vote(index, vote);
    items.check();
    return added;
  }

  bool is_trusted = false;
  Items items;
};

TEST_F(ItemsTest, WantVotesUntilSoManyAgree) {
  EXPECT_EQ(items.demand().wanting(), (Indices{0, 1, 2}));
  EXPECT_EQ(items.demand().votes_wanted(), 6u);
  EXPECT_EQ(add(1, vote("a", -3)), ItemVotes::Added::kNew);
  EXPECT_EQ(add(1, vote("a", -3)), ItemVotes::Added::kRepeat);
  EXPECT_EQ(items[1].needed, 1u);
  add(1, vote("b", -3));
  EXPECT_EQ(items.demand().wanting(), (Indices{0, 2}));
  EXPECT_EQ(items.progress().settled(), 0u) << "whoever asks for it settles it";
  items.settle(1, vote("", -3), 2);
  EXPECT_EQ(items.progress().settled(), 1u);
  EXPECT_EQ(items.progress().acknowledged(), 0u);
  items.acknowledge(1);
  items.acknowledge(1);
  EXPECT_EQ(items.progress().acknowledged(), 1u);
}

class FiveMustAgreeTest : public ItemsTest {
 protected:
  FiveMustAgreeTest() : ItemsTest(5) {}
};

TEST_F(FiveMustAgreeTest, AnotherIsAskedWhereOneOfFiveIsWrong) {
  for (const char* machine : {"a", "b", "c", "d"}) add(0, vote(machine, -3));
  add(0, vote("liar", -9));
  EXPECT_EQ(items[0].needed, 1u);
  add(0, vote("e", -3));
  EXPECT_EQ(items[0].needed, 0u);
}

TEST_F(FiveMustAgreeTest, NobodyIsAskedOnceNineHaveVoted) {
  for (int i = 1; i < 9; ++i) add(0, vote("m" + std::to_string(i), -i));
  EXPECT_EQ(items[0].needed, 4u);
  add(0, vote("m9", -9));
  EXPECT_EQ(items.demand().wanting(), (Indices{1, 2}));
}

TEST_F(ItemsTest, DrawTheNextVoterWhereAnswersDifferOrAnAttemptFailed) {
  add(0, vote("a", -3));
  EXPECT_EQ(items.demand().by_lot(), Indices{});
  add(0, vote("b", -4));
  items.fail(2, "c", 0, "out of memory");
  EXPECT_EQ(items.demand().by_lot(), (Indices{0, 2}));
  items.choose(0, "d", Instant() + seconds(30));
  EXPECT_EQ(items[0].chosen, "d");
  items.settle(0, vote("", -3), 2);
  EXPECT_EQ(items.demand().by_lot(), Indices{2});
}

TEST_F(ItemsTest, ExcludeAMachineAfterTwoFailuresOnOneAlone) {
  items.fail(0, "a", 0, "in a list");
  items.fail(0, "a", 1, "alone");
  EXPECT_FALSE(items[0].excludes("a"));
  items.fail(0, "a", 1, "alone again");
  EXPECT_TRUE(items[0].excludes("a"));
  EXPECT_EQ(items[0].excluded(), (std::set<std::string>{"a"}));
  EXPECT_EQ(items[0].last_failure, "alone again");
}

TEST_F(ItemsTest, AreProvisionalWhileATrustedAnswerIsEnough) {
  add(0, vote("a", -3));
  EXPECT_EQ(items.demand().provisional(), 0u);
  is_trusted = true;
  items.recount_votes_of("a");
  EXPECT_TRUE(items[0].provisional);
  EXPECT_EQ(items.demand().wanting(), (Indices{1, 2}));
  is_trusted = false;
  items.recount_votes_of("b");
  EXPECT_TRUE(items[0].provisional) << "b has not voted on it";
  items.recount_votes_of("a");
  EXPECT_EQ(items.demand().provisional(), 0u);
  EXPECT_EQ(items.demand().wanting(), (Indices{0, 1, 2}));
}

TEST_F(ItemsTest, AVoteThatIsDistrustedIsWantedAgain) {
  add(0, vote("a", -3));
  EXPECT_TRUE(items.distrust(0, "a"));
  EXPECT_FALSE(items.distrust(1, "a")) << "it had not voted";
  EXPECT_EQ(items[0].needed, 2u);
  EXPECT_EQ(add(0, vote("a", -3)), ItemVotes::Added::kRepeat);
  add(1, vote("a", -3));
  EXPECT_EQ(items[1].needed, 2u) << "its later vote counts for nothing either";
}

TEST_F(ItemsTest, ALateVoteCountsWhenItIsAccepted) {
  Vote late = vote("a", -3);
  late.is_late = true;
  add(0, late);
  EXPECT_EQ(items[0].needed, 2u);
  items.end_wait(0);
  EXPECT_EQ(items[0].needed, 1u);
}

TEST_F(ItemsTest, VotesOfOneOwnerCountOnceOrEach) {
  items.set_distinct_owners(true);
  Vote other = vote("b", -3);
  other.owner = "a's owner";
  add(0, vote("a", -3));
  add(0, other);
  EXPECT_EQ(items[0].needed, 1u);
  items.recount(0, true);
  EXPECT_EQ(items[0].needed, 0u);
  EXPECT_FALSE(items.rules_of(items[0]).distinct_owners);
  items.recount(0, false);
  EXPECT_EQ(items[0].needed, 1u);
}

}  // namespace
}  // namespace muster::roles::coordinator
