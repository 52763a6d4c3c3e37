#include "roles/link_window.h"

#include <gtest/gtest.h>

namespace muster::roles {
namespace {

// Sends a full window at a time over a link, and returns how long the last of 20 took.
Duration settle_on_link(LinkWindow& window, double bytes_per_second, Duration max_queue) {
  Instant now{};
  Duration took{};
  for (int round = 0; round < 20; ++round) {
    const LinkWindow::Mark sent = window.mark(now);
    took = milliseconds(150) + from_seconds(static_cast<double>(window.bytes()) / bytes_per_second);
    now += took;
    window.note_delivered(window.bytes());
    window.adapt(now, sent, max_queue);
  }
  return took;
}

TEST(LinkWindow, HoldsWhatTheLinkCarriesInTheAllowedTime) {
  LinkWindow window(8 << 20);
  for (const double rate : {17e3, 1e6, 1e5, 17e3}) {
    EXPECT_NEAR(to_seconds(settle_on_link(window, rate, LinkWindow::kMaxDelay)), 3, 0.1) << rate;
  }
  settle_on_link(window, 1e7, LinkWindow::kMaxDelay);
  EXPECT_EQ(window.bytes(), 8u << 20);
}

TEST(LinkWindow, AYieldingTransferKeepsTheQueueShort) {
  LinkWindow window(8 << 20);
  EXPECT_NEAR(to_seconds(settle_on_link(window, 1e6, milliseconds(100))), 0.27, 0.02);
}

TEST(LinkWindow, DoesNotGrowFromAFewQuickBytes) {
  LinkWindow window(8 << 20);
  for (int round = 0; round < 100; ++round) {
    const LinkWindow::Mark sent = window.mark(Instant());
    window.note_delivered(500);
    window.adapt(Instant() + milliseconds(1), sent);
  }
  EXPECT_EQ(window.bytes(), LinkWindow::kMinBytes);
}

TEST(TimeEarned, TheFloorKeepsUpAndHalfOfItDoesNot) {
  EXPECT_GT(time_earned(kFloorBytesPerSecond, 1), seconds(1));
  EXPECT_LT(time_earned(kFloorBytesPerSecond / 2, 1), seconds(1));
  EXPECT_GT(time_earned(kFloorBytesPerSecond / 2, 2), seconds(1));
  EXPECT_EQ(time_earned(1000, 1000), time_earned(1000, 4));
}

}  // namespace
}  // namespace muster::roles
