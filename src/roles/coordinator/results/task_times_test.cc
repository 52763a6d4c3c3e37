#include "roles/coordinator/results/task_times.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class TaskTimesTest : public SituationStage {};

TEST_F(TaskTimesTest, SeparatesBuildingAndLoadingFromComputingAndIgnoresWaiting) {
  TaskTimes times(now);
  times.on_frozen(now += seconds(3));
  times.watch_loans(now, situation());
  ready({"a1", "b1"});
  times.watch_loans(now += seconds(1000), situation());
  now += seconds(20);
  hold("a1", {0, 1});
  times.on_leases_changed(now, situation(), "a1");
  hold("b1", {0, 1});
  times.on_leases_changed(now, situation(), "b1");
  const wire::RunWork work = times.finish(now + seconds(7), situation());
  EXPECT_DOUBLE_EQ(work.setup_seconds, 23);
  EXPECT_FALSE(work.had_idle_machines);
  ASSERT_EQ(work.tasks.size(), 1U);
  EXPECT_DOUBLE_EQ(work.tasks[0].seconds, 7);
  EXPECT_DOUBLE_EQ(work.tasks[0].computed_cost, work.tasks[0].cost / 2) << "two were not leased";
}

TEST_F(TaskTimesTest, NoticesAMachineThatGotNoWork) {
  TaskTimes times(now);
  times.on_frozen(now);
  ready({"a1", "b1"});
  hold("a1", {0});
  times.on_leases_changed(now, situation(), "a1");
  EXPECT_TRUE(times.finish(now + seconds(7), situation()).had_idle_machines);
}

}  // namespace
}  // namespace muster::roles::coordinator
