#include "eval/tasks/subset.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

namespace muster::eval {
namespace {

using ::testing::ElementsAre;

Stratum stratum_of_size(std::string salt, size_t size) {
  Stratum stratum{std::move(salt), std::vector<int64_t>(size)};
  std::iota(stratum.first_rows.begin(), stratum.first_rows.end(), 0);
  return stratum;
}

std::vector<size_t> drawn_rows(const std::vector<bool>& drawn) {
  std::vector<size_t> rows;
  for (size_t row = 0; row < drawn.size(); ++row) {
    if (drawn[row]) rows.push_back(row);
  }
  return rows;
}

// The rows come from the independent drawn() of tests/system/evaluation/subset_test.py.
TEST(DrawQuestions, KeepsItsReleasedOrder) {
  const auto alone = [](const char* salt, size_t size) {
    return drawn_rows(draw_questions(std::vector{stratum_of_size(salt, size)}, 5).front());
  };
  EXPECT_THAT(alone("gsm8k", 1319), ElementsAre(727, 932, 950, 1071, 1146));
  EXPECT_THAT(alone("", 100), ElementsAre(28, 38, 66, 68, 99));
}

TEST(DrawQuestions, IsNestedAndProportional) {
  const std::vector<Stratum> strata = {stratum_of_size("a", 60), stratum_of_size("b", 30),
                                       stratum_of_size("c", 9), stratum_of_size("d", 1)};
  auto smaller = draw_questions(strata, 0);
  for (size_t count = 1; count <= 101; ++count) {
    const auto drawn = draw_questions(strata, count);
    size_t total = 0;
    for (size_t i = 0; i < strata.size(); ++i) {
      const std::vector<size_t> rows = drawn_rows(drawn[i]);
      EXPECT_TRUE(std::ranges::includes(rows, drawn_rows(smaller[i]))) << count;
      const auto share = static_cast<double>(std::min<size_t>(count, 100) * drawn[i].size()) / 100;
      EXPECT_NEAR(static_cast<double>(rows.size()), share, 2) << count;
      total += rows.size();
    }
    EXPECT_EQ(total, std::min<size_t>(count, 100));
    smaller = drawn;
  }
}

// Rounding each share down, or to the nearest number, would never ask the small tasks.
TEST(DrawQuestions, GivesSmallTasksTheirShare) {
  constexpr int kHashes = 100;
  size_t from_small = 0;
  for (int hash = 0; hash < kHashes; ++hash) {
    std::vector<Stratum> strata = {stratum_of_size("large" + std::to_string(hash), 60)};
    for (int i = 0; i < 20; ++i)
      strata.push_back(stratum_of_size(std::to_string(hash * 100 + i), 2));
    from_small += 10 - drawn_rows(draw_questions(strata, 10).front()).size();
  }
  EXPECT_NEAR(static_cast<double>(from_small) / (10 * kHashes), 0.4, 0.04);
}

TEST(SubsetJson, RefusesImpossibleCounts) {
  const Subset subset{.questions = 9, .drawn = 2, .omitted = {{"b", 4, 3}}, .targets = {{"k", 1}}};
  EXPECT_EQ(to_json(subset_from_json(to_json(subset)).value()), to_json(subset));
  for (const char* text : {R"({"questions": 1, "drawn": 2})", R"({"questions": 1, "drawn": 0})",
                           R"({"questions": 2, "drawn": 1, "omitted": [{"task": "b"}]})", "[]"})
    EXPECT_FALSE(subset_from_json(Json::parse(text))) << text;
}

}  // namespace
}  // namespace muster::eval
