// Jobs that end without all their items. Their transcripts would be too long for a script.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "interaction/commands.h"

namespace muster::interaction {
namespace {

class PartialJob : public testing::Test {
 protected:
  std::string run(std::initializer_list<const char*> commands) {
    std::string printed;
    for (const char* command : commands) printed += run_command(stage, command).value();
    return printed;
  }
  void run_until_a_task_is_scored() {
    while (stage.row().state() == pb::JOB_STATE_RUNNING && !stage.row().has_partial())
      run({"advance 0.5"});
    ASSERT_EQ(stage.row().state(), pb::JOB_STATE_RUNNING);
  }

  Stage stage;
};

// An attempt takes 1 s, so the limit leaves no time for pauses or for a quorum wait.
TEST_F(PartialJob, ImpossibleItemsDoNotHoldUpTheOthers) {
  run({"pool workers=2", "object w1 to=items", "object w2 to=items", "job items=40 quorum_wait=100",
       "finish within=60"});
  const pb::JobRow row = stage.row();
  ASSERT_EQ(row.state(), pb::JOB_STATE_FAILED);
  const pb::TaskResult& task = row.partial().tasks(0);
  EXPECT_EQ(task.least_votes(), 2U);
  EXPECT_EQ(task.incomplete().failed_items() + stage.stored_answers(), 40);
  EXPECT_EQ(row.settled_items(), stage.stored_answers());
}

TEST_F(PartialJob, OneMachineFailsNoItemEvenWithOneVote) {
  run({"pool workers=2", "object w1 to=items", "job items=10 redundancy=1", "finish"});
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_DONE);
}

TEST_F(PartialJob, StopsEarlyIfEveryItemCrashes) {
  run({"pool workers=1", "crash_engine w1", "job items=100", "finish within=200"});
  EXPECT_THAT(stage.row().reason(), testing::StartsWith("100 of 100 items failed; tinyMMLU item"));
}

TEST_F(PartialJob, ACancellationKeepsWhatHasJustSettled) {
  run({"pool workers=1", "job items=20 redundancy=1", "advance 3.5"});
  ASSERT_EQ(stage.stored_answers(), 0);
  run({"cancel"});
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_CANCELLED);
  EXPECT_EQ(stage.stored_answers(), 3);
}

TEST_F(PartialJob, ASilentCoordinatorCannotPreventACancellation) {
  run({"pool workers=1", "job items=20", "pause c1", "cancel", "advance 5"});
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_CANCELLED);
}

TEST_F(PartialJob, AnEarlyScoreOutlastsATakeoverAndACancellation) {
  run({"pool workers=1", "speed w1 seconds_per_item=8",
       "job tasks=tinyMMLU,tinyHellaswag items=2 redundancy=1"});
  run_until_a_task_is_scored();
  const std::string early = stage.row().partial().DebugString();
  run({"kill c1", "restart c1", "advance 2", "cancel"});
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_CANCELLED);
  EXPECT_EQ(stage.row().partial().DebugString(), early);
}

TEST_F(PartialJob, AnEarlyScoreOfUncheckedAnswersIsProvisional) {
  run({"pool workers=1 agreed=1000", "speed w1 seconds_per_item=8",
       "job tasks=tinyMMLU,tinyHellaswag items=2 redundancy=auto"});
  run_until_a_task_is_scored();
  EXPECT_THAT(run({"show result"}), testing::HasSubstr("provisional acc="));
  EXPECT_THAT(run({"finish", "show result"}), testing::Not(testing::HasSubstr("provisional")));
  EXPECT_FALSE(stage.row().has_partial());
}

}  // namespace
}  // namespace muster::interaction
