#include "roles/server/lending/lending.h"

#include <gtest/gtest.h>

#include "roles/server/lending/next_jobs.h"
#include "roles/server/lending/voting_group.h"
#include "roles/server/state/pool_for_test.h"
#include "wire/model/capabilities.h"

namespace muster::roles::server {
namespace {

constexpr Instant kStart = PoolForTest::kStart;

// "a:j b:k", what is lent next.
std::string next(const PoolForTest& pool) {
  std::string out;
  for (const auto& [machine, job] : next_loans(pool.situation())) {
    out.append(out.empty() ? "" : " ").append(machine).append(":").append(job);
  }
  return out;
}

pb::Lend message(const PoolForTest& pool, const std::string& job) {
  return lend_message(pool.situation(), pool.jobs.at(job).row);
}

TEST(NextLoans, GoInTheOrderOfJoiningToTheJobThatHasTheFewest) {
  PoolForTest pool;
  for (const char* machine : {"d", "c", "b", "a", "e"}) pool.join(machine);
  for (const char* job : {"j", "k"})
    pool.commit(job, [](pb::JobRow& row) { row.mutable_request()->set_redundancy(1); });
  pool.want("j", 3);
  pool.want("k", 1);
  EXPECT_EQ(next(pool), "d:j c:k b:j a:j");
  pool.loans.lend("d", "j");
  EXPECT_EQ(next(pool), "c:k b:j a:j");
  pool.want("k", 0);
  EXPECT_EQ(next(pool), "c:j b:j");
}

TEST(NextLoans, GoToJobsThatCanUseThemNow) {
  PoolForTest pool;
  for (const char* machine : {"a", "b"}) pool.join(machine);
  pool.commit("j");
  pool.commit("k", [](pb::JobRow& row) { row.clear_coordinator(); });
  pool.want("j", 2, {"a"});
  pool.want("k", 2);
  EXPECT_EQ(next(pool), "b:j") << "a was released, and k has no coordinator";
}

TEST(NextLoans, AreOfMachinesThatMayCompute) {
  PoolForTest pool;
  pool.join("a", pb::ROLE_FLAG_STORAGE);
  pool.join("b", pb::ROLE_FLAG_COORDINATOR);
  pool.join("c");
  pool.quarantine("c");
  pool.join("d");
  pool.loans.join("d", false);
  pool.join("e", pb::ROLE_FLAG_COMPUTE);
  pool.commit("j");
  pool.want("j", 9);
  EXPECT_EQ(next(pool), "e:j") << "d has not said yet what it works for";
}

TEST(NextLoans, AreOfStoresLast) {
  PoolForTest pool({"s", "t"});
  for (const char* machine : {"s", "t", "a", "b"}) pool.join(machine);
  pool.commit("j");
  pool.want("j", 9);
  EXPECT_EQ(next(pool), "a:j b:j s:j t:j");
}

TEST(NextLoans, AreNotOfWhoIsToRetire) {
  PoolForTest pool({"s"});
  for (const char* machine : {"s", "b"}) pool.join(machine);
  pool.commit("j", [](pb::JobRow& row) { row.mutable_request()->set_redundancy(5); });
  pool.want("j", 9);
  pool.loans.lend("b", "j");
  EXPECT_EQ(pool.view.keep(kStart, pool.effects), "");
  EXPECT_EQ(pool.view.keep(kStart + StorageView::kIdleWait, pool.effects), "b");
  EXPECT_EQ(message(pool, "j").retiring(0), "b");
  pool.loans.take_back("b");
  EXPECT_EQ(next(pool), "s:j");
  EXPECT_EQ(message(pool, "j").retiring_size(), 0) << "it has left the job";
}

TEST(LendMessage, TellsWhatMayBeExpectedOfTheOthers) {
  PoolForTest pool;
  pool.join("a", pb::ROLE_FLAG_AUTO, "ann");
  for (const char* machine : {"b", "c"}) pool.join(machine, pb::ROLE_FLAG_AUTO, "bob");
  for (const char* machine : {"d", "e"}) pool.join(machine);
  pool.join("f", pb::ROLE_FLAG_COORDINATOR, "fay");
  pool.commit("j");
  pool.want("j", 9, {"d"});
  pool.loans.lend("a", "j");
  pool.loans.lend("b", "k");
  pool.loans.lend("d", "k");
  pool.quarantine("e");
  const pb::Lend lend = message(pool, "j");
  EXPECT_EQ(lend.key().job(), "j");
  ASSERT_EQ(lend.loans_size(), 1);
  EXPECT_EQ(lend.loans(0).owner(), "ann");
  EXPECT_EQ(lend.elsewhere(), 1u) << "b; d is of no use";
  ASSERT_EQ(lend.quarantined_size(), 1);
  EXPECT_EQ(lend.quarantined(0), "e");
  ASSERT_EQ(lend.other_owners_size(), 1);
  EXPECT_EQ(lend.other_owners(0), "bob");
  EXPECT_TRUE(lend.many_owners());
}

TEST(LendMessage, OneOwnerIsNotMany) {
  PoolForTest pool;
  pool.join("a", pb::ROLE_FLAG_AUTO, "ann");
  pool.join("b", pb::ROLE_FLAG_AUTO, "Ann");
  pool.commit("j");
  EXPECT_FALSE(message(pool, "j").many_owners());
  pool.join("c");
  EXPECT_TRUE(message(pool, "j").many_owners()) << "who names no owner is its own";
}

TEST(MayChangeLending, SignsOfLifeDoNot) {
  const auto received = [](auto fill) {
    Received event;
    fill(event.envelope);
    return Event(event);
  };
  EXPECT_FALSE(may_change_lending(Tick{}));
  EXPECT_FALSE(may_change_lending(received([](auto& e) { e.mutable_heartbeat(); })));
  EXPECT_FALSE(may_change_lending(received([](auto& e) { e.mutable_pool_state_seen(); })));
  EXPECT_FALSE(may_change_lending(received([](auto& e) { e.mutable_job_progress(); })));
  EXPECT_FALSE(may_change_lending(received([](auto& e) { e.mutable_want_workers(); })));
  EXPECT_FALSE(may_change_lending(received([](auto& e) { e.mutable_commit_items(); })));
  EXPECT_TRUE(may_change_lending(received([](auto& e) { e.mutable_holding(); })));
  EXPECT_TRUE(may_change_lending(NodeLeft{}));
  EXPECT_TRUE(may_change_lending(Stored{}));
}

TEST(NextLoans, AreNotOfWhoIsLeaving) {
  PoolForTest pool;
  for (const char* machine : {"a", "b", "c"}) pool.join(machine);
  pool.commit("j");
  pool.want("j", 9);
  pool.loans.lend("a", "j");
  for (const char* machine : {"a", "b"}) pool.nodes.note_leaving(machine);
  EXPECT_EQ(next(pool), "c:j");
  const pb::Lend lend = message(pool, "j");
  ASSERT_EQ(lend.retiring_size(), 1) << "what it has it works off";
  EXPECT_EQ(lend.retiring(0), "a");
  EXPECT_EQ(lend.loans_size(), 1);
}

TEST(NextLoans, FollowThePlanUnlessAnotherResearcherIsDue) {
  PoolForTest pool;
  for (const char* job : {"first", "x", "y", "z"}) {
    pool.commit(job);
    pool.want(job, 9);
  }
  for (const char* machine : {"a", "b", "c", "d"}) {
    pool.join(machine);
    pool.loans.lend(machine, "first");
  }
  for (const auto& [machine, job] : plan_next_jobs(pool.situation())) pool.loans.plan(machine, job);
  EXPECT_TRUE(plan_next_jobs(pool.situation()).empty()) << "a plan stays";
  pool.loans.end_run("first");
  const auto plan = [&](const char* machine) { return pool.loans.next_job(machine); };
  EXPECT_EQ(next(pool),
            "a:" + plan("a") + " b:" + plan("b") + " c:" + plan("c") + " d:" + plan("d"));
  pool.commit("theirs", [](pb::JobRow& row) { row.set_researcher("other"); });
  pool.want("theirs", 9);
  EXPECT_EQ(next(pool), "a:theirs b:" + plan("b") + " c:" + plan("c") + " d:theirs");
}

TEST(NextLoans, ReplaceAMemberThatLoadsTooSlowly) {
  PoolForTest pool;
  for (const char* machine : {"a", "b", "c"}) pool.join(machine);
  for (const char* job : {"j", "k"}) {
    pool.commit(job);
    pool.want(job, 9);
  }
  for (const char* machine : {"a", "b"}) pool.loans.lend(machine, "j");
  pool.loans.plan("c", "k");
  EXPECT_EQ(next(pool), "c:k");
  pb::WantWorkers want;
  want.set_count(9);
  want.add_late("b");
  pool.loans.want("j", want);
  EXPECT_EQ(next(pool), "c:j");
}

TEST(NextLoans, CompleteAGroupThatGeneratesBeforeTheyFollowAPlan) {
  PoolForTest pool;
  for (const char* machine : {"a", "b"}) pool.join(machine);
  for (const char* job : {"j", "k"}) {
    pool.commit(job,
                [](pb::JobRow& row) { row.mutable_model()->add_features(pb::FEATURE_GENERATION); });
    pool.want(job, 9);
  }
  pool.loans.plan("a", "k");
  pool.loans.plan("b", "j");
  EXPECT_EQ(next(pool), "a:k b:k");
}

}  // namespace
}  // namespace muster::roles::server
