#include "wire/runs/waiting_words.h"

#include <gtest/gtest.h>

#include "wire/model/hidden_paths.h"

namespace muster::wire {
namespace {

TEST(WaitingWords, SpansHaveOneUnit) {
  EXPECT_EQ(time_span_text(-5), "0 s");
  EXPECT_EQ(time_span_text(104'600), "105 s");
  EXPECT_EQ(time_span_text(150'000), "3 min");
  EXPECT_EQ(time_span_text(9'000'000), "3 h");
  EXPECT_EQ(time_span_text(200'000'000), "2 days");
}

TEST(WaitingWords, APrivateJobAheadIsNamedOnlyToItsOwnerAndOperators) {
  pb::JobRow run;
  run.set_reason("no machine is free");
  EXPECT_EQ(reason_with_queue(run), "no machine is free");
  run.mutable_queue()->set_place(1);
  run.mutable_queue()->set_running(1);
  pb::JobAhead& ahead = *run.mutable_queue()->add_ahead();
  ahead.set_job("3fa9c2d100000000");
  ahead.set_researcher("Sam");
  ahead.set_model("org/m");
  const std::string named = "next in the queue, behind job 3fa9c2d1 of Sam (org/m)";
  EXPECT_EQ(reason_with_queue(row_for({}, run)), "no machine is free; " + named);
  ahead.set_is_private(true);
  EXPECT_EQ(queue_words(row_for({.name = "sam"}, run)), named);
  EXPECT_EQ(queue_words(row_for(JobViewer::all_seeing(), run)), named);
  EXPECT_EQ(queue_words(row_for({.name = "ada"}, run)), "next in the queue, behind 1 running job");
  run.mutable_queue()->set_place(4);
  run.mutable_queue()->set_running(3);
  EXPECT_EQ(queue_words(run),
            "number 4 in the queue, behind job 3fa9c2d1 of Sam (org/m) and 2 other jobs");
}

}  // namespace
}  // namespace muster::wire
