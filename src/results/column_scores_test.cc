#include "results/column_scores.h"

#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <vector>

#include "eval/statistics/coverage.h"
#include "eval/statistics/wilson_interval.h"

namespace muster::results {
namespace {

TEST(ColumnScores, HaveWilsonsIntervalAndANaturalOrder) {
  const auto all = scores_by_value({"level", {"10", "", "9", "10", "x", "10", "x"}},
                                   {1, 0, 1, 0, 1, 1, std::nan("")});
  ASSERT_EQ(all.size(), 4U);
  EXPECT_EQ(all[0].value + " " + all[1].value + " " + all[2].value, "9 10 x");
  EXPECT_NEAR(all[0].interval->low, eval::wilson_interval(1, 1, eval::kCoverage95.z).low, 1e-12);
  EXPECT_NEAR(all[1].interval->high, eval::wilson_interval(2, 3, eval::kCoverage95.z).high, 1e-12);
  EXPECT_EQ(all[2].ungraded, 1);
  EXPECT_FALSE(all[2].score);
  EXPECT_EQ(all[3].score, 0);
}

TEST(ColumnScores, APerplexityWeighsDocumentsByTheirWords) {
  const ValueScore score = scores_by_value({"source", {"a", "a"}, {1, 3}}, {-4, -4}).at(0);
  EXPECT_DOUBLE_EQ(*score.score, std::exp(2));
  EXPECT_NEAR(std::log(score.interval->high), 2 + eval::kCoverage95.z, 1e-12);
}

TEST(ColumnScores, RefuseAnUnknownColumnAndOneOfIds) {
  eval::ItemList items;
  for (int64_t id = 0; id <= int64_t{kMaxColumnValues}; ++id) {
    const eval::Item sample{.doc_id = id, .columns = {{"id", id}, {"Is Odd", id % 2 == 1}}};
    items.push_back(sample);
    items.push_back(sample);
  }
  EXPECT_EQ(read_column(items, "is_odd").value().values.at(1), "True");
  EXPECT_EQ(read_column(items, "id").error().code, Code::kUnsupported);
  EXPECT_EQ(read_column(items, "x").error().message,
            "the run has no column 'x'; it has 'id' and 'Is Odd'");
}

}  // namespace
}  // namespace muster::results
