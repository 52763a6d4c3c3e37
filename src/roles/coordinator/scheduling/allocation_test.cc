#include "roles/coordinator/scheduling/allocation.h"

#include <algorithm>

#include "roles/coordinator/scheduling/stragglers.h"
#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

using Indices = std::vector<uint32_t>;
using Names = std::vector<std::string>;

class AllocationTest : public SituationStage {
 protected:
  using SituationStage::SituationStage;

  size_t places(const std::string& machine, uint32_t index = 0) {
    return coordinator::places(situation(), machine, items[index]);
  }
  std::optional<Lease> next_lease(const std::string& machine, uint64_t seed = 1) {
    Rng rng(seed);
    const Pace pace(situation(), now);
    return Allocator(situation(), pace, now).next_lease(machine, rng);
  }
  // The items of a list that the machine would get; none: it would get no list.
  Indices shard(const std::string& machine, uint64_t seed = 1) {
    const auto lease = next_lease(machine, seed);
    return lease ? lease->items : Indices{};
  }
  std::optional<Lease> copy_for(const std::string& machine) {
    const Pace pace(situation(), now);
    return Stragglers(situation(), pace, now).copy_for(machine);
  }
  Indices to_copy(const std::string& machine) { return copy_for(machine).value_or(Lease()).items; }
  bool is_useful(const std::string& machine) {
    return coordinator::is_useful(situation(), machine);
  }
  size_t wanted() { return machines_wanted(situation(), now); }
  Names released() { return coordinator::released(situation(), now); }
};

// ---- Places.

TEST_F(AllocationTest, AnotherClassGivesTheLastVoteOnlyWhenItHasNothingElseToDo) {
  ready({"a1", "b1"});
  ready({"x1", "y1"}, "B");
  ASSERT_EQ(machines.first_class(), "A");
  for (const uint32_t i : {0u, 1u, 2u}) vote(i, "y1");
  for (uint64_t seed = 0; seed < 20; ++seed) EXPECT_EQ(shard("x1", seed), Indices{3});
  vote(3, "x1");
  EXPECT_NE(shard("x1"), Indices{});
}

TEST_F(AllocationTest, WhereAVoterIsDrawnOnlyHeHasAPlace) {
  ready({"a1", "b1", "c1"});
  vote(0, "a1", -3);
  vote(0, "b1", -5);
  EXPECT_EQ(places("c1"), 0u) << "nobody is drawn yet";
  items.choose(0, "c1", now);
  EXPECT_EQ(places("c1"), 1u);
  EXPECT_EQ(places("a1"), 0u);
  hold("b1", {0});
  EXPECT_EQ(places("c1"), 2u) << "whoever else is still at it";
  EXPECT_EQ(places("c1", 1), 2u) << "nobody is drawn for another item";
}

class AdaptiveAllocationTest : public AllocationTest {
 protected:
  AdaptiveAllocationTest() : AllocationTest({.items = 100, .lone_voters = LoneVoters::kProven}) {}
};

TEST_F(AdaptiveAllocationTest, WhoMayAnswerAloneIsLeftAloneBeItACheck) {
  ready({"a1", "c1"});
  trust("a1");
  Indices all(items.size());
  for (uint32_t i = 0; i < all.size(); ++i) all[i] = i;
  hold("a1", all);
  ASSERT_TRUE(std::any_of(items.begin(), items.end(), [](auto& item) { return item.is_check; }));
  for (uint32_t i : all) EXPECT_EQ(places("c1", i), 0u) << i;
  const Situation others{items, leases, machines, owners, standings};
  EXPECT_EQ(coordinator::places(others, "c1", items[0]), 2u) << "--redundancy 2";
  vote(0, "d1", -3);
  vote(0, "e1", -5);
  items.choose(0, "c1", now);
  EXPECT_GT(places("c1"), 0u) << "answers do not agree";
}

TEST_F(AdaptiveAllocationTest, WhoIsNotTrustedIsNotLeftAlone) {
  ready({"a1", "c1"});
  hold("a1", {0});
  EXPECT_EQ(places("c1"), 2u);
}

// ---- Lists of items.

