#include "roles/coordinator/results/forecast.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class ForecastTest : public SituationStage {
 protected:
  explicit ForecastTest(LoneVoters lone = LoneVoters::kNone)
      : SituationStage({.items = 200, .lone_voters = lone}) {}

  // Each machine answers so many items per second, in the order of the items.
  Forecast work(const std::map<std::string, uint32_t>& speeds, int duration_s) {
    for (const auto& [name, speed] : speeds) {
      if (machines.find(name) != nullptr) continue;
      ready({name});
      hold(name, {199});
    }
    Forecast forecast = forecaster_.update(now, situation());
    for (int second = 0; second < duration_s; ++second) {
      now += seconds(1);
      for (const auto& [name, speed] : speeds) {
        for (uint32_t i = 0; i < speed; ++i) answer_next(name);
      }
      forecast = forecaster_.update(now, situation());
    }
    return forecast;
  }

 private:
  void answer_next(const std::string& name) {
    const uint32_t index = next_[name]++;
    vote(index, name);
    machines.speeds.note_answer(name, items[index].bytes);
    if (items[index].votes.size() == 2) settle(index);
  }

  Forecaster forecaster_;
  std::map<std::string, uint32_t> next_;
};

TEST_F(ForecastTest, EqualMachinesFinishTogether) {
  const Forecast forecast = work({{"a1", 5}, {"b1", 5}}, 10);
  EXPECT_NEAR(forecast.items_per_second, 5, 1e-9);
  EXPECT_NEAR(forecast.seconds_left.value_or(0), 30, 1);
}

TEST_F(ForecastTest, TheSlowMachineSetsTheEndAndTheFastOneTheFirstScore) {
  const Forecast forecast = work({{"a1", 10}, {"b1", 1}}, 10);
  EXPECT_NEAR(forecast.seconds_left.value_or(0), 190, 1);
  EXPECT_NEAR(forecast.seconds_to_answers.value_or(0), 10, 1);
}

TEST_F(ForecastTest, FollowsTheLastCheckerWhenItBecomesFaster) {
  (void)work({{"a1", 3}, {"b1", 1}}, 40);
  const Forecast forecast = work({{"a1", 7}, {"b1", 4}}, 10);
  EXPECT_NEAR(forecast.seconds_left.value_or(0), (200 - 80) / 4.0, 1);
}

TEST_F(ForecastTest, OneMachineCannotEndAJobOfTwoVotes) {
  const Forecast forecast = work({{"a1", 10}}, 10);
  EXPECT_FALSE(forecast.seconds_left.has_value());
  EXPECT_NEAR(forecast.seconds_to_answers.value_or(0), 10, 1);
}

TEST_F(ForecastTest, TheFirstSecondsSayNothing) {
  EXPECT_FALSE(work({{"a1", 5}, {"b1", 5}}, 2).seconds_left.has_value());
}

class TrustedForecastTest : public ForecastTest {
 protected:
  TrustedForecastTest() : ForecastTest(LoneVoters::kTrusted) {}
};

TEST_F(TrustedForecastTest, ATrustedMachineNeedsNoOther) {
  machines.trust.set_listed({"a1"});
  const Forecast forecast = work({{"a1", 10}, {"b1", 1}}, 10);
  EXPECT_NEAR(forecast.seconds_left.value_or(0), 10, 1);
}

}  // namespace
}  // namespace muster::roles::coordinator
