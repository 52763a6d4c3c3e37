#include "cli/summary/experiment_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace muster::cli {
namespace {

TEST(ExperimentList, HasTheLatestAndThoseInProgress) {
  pb::JobList list;
  for (int i = 0; i < 30; ++i) {
    pb::JobRow& row = *list.add_rows();
    row.set_job(std::to_string(i));
    row.mutable_model()->set_name("m");
    row.set_state(i == 24 || i == 27 ? pb::JOB_STATE_RUNNING : pb::JOB_STATE_DONE);
    if (i != 24) row.add_assignments();  // That one is queued.
  }
  ScreenText screen(80, false);
  EXPECT_EQ(add_experiment_list({}, list, 0, screen), 9U);
  EXPECT_THAT(screen.text(), testing::ContainsRegex("\n19 +m +done +just now\n27 +m +running"));
}

}  // namespace
}  // namespace muster::cli
