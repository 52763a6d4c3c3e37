#include "roles/coordinator/item_failures.h"

#include "roles/coordinator/state/situation_stage.h"
#include "wire/records/no_keys.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kQuorumWait = seconds(30);

class ItemFailuresTest : public SituationStage {
 protected:
  ItemFailuresTest() : SituationStage({.redundancy = 1, .items = 151}) {}

  void report(uint32_t index, const std::string& machine, bool is_objection = true) {
    exclude(index, machine);
    failures.on_failed_attempt(now, machine, items[index], is_objection, effects);
  }
  size_t failed_after(Duration time) {
    now += time;
    failures.watch(now, effects);
    return items.progress().failed();
  }

  NoKeys keys;
  Rng rng{1};
  Journal journal{key, keys};
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{
      key, 1, LoneVoters::kNone, {items, leases, machines, owners, standings, journal, leasing}};
  ItemFailures failures{key, kQuorumWait, situation(), items, settling};
};

TEST_F(ItemFailuresTest, OneOwnerCannotFailAnItemThatAnotherCouldTry) {
  ready({"a1", "a2", "b1", "c1"});
  owners.set_many(true);
  for (const char* machine : {"a1", "a1", "a2"}) report(1, machine);
  EXPECT_EQ(failed_after(10 * kQuorumWait), 0U);
  report(1, "b1");
  EXPECT_TRUE(items[1].has_failed);
  EXPECT_EQ(items.demand().wanting().size(), 150U);
}

TEST_F(ItemFailuresTest, AnAnswerRefutesObjections) {
  ready({"a1", "b1", "c1"});
  vote(1, "c1");
  for (const char* machine : {"a1", "b1"}) report(1, machine);
  EXPECT_EQ(failed_after(kQuorumWait), 0U);
}

TEST_F(ItemFailuresTest, CrashesFailAnItemOnlyWhenEveryMachineHasTried) {
  ready({"a1", "b1", "c1"});
  for (const char* machine : {"a1", "b1"}) report(1, machine, false);
  EXPECT_EQ(failed_after(kQuorumWait), 0U);
  EXPECT_EQ(failures.waiting_reason(), "");
  report(1, "c1", false);
  EXPECT_EQ(
      failures.waiting_reason(),
      "task item 11: failed twice on each of a1, b1, c1 (crashed); waiting for another machine");
  EXPECT_EQ(failed_after(kQuorumWait - milliseconds(1)), 0U);
  EXPECT_EQ(failed_after(milliseconds(1)), 1U);
}

TEST_F(ItemFailuresTest, ALoneMachineDecidesOnlyIfNoOtherIsExpected) {
  ready({"a1"});
  report(1, "a1");
  hear(1);
  EXPECT_EQ(failed_after(kQuorumWait), 0U) << "one works for another job";
  hear(0);
  owners.set_queued_workers(true);
  EXPECT_EQ(failed_after(kQuorumWait), 0U);
  owners.set_queued_workers(false);
  EXPECT_EQ(failed_after(kQuorumWait), 1U);
}

TEST_F(ItemFailuresTest, ATaskFailsOnceItemsFromAllItsPartsHave) {
  ready({"a1"});
  for (uint32_t i = 0; i < 40; ++i) report(i, "a1");
  EXPECT_TRUE(failures.is_doubted("a1"));
  EXPECT_LE(failed_after(kQuorumWait), 40U) << "only its beginning is known to be bad";
  for (uint32_t i = 40; i <= 150; i += 10) {
    EXPECT_TRUE(items.demand().by_lot().contains(i));
    report(i, "a1");
  }
  EXPECT_EQ(failed_after(kQuorumWait), 151U);
  EXPECT_FALSE(failures.is_doubted("a1"));
}

TEST_F(ItemFailuresTest, BadTasksSpareOneThatHasNotBeenTried) {
  Items job{1};
  job.freeze(std::make_shared<FrozenTasks>(6, items.frozen().tasks().front()), rng);
  Leasing its_leasing{key, keys, job, leases, machines, rng};
  Settling its_settling{
      key, 1, LoneVoters::kNone, {job, leases, machines, owners, standings, journal, its_leasing}};
  ItemFailures its_failures{key, {}, {job, leases, machines, owners, standings}, job, its_settling};
  ready({"a1"});
  for (uint32_t task = 0; task < 5; ++task) {
    for (uint32_t i = 151 * task; i < 151 * (task + 1); i += task < 4 ? 10 : 75) {
      job.fail(i, "a1", Item::kExcludedAt, "too long");
      its_failures.on_failed_attempt(now, "a1", job[i], true, effects);
    }
    its_failures.watch(now, effects);
    EXPECT_EQ(job.progress().failed(), 151 * (task + 1));
  }
  EXPECT_EQ(job.demand().wanting().size(), 151U);
}

TEST_F(ItemFailuresTest, OneAnswerSavesTheTaskAndItsProbes) {
  ready({"a1"});
  for (uint32_t i = 0; i <= 150; i += 10) report(i, "a1", false);
  vote(1, "a1");
  EXPECT_EQ(failed_after(kQuorumWait), 0U);
  EXPECT_FALSE(items[0].excludes("a1"));
}

}  // namespace
}  // namespace muster::roles::coordinator