TEST_F(AllocationTest, AListBeginsAtAnItemThatIsDrawnByLot) {
  ready({"a1"});
  std::set<Indices> lists;
  for (uint64_t seed = 0; seed < 100; ++seed) lists.insert(shard("a1", seed));
  EXPECT_EQ(lists, (std::set<Indices>{{0}, {1}, {2}, {3}})) << "one each: it was not measured";
  measure("a1", 1 << 20);
  lists.clear();
  for (uint64_t seed = 0; seed < 100; ++seed) lists.insert(shard("a1", seed));
  EXPECT_EQ(lists, (std::set<Indices>{{0, 1, 2, 3}, {1, 2, 3, 0}, {2, 3, 0, 1}, {3, 0, 1, 2}}));
}

class OneVoteAllocationTest : public AllocationTest {
 protected:
  OneVoteAllocationTest() : AllocationTest({.redundancy = 1}) {}
};

class PrefixAllocationTest : public AllocationTest {
 protected:
  PrefixAllocationTest()
      : AllocationTest({.redundancy = 2, .items = 6, .bytes = 300, .prefixes = 2}) {}

  std::set<uint32_t> first_items() {
    std::set<uint32_t> firsts;
    for (uint64_t seed = 0; seed < 100; ++seed) firsts.insert(shard("a1", seed).front());
    return firsts;
  }
};

TEST_F(PrefixAllocationTest, ALoneMachineGetsAllItemsWithEachPrefixTogether) {
  ready({"a1"});
  measure("a1", 1 << 20);
  for (uint32_t i = 0; i < 6; ++i) vote(i, "b1");
  Indices list = shard("a1");
  std::rotate(list.begin(), std::find(list.begin(), list.end(), 0u), list.end());
  EXPECT_EQ(list, (Indices{0, 2, 4, 1, 3, 5}));
}

TEST_F(PrefixAllocationTest, BothVotersStartABlockAtItsBeginningAndContinueWithIt) {
  ready({"a1", "b1"});
  EXPECT_EQ(first_items(), (std::set<uint32_t>{0, 1}));
  machines.note_last_item("a1", 0);
  EXPECT_EQ(first_items(), std::set<uint32_t>{2});
  vote(2, "b1");
  EXPECT_EQ(first_items(), std::set<uint32_t>{2});
}

TEST_F(PrefixAllocationTest, ABlockWithEnoughMachinesIsEnteredOnlyAtTheEnd) {
  ready({"a1", "b1", "c1"});
  for (const char* machine : {"b1", "c1"}) {
    hold(machine, {0});
    machines.note_last_item(machine, 0);
  }
  EXPECT_EQ(first_items(), std::set<uint32_t>{1});
  for (const uint32_t i : {1u, 3u, 5u}) vote(i, "a1");
  EXPECT_EQ(first_items(), (std::set<uint32_t>{2, 4}));
}

class OnePrefixTest : public AllocationTest {
 protected:
  OnePrefixTest() : AllocationTest({.items = 256, .bytes = 300}) {}
};

TEST_F(OnePrefixTest, OnlyAFirstVoterContinuesWithTheNextBlock) {
  ready({"a1", "b1"});
  const auto starts = [this] {
    std::set<uint32_t> firsts;
    for (uint64_t seed = 0; seed < 100; ++seed) firsts.insert(shard("a1", seed).front());
    return firsts;
  };
  machines.note_last_item("a1", 63);
  EXPECT_EQ(starts(), std::set<uint32_t>{64});
  hold("b1", {64});
  EXPECT_EQ(starts(), (std::set<uint32_t>{0, 64, 128, 192})) << "it could follow an accomplice";
}

TEST_F(AllocationTest, AListIsALeaseOfTheMachineThatBeginsNow) {
  ready({"a1"});
  measure("a1", 10);
  const auto lease = next_lease("a1");
  ASSERT_TRUE(lease);
  EXPECT_EQ(lease->machine, "a1");
  EXPECT_EQ(lease->bytes, 100u);
  EXPECT_EQ(lease->granted, now);
  EXPECT_EQ(lease->deadline, now + Lease::kWithoutProgress);
  EXPECT_EQ(lease->latest, machines.speeds.latest_end(now, "a1", 100));
  EXPECT_FALSE(lease->is_copy);
  EXPECT_TRUE(lease->is_measured);
}

TEST_F(AllocationTest, TheLastWorkIsSpreadOverAllMachines) {
  ready({"a1", "b1"});
  measure("a1", 1 << 20);
  EXPECT_EQ(shard("a1").size(), 2u) << "eight votes, two machines";
  ready({"c1", "d1"});
  EXPECT_EQ(shard("a1").size(), 1u);
  ready({"e1", "f1", "g1", "h1", "i1"});
  EXPECT_EQ(shard("a1").size(), 1u) << "one at least";
}

