// What a researcher reads of a job under way where nothing can be drawn: a log, a pipe.
#include "cli/output/progress.h"

#include <gtest/gtest.h>

namespace muster::cli {
namespace {

TEST(Progress, SaysWhatAJobWaitsForBeforeItHasItems) {
  testing::internal::CaptureStderr();
  ProgressView view;
  pb::JobRow row;
  const auto show = [&](const char* reason) {
    row.set_reason(reason);
    view.show(row);
  };
  show("waiting for a coordinator");
  show("waiting for a coordinator");
  show("");
  show("building the requests");
  row.set_total_items(9);
  show("no machine is free to compute");
  show("");
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            "waiting for a coordinator\n"
            "waiting: building the requests\n"
            "0 of 9 items settled  waiting: no machine is free to compute\n"
            "0 of 9 items settled\n");
}

TEST(Progress, AJobThatGetsACoordinatorAtOnceDoesNotWaitForOne) {
  testing::internal::CaptureStderr();
  ProgressView view;
  pb::JobRow row;
  row.set_reason("waiting for a coordinator");
  row.set_cause(to_string(Cause::kNoCoordinator));
  view.show(row);
  row.set_coordinator("8ca2d714");
  view.show(row);
  view.show(row);
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST(Progress, ShowsTheCoordinatorsEstimatesAndTheFirstScoreIfItComesMuchEarlier) {
  testing::internal::CaptureStderr();
  ProgressView view;
  pb::JobRow row;
  row.set_total_items(41);
  const auto show = [&](int second) {
    row.set_settled_items(row.settled_items() + 1);
    view.show(row, std::chrono::steady_clock::time_point(std::chrono::seconds(second)));
  };
  show(10);
  row.mutable_activity()->set_items_per_second(2);
  row.mutable_activity()->set_seconds_left(600);
  row.mutable_activity()->set_seconds_to_answers(500);
  show(20);
  row.mutable_activity()->set_seconds_to_answers(10);
  show(30);
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            "1 of 41 items settled\n"
            "2 of 41 items settled  2.00 items/s, about 10 min left\n"
            "3 of 41 items settled  2.00 items/s, first score in about 10 s, about 10 min left\n");
}

TEST(Progress, CountsDownTheWaitForASecondVote) {
  pb::JobRow row;
  row.mutable_request()->set_redundancy(2);
  row.mutable_request()->set_quorum_wait_ms(25'000);
  QuorumCountdown countdown;
  const auto at = [&](int second, int step_s) {
    const auto now = QuorumCountdown::Clock::time_point(std::chrono::seconds(second));
    return countdown.text(row, now, step_s).substr(0, 18);
  };
  EXPECT_EQ(at(0, 1), "");
  row.set_reason("too few machines can vote; waiting for another");
  row.set_cause(to_string(Cause::kTooFewVoters));
  EXPECT_EQ(at(100, 10), "waiting up to 25 s");
  EXPECT_EQ(at(107, 1), "waiting up to 18 s");
  EXPECT_EQ(at(107, 10), "waiting up to 20 s");
  EXPECT_EQ(at(125, 1), "");
}

TEST(Progress, CountsFirstVotesAndShowsTheMachinesAndEachLimitOnce) {
  testing::internal::CaptureStderr();
  ProgressView view;
  pb::JobRow row;
  row.set_total_items(100);
  row.mutable_activity()->set_machines(4);
  row.mutable_activity()->set_limit("limited by owners");
  for (const int second : {10, 20}) {
    row.mutable_activity()->set_answered(2 * second);
    view.show(row, std::chrono::steady_clock::time_point(std::chrono::seconds(second)));
  }
  row.mutable_activity()->set_machines(0);
  row.set_reason("no machine");
  view.show(row, std::chrono::steady_clock::time_point(std::chrono::seconds(30)));
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            "limited by owners\n"
            "0 of 100 items settled, 20 answered  4 machines\n"
            "0 of 100 items settled, 40 answered  4 machines\n"
            "0 of 100 items settled, 40 answered  waiting: no machine\n");
}

TEST(Progress, ShowsThePhaseAndTheEnginesWhileNoItemSettles) {
  testing::internal::CaptureStderr();
  ProgressView view;
  pb::JobRow row;
  pb::Activity& activity = *row.mutable_activity();
  const auto show = [&](int second) {
    view.show(row, std::chrono::steady_clock::time_point(std::chrono::seconds(second)));
  };
  activity.set_phase(pb::Activity::BUILDING);
  show(10);
  row.set_total_items(12);
  activity.set_phase(pb::Activity::COMPUTING);
  activity.set_machines(1);
  activity.set_running_texts(12);
  activity.set_max_texts(16);
  for (const int second : {20, 30}) {
    activity.set_tokens_per_second(second * 10.01);
    show(second);
  }
  activity.Clear();
  activity.set_phase(pb::Activity::SCORING);
  row.set_settled_items(12);
  show(31);
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            "building the requests\n"
            "0 of 12 items settled  1 machine, 200 tokens/s, batches 75% full\n"
            "0 of 12 items settled  1 machine, 300 tokens/s, batches 75% full\n"
            "12 of 12 items settled  computing the scores\n");
}

}  // namespace
}  // namespace muster::cli
