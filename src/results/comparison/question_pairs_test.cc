#include "results/comparison/question_pairs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include "eval/text.h"

namespace muster::results {
namespace {

using testing::ElementsAre;
using Pairs = std::vector<DocumentPair>;

struct FileRow {
  std::string question, target = "t", passage{};
};

// The questions of a file that was run with this template.
TaskQuestions file_of(const std::vector<FileRow>& rows, const std::string& prompt = "") {
  eval::TaskData task;
  for (const FileRow& row : rows) {
    const std::string context =
        eval::replace_all(eval::replace_all(prompt.empty() ? "{q}" : prompt, "{q}", row.question),
                          "{passage}", row.passage);
    task.items.push_back({.doc_id = std::ssize(task.items),
                          .requests = {{.context = context, .kind = eval::Kind::kGenerate}},
                          .doc = {{"context", context}, {"target", row.target}},
                          .target = row.target});
  }
  return read_questions(task, {}, prompt);
}

TEST(QuestionPairs, NeitherOrderNorMissingRowsMatter) {
  const QuestionPairs found =
      pair_questions(file_of({{"a"}, {"b"}, {"c"}}), file_of({{"new"}, {"c"}, {"a"}}));
  EXPECT_EQ(found.pairs, (Pairs{{0, 2}, {2, 1}}));
  EXPECT_FALSE(found.prompts_differ || found.targets_differ);
  EXPECT_EQ(pair_questions(file_of({{"a"}}), file_of({{" a "}})).pairs, (Pairs{{0, 0}}));
  EXPECT_THAT(pair_questions(file_of({{"a"}}), file_of({{"b"}})).pairs, ElementsAre());
}

TEST(QuestionPairs, AnyTwoTemplatesWithTheQuestionPair) {
  const std::vector<FileRow> rows{{"Who?", "x", "One"}, {"A: why?\nA:", "x", "Two"}};
  const std::vector<FileRow> reversed{rows[1], rows[0]};
  const std::vector<std::string> prompts{"", "Q: {q}\nA:", "{q} Be brief.", "{passage} | {q}",
                                         "Question: {q} (Text: {passage})"};
  for (const std::string& a : prompts) {
    for (const std::string& b : prompts) {
      const QuestionPairs found = pair_questions(file_of(rows, a), file_of(reversed, b));
      EXPECT_EQ(found.pairs, (Pairs{{0, 1}, {1, 0}})) << a << " and " << b;
      EXPECT_EQ(found.prompts_differ, a != b);
      EXPECT_FALSE(found.targets_differ);
    }
  }
}

TEST(QuestionPairs, ACellMayContainTheLineBreakThatFollowsIt) {
  const std::vector<FileRow> rows{{"Who?", "x", "One\nline"}, {"Who?", "x", "One\nmore"}};
  EXPECT_EQ(
      pair_questions(file_of(rows, "{passage}\n{q}"), file_of(rows, "{passage} Q: {q}")).pairs,
      (Pairs{{0, 0}, {1, 1}}));
}

TEST(QuestionPairs, DifferentQuestionsWithEqualCellsPairOnlyByTheirTargets) {
  const std::vector<FileRow> rows{{"Who?", "x", "1"}, {"Who?", "x", "2"}, {"Who?", "y", "3"}};
  EXPECT_EQ(pair_questions(file_of(rows, "{passage} {q}"), file_of(rows)).pairs, (Pairs{{2, 2}}));
}

TEST(QuestionPairs, DuplicatesPairInTheirOrder) {
  EXPECT_EQ(
      pair_questions(file_of({{"a"}, {"b"}, {"a"}, {"a"}}), file_of({{"a"}, {"a"}, {"b"}})).pairs,
      (Pairs{{0, 0}, {1, 2}, {2, 1}}));
  const QuestionPairs swapped = pair_questions(file_of({{"a", "1"}, {"a", "2"}}),
                                               file_of({{"a", "2"}, {"a", "1"}}, "Q: {q}"));
  EXPECT_EQ(swapped.pairs, (Pairs{{0, 1}, {1, 0}}));
  EXPECT_FALSE(swapped.targets_differ);
}

TEST(QuestionPairs, AChangedTargetPairsAndIsReported) {
  for (const char* prompt : {"", "Q: {q}"}) {
    const QuestionPairs found = pair_questions(file_of({{"a", "1"}, {"b", "2"}}),
                                               file_of({{"b", "3"}, {"a", "1"}}, prompt));
    EXPECT_EQ(found.pairs, (Pairs{{0, 1}, {1, 0}}));
    EXPECT_TRUE(found.targets_differ);
  }
}

// The questions of an imported table with a column of passages.
TaskQuestions table_of(const std::vector<FileRow>& rows, bool ends_with_passage = false) {
  eval::TaskData task;
  for (const FileRow& row : rows) {
    const std::string input = ends_with_passage ? row.question + "\n\n" + row.passage
                                                : row.passage + "\n\n" + row.question;
    task.items.push_back(
        {.doc_id = std::ssize(task.items),
         .requests = {{.context = input, .kind = eval::Kind::kGenerate}},
         .doc = {{"context", row.question}, {"input", input}, {"target", row.target}},
         .target = row.target});
  }
  return read_questions(task, {}, "");
}

TEST(QuestionPairs, ImportedRowsPairByTheirPassages) {
  const std::vector<FileRow> rows{{"Good?", "y", "1"}, {"Good?", "y", "2"}, {"Good?", "n", "3"}};
  const TaskQuestions reversed = table_of({rows[2], rows[1], rows[0]});
  for (const TaskQuestions& a : {table_of(rows), table_of(rows, /*ends_with_passage=*/true),
                                 file_of(rows, "Text: {passage} Q: {q}")})
    EXPECT_EQ(pair_questions(a, reversed).pairs, (Pairs{{0, 2}, {1, 1}, {2, 0}}));
  EXPECT_THAT(
      pair_questions(table_of(rows), table_of({{"Good?", "y", "4"}, {"Good?", "n", "5"}})).pairs,
      ElementsAre());
}

TEST(QuestionPairs, AQuestionWithOnePassageInEachRunPairsAndIsReported) {
  const QuestionPairs found = pair_questions(table_of({{"Who?", "x", "1"}, {"Why?", "y", "2"}}),
                                             table_of({{"Why?", "y", "3"}, {"Who?", "x", "4"}}));
  EXPECT_EQ(found.pairs, (Pairs{{0, 1}, {1, 0}}));
  EXPECT_TRUE(found.inputs_differ);
}

TEST(QuestionPairs, EveryQuestionOfAShuffledFileFindsItself) {
  std::vector<size_t> order(2000);
  std::iota(order.begin(), order.end(), 0);
  std::vector<FileRow> rows, shuffled;
  for (const size_t i : order) rows.push_back({std::to_string(i)});
  std::ranges::shuffle(order, std::mt19937(order.size()));
  for (const size_t i : order) shuffled.push_back(rows[i]);
  const Pairs pairs = pair_questions(file_of(shuffled, "Q: {q}"), file_of(rows)).pairs;
  ASSERT_EQ(pairs.size(), order.size());
  for (const DocumentPair& pair : pairs) EXPECT_EQ(pair.b, order[pair.a]);
}

}  // namespace
}  // namespace muster::results
