#include "results/column_scores.h"

#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <vector>

#include "eval/statistics/coverage.h"
#include "eval/statistics/wilson_interval.h"

namespace muster::results {
namespace {

Result<ColumnCells> column_of(const std::vector<Json>& cells, const std::string& name = "c") {
  return read_column(
      cells.size(),
      [&](size_t row) {
        return Json{{"c", cells[row]}};
      },
      name);
}

// Each group as "VALUE:ROWS", and then the notes. Otherwise the error.
std::string groups_of(const char* cells, const std::string& name = "c") {
  const auto column = column_of(Json::parse(cells).get<std::vector<Json>>(), name);
  if (!column) return column.error().message;
  std::string text;
  for (const ValueScore& one : scores_by_value(*column, std::vector<double>(column->values.size())))
    text += one.value + ":" + std::to_string(one.documents) + " ";
  for (const std::string& note : column->notes) text += "| " + note;
  return text;
}

TEST(ColumnScores, ValuesThatAreEqualFormOneGroup) {
  EXPECT_EQ(groups_of(R"(["1.0", 1, 10, "100", "007", "7"])"), "1:2 007:1 7:1 10:1 100:1 ");
  EXPECT_EQ(groups_of(R"(["Cafe\u0301", "Caf\u00e9"])"), "Caf\u00e9:2 ");
  EXPECT_EQ(groups_of(R"(["3.10", "3.1"])"),
            "3.1:2 | '3.10' and '3.1' are equal numbers, and are one group");
  EXPECT_EQ(groups_of(R"(["Geo", "geo"])"),
            "Geo:1 geo:1 | 'Geo' and 'geo' differ only in letter case, and are separate groups");
}

TEST(ColumnScores, ARowCountsUnderEachTagOnlyOnRequest) {
  const char* tags = R"([["geo", "easy"], "['easy', 'geo']", "geo; geo, hard", [], null])";
  EXPECT_EQ(groups_of(tags, "C[]"), "easy:2 geo:3 hard:1 :2 ");
  EXPECT_EQ(groups_of(R"([["a", "b"]])"),
            R"(["a","b"]:1 | each whole list is one group; --group_by 'c[]' counts a row under )"
            "each element");
}

TEST(ColumnScores, FollowAPath) {
  const char* cells = R"([null, "{'topic': 'Art', 'tags': ['a', 'b']}", {"topic": "Art"}])";
  EXPECT_EQ(groups_of(cells, "c.topic"), "Art:2 :1 ");
  EXPECT_EQ(groups_of(cells, "c.tags[]"), "a:1 b:1 :2 ");
  EXPECT_EQ(groups_of(cells, "c.topik"), "no row has a value at 'c.topik'");
}

TEST(ColumnScores, HaveWilsonsIntervalAndANaturalOrder) {
  const auto all = scores_by_value(column_of({"10", "", "9", "10", "x", "10", "x"}).value(),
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
  const ValueScore score = scores_by_value({"source", {"a"}, {{0}, {0}}, {1, 3}}, {-4, -4}).at(0);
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
  EXPECT_EQ(read_column(items, "is_odd").value().groups.at(1), "True");
  EXPECT_EQ(read_column(items, "id").error().code, Code::kUnsupported);
  EXPECT_EQ(read_column(items, "x").error().message,
            "the run has no column 'x'; it has 'id' and 'Is Odd'");
}

}  // namespace
}  // namespace muster::results
