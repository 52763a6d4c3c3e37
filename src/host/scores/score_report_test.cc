#include "host/scores/score_report.h"

#include <gtest/gtest.h>

#include <string>

#include "wire/score_limits.h"

namespace muster::host {
namespace {

TEST(ScoreReport, ASampleMayHaveAProgramAndItsCompileError) {
  Json task{{"task", "t"}};
  task["samples"].push_back({{"doc_id", 0}});
  task["samples"].push_back({{"doc_id", 1}, {"program", " f():\n"}, {"compile_error", "bad"}});
  task["samples"].push_back({{"doc_id", 2}, {"program", std::string(100'000, 'x')}});
  const auto verdicts =
      read_score_report({{"tasks", Json::array({task})}}).value().scores.tasks.at(0).verdicts;
  EXPECT_EQ(verdicts.at(0).program + verdicts.at(0).compile_error, "");
  EXPECT_EQ(verdicts.at(1).program, " f():\n");
  EXPECT_EQ(verdicts.at(1).compile_error, "bad");
  EXPECT_LE(verdicts.at(2).program.size(), wire::kMaxProgramBytes);
}

}  // namespace
}  // namespace muster::host
