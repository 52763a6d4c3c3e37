#include "cli/cluster/worker_lifetime.h"

#include <gtest/gtest.h>

namespace muster::cli {
namespace {

using Verdict = WorkerLifetime::Verdict;

Instant at(int second) { return Instant(seconds(second)); }

TEST(WorkerLifetime, AnAnswerRestartsTheIdleTimeAndLoadingPausesIt) {
  WorkerLifetime lifetime({.idle = seconds(100)}, at(0));
  EXPECT_EQ(lifetime.check(at(99), {true, false, 0}), Verdict::kStay);
  EXPECT_EQ(lifetime.stage(), WorkerStage::kConnected);
  EXPECT_EQ(lifetime.check(at(100), {true, false, 1}), Verdict::kStay);
  EXPECT_EQ(lifetime.stage(), WorkerStage::kWorked);
  EXPECT_EQ(lifetime.check(at(199), {true, false, 1}), Verdict::kStay);
  EXPECT_EQ(lifetime.check(at(900), {true, true, 1}), Verdict::kStay);
  EXPECT_EQ(lifetime.check(at(901), {true, false, 1}), Verdict::kIdle);
}

TEST(WorkerLifetime, ALeaseOfALostServerIsNoWork) {
  WorkerLifetime lifetime({.idle = seconds(100)}, at(0));
  EXPECT_EQ(lifetime.check(at(1), {true, true, 1}), Verdict::kStay);
  EXPECT_EQ(lifetime.check(at(101), {false, true, 1}), Verdict::kIdle);
}

TEST(WorkerLifetime, GivesUpOnAServerThatItNeverReached) {
  WorkerLifetime lifetime({.idle = seconds(300)}, at(0));
  EXPECT_EQ(lifetime.check(at(59), {}), Verdict::kStay);
  EXPECT_EQ(lifetime.check(at(60), {}), Verdict::kUnreachable);
  EXPECT_EQ(lifetime.stage(), WorkerStage::kUnreachable);
}

TEST(WorkerLifetime, LeavesInTimeToFinishItsLeases) {
  for (const auto& [limit, leaves] : {std::pair(3600, 3530), std::pair(60, 45)}) {
    WorkerLifetime lifetime({.total = seconds(limit), .drain = seconds(60)}, at(0));
    EXPECT_EQ(lifetime.check(at(leaves - 1), {true, true, 0}), Verdict::kStay);
    EXPECT_EQ(lifetime.check(at(leaves), {true, true, 0}), Verdict::kOutOfTime);
  }
}

}  // namespace
}  // namespace muster::cli
