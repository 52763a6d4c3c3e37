#include "roles/coordinator/results/rate_meter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace muster::roles::coordinator {
namespace {

// Updates once a second, with a memory of a minute.
struct MeteredMachine {
  // Each second of `pattern` answers so many items. Returns the highest rate meanwhile.
  double answer(const std::vector<double>& pattern, int times) {
    double highest = 0;
    for (int i = 0; i < times; ++i) {
      for (const double items : pattern) {
        total += items;
        meter.update({total, total}, 1, 60.0 / 61);
        highest = std::max(highest, meter.rate().cost);
      }
    }
    return highest;
  }

  RateMeter meter;
  double total = 0;
};

TEST(RateMeter, FollowsAChangeOfSpeedWithinTenSeconds) {
  for (const double factor : {0.1, 0.5, 2.0, 10.0}) {
    MeteredMachine machine;
    machine.answer({10}, 120);
    machine.answer({10 * factor}, 10);
    EXPECT_NEAR(machine.meter.rate().cost, 10 * factor, factor) << factor;
  }
}

TEST(RateMeter, FollowsAMachineThatAnswersRarely) {
  MeteredMachine machine;
  machine.answer({0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, 12);
  machine.answer({1}, 20);
  EXPECT_NEAR(machine.meter.rate().cost, 1, 0.01);
}

// The texts of a batch end within seconds of each other.
TEST(RateMeter, ABurstIsNoChangeOfSpeed) {
  std::vector<double> batch(48, 0);
  batch.resize(60, 5);
  MeteredMachine machine;
  machine.answer(batch, 2);
  EXPECT_LT(machine.answer(batch, 10), 1.6) << "the mean is 1, and a burst has 5";
}

TEST(RateMeter, OnePauseIsNoChangeOfSpeed) {
  MeteredMachine machine;
  machine.answer({10}, 120);
  machine.answer({0}, 8);
  machine.answer({10}, 2);
  EXPECT_GT(machine.meter.rate().cost, 8);
}

}  // namespace
}  // namespace muster::roles::coordinator
