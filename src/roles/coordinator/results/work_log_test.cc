#include "roles/coordinator/results/work_log.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class WorkLogTest : public SituationStage {
 protected:
  Report report;
  WorkLog log{now, 2, situation(), report};
  pb::JobResult result;
};

TEST_F(WorkLogTest, NamesAMachineThatHeldLeasesAndNeverAnswered) {
  ready({"a1", "b1", "c1"});
  for (const char* name : {"a1", "b1"}) {
    hold(name, {0});
    log.on_leases_changed(now, name);
  }
  vote(0, "a1");
  EXPECT_EQ(log.activity(now, {}).machines(), 2U);
  log.add_timeline(now + seconds(10), now, result);
  pb::JobProgress progress;
  report.add_events(now + seconds(10), progress);
  ASSERT_EQ(progress.events_size(), 1);
  EXPECT_EQ(progress.events(0).machine(), "b1");
}

TEST_F(WorkLogTest, CountsTheTimeOfBuildingTheRequests) {
  log.on_frozen(now + seconds(9), true);
  log.add_timeline(now + seconds(10), now + seconds(9), result);
  EXPECT_EQ(result.timeline().limit(), "limited by building the requests with lm-eval");
}

}  // namespace
}  // namespace muster::roles::coordinator
