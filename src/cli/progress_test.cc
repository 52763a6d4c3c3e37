// What a researcher reads of a job under way where nothing can be drawn: a log, a pipe.
#include "cli/progress.h"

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
  view.show(row);
  row.set_coordinator("8ca2d714");
  view.show(row);
  view.show(row);
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

}  // namespace
}  // namespace muster::cli
