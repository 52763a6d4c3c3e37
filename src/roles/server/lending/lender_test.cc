#include "roles/server/lending/lender.h"

#include <gtest/gtest.h>

#include <utility>

#include "roles/server/state/pool_for_test.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {
namespace {

constexpr Instant kStart = PoolForTest::kStart;

// A machine "a", and a job "j" of the coordinator "coord".
class LenderTest : public testing::Test {
 protected:
  LenderTest() {
    pool_.join("a");
    pool_.commit("j");
  }
  ~LenderTest() override { pool_.loans.check(); }

  [[nodiscard]] Lender lender(Instant grace_until = kStart) {
    start_.grace_until = grace_until;
    return {start_, pool_.situation(), pool_.nodes, pool_.loans, pool_.copies, pool_.jobs};
  }
  // It says on a new line that it works for the job. Whom it is lent to then.
  std::string holds(Lender lender, Instant now) {
    pool_.loans.join("a", false);
    pb::Holding holding;
    *holding.mutable_key() = key_of(pool_.jobs.at("j").row);
    lender.on_holding(now, "a", holding, effects_);
    return pool_.loans.job_of("a");
  }
  void wants(Lender lender, const std::string& coordinator, uint32_t count,
             const std::vector<std::string>& released = {}) {
    pb::WantWorkers want;
    *want.mutable_key() = key_of(pool_.jobs.at("j").row);
    want.set_count(count);
    for (const std::string& machine : released) want.add_released(machine);
    lender.on_want(kStart, coordinator, want, effects_);
  }
  // "coord: a b", what coordinators were told since it was last asked.
  std::vector<std::string> told() {
    std::vector<std::string> out;
    for (const Send& send : std::exchange(effects_.send, {})) {
      out.push_back(send.envelope.to().machine() + ":");
      for (const pb::Loan& loan : send.envelope.lend().loans()) out.back() += " " + loan.machine();
    }
    return out;
  }

  PoolForTest pool_;
  Start start_{kStart, 0, kStart};
  Effects effects_;
};

using Told = std::vector<std::string>;

TEST_F(LenderTest, ACoordinatorHearsWhatItHasWhenThatChanges) {
  wants(lender(), "coord", 1);
  EXPECT_EQ(told(), Told{"coord:"});
  lender().lend(kStart, effects_);
  EXPECT_EQ(told(), Told{"coord: a"});
  lender().lend(kStart, effects_);
  EXPECT_EQ(told(), Told{});
}

TEST_F(LenderTest, ABurstOfLossesIsReportedTogether) {
  Lender one = lender();
  for (const char* machine : {"b", "c", "d", "e"}) {
    pool_.join(machine);
    pool_.loans.lend(machine, "j");
  }
  for (const char* machine : {"b", "c", "d"}) {
    one.note_lost(pool_.loans.leave(kStart, machine));
    one.lend(kStart, effects_);
  }
  EXPECT_EQ(told(), Told{"coord: c d e"});
  EXPECT_EQ(effects_.wake_at, kStart + Lender::kLossInterval);
  one.lend(kStart + Lender::kLossInterval, effects_);
  EXPECT_EQ(told(), Told{"coord: e"});
}

TEST_F(LenderTest, WhatAJobCannotUseIsFree) {
  pool_.loans.lend("a", "j");
  wants(lender(), "another", 1, {"a"});
  EXPECT_EQ(pool_.loans.job_of("a"), "j") << "that is not for it to say";
  wants(lender(), "coord", 1, {"a"});
  EXPECT_EQ(pool_.loans.job_of("a"), "");
}

TEST_F(LenderTest, WhoeverWasLentGoesOnAfterABlip) {
  pool_.loans.lend("a", "j");
  pool_.loans.leave(kStart, "a");
  EXPECT_EQ(holds(lender(), kStart + seconds(1)), "j");
  pool_.loans.leave(kStart, "a");
  EXPECT_EQ(holds(lender(), kStart + Loans::kLentFor), "");
}

TEST_F(LenderTest, NobodyLendsHimselfButToAServerThatCannotKnow) {
  EXPECT_EQ(holds(lender(), kStart), "");
  EXPECT_EQ(holds(lender(kStart + kServerGrace), kStart), "j");
}

TEST_F(LenderTest, JobsWaitOnlyForTheQueueOfATrustedClusterThatKeepsReporting) {
  Lender its = lender();
  const auto report = [&](const std::string& owner, bool has_queued) {
    pb::Envelope call;
    call.mutable_holder()->set_role(pb::POOL_ROLE_WORKER);
    call.mutable_holder()->set_owner(owner);
    call.mutable_get_status()->set_has_queued_workers(has_queued);
    its.on_queue_report(kStart, call);
  };
  const auto waits = [&](Instant now, uint32_t quorum_wait_ms = 30'000) {
    pb::JobRow row = pool_.jobs.at("j").row;
    row.mutable_request()->set_quorum_wait_ms(quorum_wait_ms);
    its.tell(now, row, effects_);
    return effects_.send.back().envelope.lend().has_queued_workers();
  };
  report("stranger", true);
  EXPECT_FALSE(waits(kStart));
  report("", true);
  EXPECT_TRUE(waits(kStart));
  EXPECT_FALSE(waits(kStart, 100));
  report("", false);
  EXPECT_FALSE(waits(kStart));
  report("", true);
  EXPECT_FALSE(waits(kStart + Lender::kQueueReportLifetime));
}

}  // namespace
}  // namespace muster::roles::server
