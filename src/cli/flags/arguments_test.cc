#include "cli/flags/arguments.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::cli {
namespace {

using Words = std::vector<std::string>;

TEST(Arguments, TheGradingLmEvalSelectsItsVerdict) {
  EXPECT_EQ(canonical_arguments({"run", "--grading", "lm_eval"}),
            (Words{"run", "--verdict", "lm_eval"}));
  EXPECT_EQ(canonical_arguments({"run", "--grading=lm_eval"}), (Words{"run", "--verdict=lm_eval"}));
}

TEST(Arguments, OtherGradingsStay) {
  for (const Words& words :
       {Words{"results", "lm_eval", "--grading", "lm_eval.py:check"},
        Words{"results", "--grading", "lm_eval"}, Words{"jobs", "--grading", "lm_eval"}})
    EXPECT_EQ(canonical_arguments(words), words);
}

}  // namespace
}  // namespace muster::cli
