#include "roles/coordinator/state/machine_speeds.h"

#include <gtest/gtest.h>

#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

class MachineSpeedsTest : public testing::Test {
 protected:
  MachineSpeedsTest() {
    speeds.arrive("a", 0);
    speeds.arrive("b", 0);
  }

  Instant now = Instant() + seconds(100);
  MachineSpeeds speeds;
};

TEST_F(MachineSpeedsTest, ALeaseHasFiveTimesTheTimeItShouldTake) {
  const auto time = [&](const std::string& name, size_t bytes) {
    return speeds.latest_end(now, name, bytes) - now;
  };
  EXPECT_EQ(time("a", 1), seconds(600)) << "nobody was measured";
  speeds.note_speed("a", 100, seconds(1));
  EXPECT_EQ(time("a", 2000), seconds(100));
  EXPECT_EQ(time("a", 1), seconds(60)) << "the least";
  EXPECT_EQ(time("a", 1 << 20), seconds(600)) << "the most";
  EXPECT_EQ(time("b", 1000), seconds(200)) << "four times as slow as the slowest";
  speeds.note_speed("a", 50, Duration());
  EXPECT_EQ(time("a", 2000), seconds(100)) << "no time, no speed";
}

TEST_F(MachineSpeedsTest, OnlyTheLastSpeedAndTheBatchLimitOutlastALoan) {
  speeds.note_engines("a", 2);
  speeds.note_speed("a", 100, seconds(1));
  speeds.limit_batch("a", 32);
  speeds.leave("a");
  EXPECT_EQ(speeds.find("a"), nullptr);
  speeds.arrive("a", 0);
  EXPECT_EQ(speeds.of("a").bytes_per_second, 0);
  EXPECT_EQ(speeds.known().at("a").last_speed, 200);
  EXPECT_EQ(speeds.known().at("a").batch_limit.texts(), 8U);
}

TEST_F(MachineSpeedsTest, CountsTokensFromTheFirstReportAndWithinTheCapacity) {
  pb::TextCapacity capacity;
  capacity.set_texts(2);
  speeds.note_capacity("a", capacity);
  const auto total_after = [&](uint64_t tokens) {
    pb::EngineLoad load;
    load.set_generated_tokens(tokens);
    speeds.note_load("a", load);
    return speeds.generated_tokens();
  };
  EXPECT_EQ(total_after(1000), 0U);
  EXPECT_EQ(total_after(1030), 30U);
  EXPECT_EQ(total_after(UINT64_MAX), 30 + 2 * uint64_t{kSegmentTokens});
}

}  // namespace
}  // namespace muster::roles::coordinator