TEST_F(AllocationTest, AListHasNothingThatTheMachineMayNotVoteOnOrThatOthersAreEnoughFor) {
  ready({"a1", "b1", "c1"});
  measure("a1", 1 << 20);
  vote(0, "a1");
  hold("b1", {1, 2});
  hold("c1", {1});
  EXPECT_EQ(shard("a1", 1).size(), 1u);
  for (uint64_t seed = 0; seed < 20; ++seed) {
    for (uint32_t i : shard("a1", seed)) EXPECT_TRUE(i == 2 || i == 3) << i;
  }
  votes(2, {"a1"});
  votes(3, {"a1"});
  EXPECT_EQ(shard("a1"), Indices{}) << "there is none for it";
}

TEST_F(AllocationTest, AListBeginsWithWhatTheMachineWasDrawnFor) {
  ready({"a1", "b1", "c1"});
  measure("c1", 1 << 20);
  vote(2, "a1", -3);
  vote(2, "b1", -5);
  items.choose(2, "c1", now);
  machines.leave("a1");
  machines.leave("b1");
  for (uint64_t seed = 0; seed < 20; ++seed) {
    const Indices list = shard("c1", seed);
    EXPECT_EQ(list.size(), 4u);
    EXPECT_EQ(list.front(), 2u);
    EXPECT_EQ(std::count(list.begin(), list.end(), 2u), 1);
  }
  items.choose(2, "d1", now);
  for (uint64_t seed = 0; seed < 20; ++seed) EXPECT_NE(shard("c1", seed).front(), 2u);
}

TEST_F(AllocationTest, AnItemThatHasFailedIsTriedAlone) {
  ready({"a1"});
  measure("a1", 1 << 20);
  items.fail(2, "b1", 1, "crashed");
  items.choose(2, "a1", now);
  for (uint64_t seed = 0; seed < 20; ++seed) EXPECT_EQ(shard("a1", seed), Indices{2});
}

TEST_F(AllocationTest, NorIsItBehindAnotherThatTheMachineWasDrawnFor) {
  ready({"a1", "b1", "c1"});
  measure("c1", 1 << 20);
  vote(1, "a1", -3);
  vote(1, "b1", -5);
  items.fail(2, "b1", 1, "crashed");
  items.choose(1, "c1", now);
  items.choose(2, "c1", now);
  machines.leave("a1");
  machines.leave("b1");
  EXPECT_EQ(shard("c1"), Indices{1});
}

class ManyItemsTest : public AllocationTest {
 protected:
  ManyItemsTest() : AllocationTest({.items = 400}) {}
};

TEST_F(ManyItemsTest, AListIsTenSecondsOfWorkOrOneItemAtLeastAndSixtyFourAtMost) {
  ready({"a1"});
  struct Case {
    size_t bytes_per_second, items;
  };
  for (const Case& c : {Case{1, 1}, {10, 1}, {19, 1}, {20, 2}, {100, 10}, {640, 64}, {9999, 64}}) {
    measure("a1", c.bytes_per_second);
    EXPECT_EQ(shard("a1").size(), c.items) << c.bytes_per_second << " bytes a second";
  }
}

TEST_F(ManyItemsTest, AFirstLeaseIsTwoSecondsAtTheAssumedSpeedUntilAnAttemptFails) {
  pb::Lend lend;
  lend.add_loans()->set_machine("a1");
  lend.mutable_loans(0)->set_assumed_speed(1000);
  (void)machines.arrive(now, lend, effects);
  ready({"a1"});
  EXPECT_EQ(shard("a1").size(), 20u);
  machines.back_off(now, "a1");
  EXPECT_EQ(shard("a1").size(), 1u);
}

class TrustedAllocationTest : public AllocationTest {
 protected:
  TrustedAllocationTest() : AllocationTest({.items = 400, .lone_voters = LoneVoters::kTrusted}) {}
};

