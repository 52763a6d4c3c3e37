#include "web/json/pool_json.h"

#include <gtest/gtest.h>

namespace muster::web {
namespace {

TEST(PoolJsonTest, AnEventSaysSinceWhenAMachineIsInItsState) {
  MachineNow machine;
  machine.state = MachineState::kAway;
  machine.since_ms = 5000;
  const Json told = machine_event(PoolNow(), machine, {});
  EXPECT_EQ(told["state"], "away");
  EXPECT_EQ(told["since_ms"], 5000);
}

TEST(PoolJsonTest, AnEventSaysThatAMachineIsLeaving) {
  MachineNow machine;
  EXPECT_EQ(machine_event(PoolNow(), machine, {})["leaving"], false);
  machine.machine.set_leaving(true);
  EXPECT_EQ(machine_event(PoolNow(), machine, {})["leaving"], true);
}

TEST(PoolJsonTest, AMachineThatIsAwayWasSeenWhenItLeft) {
  PoolNow now;
  now.at_ms = 9000;
  MachineNow machine;
  machine.machine.set_first_seen_ms(1000);
  machine.machine.set_last_seen_ms(5000);
  machine.machine.set_numeric_class("exact");
  machine.state = MachineState::kAway;
  const Json away = machine_json(now, machine, {});
  EXPECT_EQ(away["first_seen_ms"], 1000);
  EXPECT_EQ(away["last_seen_ms"], 5000);
  EXPECT_EQ(away["class"], "exact");
  EXPECT_EQ(away["role"], nullptr) << "nobody says what it was used for";
  machine.state = MachineState::kIdle;
  EXPECT_EQ(machine_json(now, machine, {})["last_seen_ms"], 9000);
}

TEST(PoolJsonTest, AVisitorLearnsNothingOfACheckpointsJobFromItsMachine) {
  PoolNow now;
  now.jobs["9917390d00000000"].row.mutable_model()->set_path("/models/tuned");
  MachineNow machine;
  machine.machine.set_job("9917390d00000000");
  machine.machine.set_state("lent to 9917390d");
  machine.machine.set_reason("job 9917390d has no more work for it");
  EXPECT_EQ(machine_event(now, machine, {})["says"], "lent to 9917390d");
  const wire::JobViewer visitor = wire::JobViewer::visitor();
  for (const Json& told :
       {machine_event(now, machine, visitor), machine_json(now, machine, visitor)})
    EXPECT_EQ(told.dump().find("9917"), std::string::npos) << told;
}

// So the chart of a page that is open goes on.
TEST(PoolJsonTest, AnEventHasTheRateThatThePageWouldHaveLast) {
  PoolNow now;
  EXPECT_EQ(pool_event(now, {})["latest_rate"], 0);
  now.rates = {1.5, 2.5};
  EXPECT_EQ(pool_event(now, {})["latest_rate"], 2.5);
  EXPECT_EQ(pool_json(now, {})["rates"]["items_per_s"].back(), 2.5);
}

TEST(PoolJsonTest, SaysThatThePoolsServerIsNotHeard) {
  PoolNow now;
  EXPECT_EQ(pool_json(now, {})["silence"], nullptr);
  now.at_ms = 5000;
  now.silence = "no server";
  EXPECT_EQ(pool_json(now, {})["silence"], (Json{{"since_ms", 5000}, {"why", "no server"}}));
}

TEST(PoolJsonTest, OfAVeryLargePoolTheDatabaseKnowsHowManyJobsRun) {
  PoolNow now;
  now.runs["running"] = 5000;
  now.jobs["a"].row.set_coordinator("c");
  EXPECT_EQ(pool_json(now, {})["jobs"]["running"], 1) << "the others are over by now";
  now.left_out = 4999;
  EXPECT_EQ(pool_json(now, {})["jobs"]["running"], 5000);
  EXPECT_EQ(pool_event(now, {})["left_out"], 4999);
}

TEST(PoolJsonTest, MachineHasEnginesOnlyIfItReportsThem) {
  MachineNow machine;
  EXPECT_FALSE(machine_json(PoolNow(), machine, {}).contains("engines"));
  machine.machine.mutable_abilities()->add_engines("native");
  EXPECT_EQ(machine_json(PoolNow(), machine, {}).at("engines"), Json::array({"native"}));
}

}  // namespace
}  // namespace muster::web
