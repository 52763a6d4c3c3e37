// Open jobs whose transcripts would be too long for a script. All times are virtual.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <vector>

#include "interaction/commands.h"
#include "wire/job_limits.h"

namespace muster::interaction {
namespace {

using testing::HasSubstr;
using testing::Not;

class OpenJob : public testing::Test {
 protected:
  std::string run(std::initializer_list<const char*> commands) {
    std::string printed;
    for (const char* command : commands) printed += run_command(stage, command).value();
    return printed;
  }
  double seconds_for(std::initializer_list<const char*> commands) {
    const Instant start = stage.now();
    run(commands);
    return to_seconds(stage.now() - start);
  }

  Stage stage;
};

TEST_F(OpenJob, RequestsTakeOnlyTheEnginesTime) {
  run({"pool workers=2", "speed w1 seconds_per_item=0.001", "speed w2 seconds_per_item=0.001",
       "open", "advance 1"});
  EXPECT_DOUBLE_EQ(seconds_for({"append", "await"}), 0.002);
  EXPECT_LE(seconds_for({"append items=32", "await"}), 0.033);
  EXPECT_EQ(stage.stored_answers(), 33);
}

TEST_F(OpenJob, ImpossibleRequestsDoNotFailLaterOnes) {
  run({"pool workers=2", "open", "append items=20 kind=impossible", "await", "append", "await"});
  EXPECT_EQ(stage.replies().size(), 21U);
  EXPECT_EQ(stage.stored_answers(), 1);
}

TEST_F(OpenJob, ARequestBeyondThePoolsLimitsFailsAlone) {
  run({"pool workers=2", "open"});
  std::vector<eval::Item> items = {sim::turn_item("/m", 0, 0, {}), sim::turn_item("/m", 1, 0, {})};
  items[0].requests[0].generation.max_tokens = UINT32_MAX;
  stage.append(items);
  EXPECT_THAT(run({"await", "show replies"}),
              HasSubstr("item 0: impossible: the request asks for"));
  EXPECT_EQ(stage.stored_answers(), 1);
}

TEST_F(OpenJob, ADisputeBorrowsAThirdMachine) {
  run({"pool workers=5 storage=2", "lie w3", "open", "append", "await"});
  EXPECT_EQ(stage.stored_answers(), 1);
  EXPECT_EQ(stage.replies().at(0).votes_size(), 3);
}

TEST_F(OpenJob, ATrustedObjectionIsConfirmedIfAnotherMachineIsFree) {
  run({"pool workers=2 trusted=2", "open redundancy=1"});
  const std::string printed = run({"append kind=impossible", "await"});
  EXPECT_THAT(printed, HasSubstr("failed on w1"));
  EXPECT_THAT(printed, HasSubstr("failed on w2"));
}

TEST_F(OpenJob, ADisputeFailsItsItemWhileOthersKeepTheMachinesBusy) {
  run({"pool workers=2", "lie w1", "open quorum_wait=5", "append"});
  for (int i = 0; i < 100 && !stage.replies().contains(0); ++i) run({"append", "advance 1"});
  EXPECT_THAT(run({"show replies"}), HasSubstr("item 0: failed: the answers of"));
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_RUNNING);
}

TEST_F(OpenJob, TheResearchersOwnMachineWaitsOnce) {
  run({"pool workers=0", "join w1 owner=Ada", "open researcher=ada"});
  EXPECT_GE(seconds_for({"append", "await"}), 30);
  EXPECT_DOUBLE_EQ(seconds_for({"append parent=0", "await"}), 1);
  EXPECT_DOUBLE_EQ(seconds_for({"append kind=impossible", "await"}), 1);
  run({"kill c1", "restart c1", "advance 20"});
  EXPECT_DOUBLE_EQ(seconds_for({"append parent=1", "await"}), 1);
}

TEST_F(OpenJob, AStrangersAnswerIsHeldEvenAfterOwnOnesSettledAlone) {
  run({"pool workers=1 storage=1", "join own owner=ada role=compute", "open researcher=ada",
       "append", "await", "kill own", "join other owner=eve role=compute", "append",
       "advance 200"});
  EXPECT_EQ(stage.stored_answers(), 1);
  EXPECT_THAT(run({"why job"}), HasSubstr("a reply is held"));
  EXPECT_THAT(run({"close", "finish", "show result"}), HasSubstr("1 of 2 requests have no answer"));
}

TEST_F(OpenJob, OneLenderCannotOverruleTheResearchersMachine) {
  run({"pool workers=0", "join own owner=ada", "join s1 owner=eve", "join s2 owner=eve", "lie own",
       "open researcher=ada"});
  EXPECT_THAT(run({"append", "await"}), Not(HasSubstr("outvoted")));
  EXPECT_THAT(run({"show replies"}), HasSubstr("item 0: failed: the answers of"));
  EXPECT_EQ(stage.stored_answers(), 0);
}

TEST_F(OpenJob, TheMachinesOfOneStrangerNeedAnotherOwner) {
  run({"pool workers=0", "join s1 owner=eve", "join s2 owner=eve", "open researcher=ada", "append",
       "advance 200"});
  EXPECT_EQ(stage.stored_answers(), 0);
  EXPECT_THAT(run({"why job"}), HasSubstr("a reply is held"));
  run({"join other owner=bob role=compute", "await"});
  EXPECT_EQ(stage.stored_answers(), 1);
}

TEST_F(OpenJob, AHeldReplyDoesNotStarveAClosedJob) {
  run({"pool workers=0", "join s1 owner=eve", "open researcher=ada", "append", "advance 200"});
  run({"job items=2 redundancy=1 researcher=bob", "finish within=60"});
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_DONE);
}

TEST_F(OpenJob, AdaptiveRedundancyMeansTwoVotes) {
  run({"pool workers=2 agreed=300", "open redundancy=auto", "append items=4", "await", "close",
       "finish"});
  EXPECT_EQ(stage.row().result().tasks(0).least_votes(), 2U);
}

TEST_F(OpenJob, ReusedAnswersNeedNoLease) {
  run({"pool workers=2", "open id=first", "append", "append items=2", "await", "close", "finish"});
  stage.offer_for_reuse();
  EXPECT_THAT(
      run({"open id=second", "append", "await", "append items=2", "await", "close", "finish"}),
      Not(HasSubstr("Grant")));
  EXPECT_EQ(stage.row().result().tasks(0).reused(), 3);
}

TEST_F(OpenJob, ClosingWithdrawsTheUnansweredItems) {
  run({"pool workers=2", "open", "append", "await", "append"});
  EXPECT_THAT(run({"close"}), HasSubstr("Withdraw"));
  ASSERT_EQ(stage.row().state(), pb::JOB_STATE_DONE);
  const pb::TaskResult task = stage.row().result().tasks(0);
  EXPECT_EQ(task.items(), 2);
  EXPECT_EQ(task.least_votes(), 2U);
  EXPECT_EQ(task.items_below(), 0);
  EXPECT_EQ(stage.replies().size(), 1U);
}

TEST_F(OpenJob, ClosesInAPoolWithoutWorkers) {
  run({"pool workers=0", "open", "append", "advance 5", "close"});
  EXPECT_EQ(stage.row().state(), pb::JOB_STATE_DONE);
}

TEST_F(OpenJob, AMissingModelFailsItBeforeAnyRequest) {
  run({"pool workers=2", "lose_model w1", "lose_model w2", "open", "finish within=60"});
  EXPECT_THAT(stage.row().reason(), HasSubstr("no machine of this pool has the model"));
}

}  // namespace
}  // namespace muster::interaction