TEST_F(TrustedAllocationTest, AnUntrustedMachineIsMeasuredByOneItemAndThenChecks) {
  pb::Lend lend;
  for (const char* name : {"a1", "b1"}) {
    lend.add_loans()->set_machine(name);
    lend.mutable_loans()->rbegin()->set_assumed_speed(1000);
  }
  (void)machines.arrive(now, lend, effects);
  ready({"a1", "b1"});
  (void)machines.trust.set_listed({"a1"});
  EXPECT_GT(shard("a1").size(), 1u);
  EXPECT_EQ(shard("b1").size(), 1u);
  measure("b1", 20);
  for (const uint32_t i : {7u, 9u}) vote(i, "a1");
  EXPECT_EQ(shard("b1"), (Indices{7, 9}));
}

TEST_F(ManyItemsTest, TheLastLeasesAreProportionalToSpeed) {
  ready({"a1", "b1"});
  measure("a1", 9000);
  measure("b1", 1000);
  for (uint32_t i = 50; i < 400; ++i) settle(i);
  EXPECT_EQ(shard("a1").size(), 45u);
  EXPECT_EQ(shard("b1").size(), 5u);
}

TEST_F(AllocationTest, ASlowMachineLeavesTheLastItemsToFastOnesThatMayVote) {
  ready({"a1", "b1", "c1"});
  measure("a1", 1000);
  measure("b1", 1000);
  measure("c1", 10);
  EXPECT_NE(shard("c1"), Indices{}) << "they may be fast because they lie";
  trust("a1");
  trust("b1");
  EXPECT_EQ(shard("c1"), Indices{});
  votes(2, {"a1"});
  EXPECT_EQ(shard("c1"), Indices{});
  hold("b1", {0});
  now += seconds(5);
  EXPECT_NE(shard("c1"), Indices{}) << "b1 is overdue";
}

TEST_F(AllocationTest, AfterAFailureAMachineTriesOtherItemsFirst) {
  ready({"a1"});
  items.fail(2, "a1", 1, "crashed");
  items.choose(2, "a1", now);
  machines.back_off(now, "a1");
  for (uint64_t seed = 0; seed < 20; ++seed) EXPECT_NE(shard("a1", seed), Indices{2});
  for (const uint32_t i : {0u, 1u, 3u}) settle(i);
  EXPECT_EQ(shard("a1"), Indices{2});
}

class LargeItemsTest : public AllocationTest {
 protected:
  LargeItemsTest() : AllocationTest({.items = 50, .bytes = 100u << 10}) {}
};

TEST_F(LargeItemsTest, AListHasRoomFor256KiB) {
  ready({"a1"});
  measure("a1", 1 << 30);
  EXPECT_EQ(shard("a1").size(), 2u);
}

// ---- Copies.

TEST_F(OneVoteAllocationTest, WithoutSpeedsTheOldestLeaseIsCopiedOnce) {
  ready({"a1", "b1", "c1", "d1"});
  hold("b1", {0});
  now += seconds(1);
  hold("a1", {1});
  now += seconds(1);
  EXPECT_EQ(to_copy("c1"), Indices{0});
  const LeaseId copy = leases.add(*copy_for("c1"));
  EXPECT_EQ(to_copy("d1"), Indices{1});
  EXPECT_EQ(to_copy("a1"), Indices{}) << "the other item is its own";
  (void)leases.end(copy);
  EXPECT_EQ(to_copy("d1"), Indices{0}) << "the copy failed";
}

TEST_F(OneVoteAllocationTest, AnItemIsCopiedOnlyByAMachineThatWouldAnswerSooner) {
  ready({"a1", "b1", "c1"});
  measure("a1", 100);
  measure("b1", 100);
  measure("c1", 1000);
  hold("a1", {0});
  EXPECT_EQ(to_copy("b1"), Indices{});
  EXPECT_EQ(to_copy("c1"), Indices{0});
  now += seconds(2);
  EXPECT_EQ(to_copy("b1"), Indices{0}) << "a1 is overdue";
  leases.add(*copy_for("c1"));
  EXPECT_EQ(to_copy("b1"), Indices{});
  now += seconds(1);
  EXPECT_EQ(to_copy("b1"), Indices{0}) << "so is the copy";
}

TEST_F(AllocationTest, NothingIsCopiedByWhoHasHeldAnsweredOrFailedIt) {
  ready({"a1", "a2", "c1", "d1", "e1"});
  hold("a1", {1});
  vote(1, "c1");
  items.fail(1, "d1", 0, "in a list");
  set_distinct_owners();
  for (const char* machine : {"a1", "a2", "c1", "d1"})
    EXPECT_EQ(to_copy(machine), Indices{}) << machine;
  EXPECT_EQ(to_copy("e1"), Indices{1});
}

