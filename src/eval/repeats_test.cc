#include "eval/repeats.h"

#include <gtest/gtest.h>

#include <bit>

#include "eval/tasks/evaluate.h"

namespace muster::eval {
namespace {

TEST(PassAtK, EqualsTheEstimatorOfChenEtAl) {
  struct Case {
    uint32_t samples, right, k;
    double expected;  // 1 - C(samples - right, k) / C(samples, k) in exact arithmetic.
  };
  const Case cases[] = {{1, 0, 1, 0.0},
                        {1, 1, 1, 1.0},
                        {8, 3, 1, 0.375},
                        {8, 3, 2, 0.6428571428571429},
                        {8, 3, 5, 0.9821428571428571},
                        {8, 3, 6, 1.0},
                        {8, 0, 8, 0.0},
                        {64, 5, 16, 0.7754211679383546},
                        {200, 13, 10, 0.49755111473060615},
                        {200, 1, 100, 0.5},
                        {1024, 7, 512, 0.9923470892944329}};
  for (const Case& one : cases) {
    EXPECT_NEAR(pass_at_k(one.samples, one.right, one.k), one.expected, 1e-13)
        << one.samples << " " << one.right << " " << one.k;
  }
}

TEST(PassAtK, IsTheShareOfSubsetsWithARightSample) {
  double subsets = 0, passing = 0;
  for (uint32_t chosen = 0; chosen < 1024; ++chosen) {
    if (std::popcount(chosen) != 4) continue;
    ++subsets;
    if ((chosen & 0b111) != 0) ++passing;
  }
  EXPECT_DOUBLE_EQ(pass_at_k(10, 3, 4), passing / subsets);
}

TEST(Majority, IgnoresMissingAnswersAndPrefersTheFirstOfATie) {
  EXPECT_EQ(majority_sample({"", "", "", "7", "8", "8"}), 4u);
  EXPECT_EQ(majority_sample({"9", "7", "7", "9"}), 0u);
  EXPECT_EQ(majority_sample({"", ""}), std::nullopt);
}

TEST(Samples, DifferFromEachOtherAndDoNotDependOnTheirNumber) {
  TaskData few{.items = {{.requests = {{"q", "", Kind::kGenerate, {.do_sample = true}}}}}};
  TaskData many = few, greedy = few;
  ASSERT_TRUE(add_samples(2, few) && add_samples(4, many));
  ASSERT_EQ(many.items.size(), 4u);
  EXPECT_EQ(few.items[1].requests, many.items[1].requests);
  EXPECT_NE(many.items[2].requests, many.items[1].requests);
  EXPECT_FALSE(add_samples(2, many));
  greedy.items.edit()[0].requests[0].generation.do_sample = false;
  EXPECT_FALSE(add_samples(2, greedy));
}

TEST(AnswerText, FollowsTheThinkingAndIsEmptyWithoutItsEnd) {
  const Generation generation{.until = {"\n\n"}, .think_end = "</t>"};
  EXPECT_EQ(answer_text(generation, {.text = "3\n\n</t>\n\n4\n\n5", .answer_offset = 7}), "4");
  EXPECT_EQ(answer_text(generation, {.text = "<t>3"}), "");
  EXPECT_EQ(answer_text(generation, {.text = "3", .answer_offset = 99}), "");
}

}  // namespace
}  // namespace muster::eval
