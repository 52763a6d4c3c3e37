#include "roles/coordinator/state/load_times.h"

#include <gtest/gtest.h>

namespace muster::roles::coordinator {
namespace {

// For a model of 2 GB.
int64_t seconds_until_overdue(bool reports_steps, bool has_enough_voters) {
  LoadTimes times(2'000'000'000);
  for (int64_t second = 0; second < 10'000; ++second) {
    const Instant now = Instant() + seconds(second);
    if (reports_steps) times.note_step(now, "a");
    if (times.watch(now, "a", has_enough_voters)) return second;
  }
  return -1;
}

TEST(LoadTimes, TheLimitDependsOnProgressAndOnWhetherTheMachineIsNeeded) {
  EXPECT_EQ(seconds_until_overdue(false, false), 120);
  EXPECT_EQ(seconds_until_overdue(true, true), 1800 + 100);
  EXPECT_EQ(seconds_until_overdue(true, false), 1800 + 2000);
}

TEST(LoadTimes, ForgetsAMachineThatIsReady) {
  LoadTimes times(0);
  const Instant start;
  EXPECT_FALSE(times.watch(start, "a", false));
  EXPECT_FALSE(times.loads_long(start + seconds(59), "a"));
  EXPECT_TRUE(times.loads_long(start + seconds(60), "a"));
  EXPECT_TRUE(times.is_late(start + seconds(1800), "a"));
  times.on_ready("a");
  EXPECT_FALSE(times.is_late(start + seconds(1800), "a"));
}

}  // namespace
}  // namespace muster::roles::coordinator