TEST_F(AllocationTest, DisputedAnsweredAndCompleteItemsAreNotCopied) {
  ready({"a1", "d1"});
  hold("a1", {1, 2, 3});
  vote(1, "b1", -3);
  vote(1, "c1", -5);
  vote(2, "a1");
  votes(3, {"b1", "c1"});
  EXPECT_EQ(to_copy("d1"), Indices{});
  now += seconds(1);
  hold("c1", {0});
  EXPECT_EQ(to_copy("d1"), Indices{0});
}

TEST_F(OneVoteAllocationTest, IdleMachinesShareALateLeaseFromItsEnd) {
  ready({"a1", "b1", "c1"});
  measure("b1", 1000);
  hold("a1", {0, 1, 2, 3});
  now += seconds(5);
  const Pace pace(situation(), now);
  Stragglers stragglers(situation(), pace, now);
  const auto copy = stragglers.copy_for("b1");
  ASSERT_TRUE(copy);
  EXPECT_EQ(copy->items, Indices{3});
  EXPECT_EQ(copy->granted, now);
  EXPECT_EQ(copy->latest, machines.speeds.latest_end(now, "b1", 100));
  EXPECT_TRUE(copy->is_copy);
  EXPECT_EQ(stragglers.copy_for("c1")->items, Indices{2});
}

// ---- How many machines, and whose work is over.

class OneItemTest : public AllocationTest {
 protected:
  OneItemTest() : AllocationTest({.items = 1}) {}
};

TEST_F(OneItemTest, AMachineIsUsefulWhileItMayVoteOrHoldsALease) {
  ready({"a1", "b1"});
  EXPECT_TRUE(is_useful("a1"));
  const LeaseId lease = hold("a1", {0});
  EXPECT_TRUE(is_useful("a1")) << "it is at it";
  vote(0, "a1");
  EXPECT_TRUE(is_useful("a1")) << "its lease is open";
  (void)leases.end(lease);
  EXPECT_FALSE(is_useful("a1"));
  EXPECT_TRUE(is_useful("b1"));
}

TEST_F(AllocationTest, OneMachineIsWantedForEachVoteEachLeaseAndEachThatIsLongGettingReady) {
  ready({"a1", "b1"});
  EXPECT_EQ(wanted(), 8u);
  votes(0, {"a1", "b1"});
  EXPECT_EQ(wanted(), 6u);
  hold("a1", {1});
  EXPECT_EQ(wanted(), 7u) << "an idle one could copy it";
  leases.add(*copy_for("b1"));
  EXPECT_EQ(wanted(), 7u) << "but not the copy";
  arrive({"c1"});
  for (int second = 0; second < 60; ++second) {
    EXPECT_EQ(wanted(), 7u);
    (void)machines.overdue(now);
    now += seconds(1);
  }
  EXPECT_EQ(wanted(), 8u) << "c1 does not count";
}

TEST_F(OneItemTest, WhoHasVotedOnAllThatIsLeftIsReleasedBeItGone) {
  ready({"a1", "b1", "c1"});
  EXPECT_EQ(released(), Names{});
  votes(0, {"a1"});
  machines.leave("a1");
  EXPECT_EQ(released(), Names{"a1"});
  votes(0, {"b1"});
  EXPECT_EQ(released(), (Names{"a1", "b1", "c1"})) << "nothing is left";
}

TEST_F(AllocationTest, WhoCannotServeIsReleasedUntilItIsAskedAgain) {
  ready({"a1", "b1"});
  give_back("a1");
  EXPECT_EQ(released(), Names{"a1"});
  now += seconds(10);
  EXPECT_EQ(released(), Names{});
}

TEST_F(AllocationTest, WhoRetiresIsReleasedWhenItHoldsNoLease) {
  ready({"a1", "b1"});
  hear(0, "a1");
  const LeaseId lease = hold("a1", {0});
  EXPECT_EQ(released(), Names{});
  (void)leases.end(lease);
  EXPECT_EQ(released(), Names{"a1"});
  machines.leave("a1");
  EXPECT_EQ(released(), Names{}) << "it is not here";
}

}  // namespace
}  // namespace muster::roles::coordinator
