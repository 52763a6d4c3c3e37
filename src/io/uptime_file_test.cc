#include "io/uptime_file.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "io/unix_time.h"

namespace muster::io {
namespace {

TEST(UptimeFile, TellsTheNextServerHowThePreviousOneEnded) {
  const Path path = Path(::testing::TempDir()) / ("uptime-" + std::to_string(unix_ms_now()));
  const int64_t later_ms = unix_ms_now() + 3'600'000;
  {
    const UptimeFile first(path, 1, unix_ms_now());
    EXPECT_FALSE(first.outage());
    const UptimeFile after_a_crash(path, 2, later_ms);
    const pb::Outage outage = after_a_crash.outage().value_or(pb::Outage());
    EXPECT_EQ(outage.to_ms(), later_ms);
    EXPECT_NEAR(static_cast<double>(later_ms - outage.from_ms()), 3'600'000, 600'000);
    EXPECT_FALSE(outage.was_stopped());
  }
  EXPECT_TRUE(UptimeFile(path, 2, later_ms).outage().value_or(pb::Outage()).was_stopped());
  EXPECT_FALSE(UptimeFile(path, 4, later_ms).outage()) << "another server ran meanwhile";
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace muster::io
