#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "eval/files/benchmark.h"

namespace muster::eval::files {
namespace {

Result<TaskData> task_with_columns(std::string_view bytes, const ColumnUse& use,
                                   const TaskOptions& options = {}) {
  const Settings settings{.use = use};
  MUSTER_TRY(const Table table, read_table(bytes, Extension::kOther, settings));
  MUSTER_TRY(const FileDocuments file, read_documents(table, settings));
  return build_benchmark("quiz", file, nullptr, settings, options);
}

// The last item's document and columns, or the error.
std::string last_item_of(std::string_view bytes, const ColumnUse& use = {},
                         const TaskOptions& options = {}) {
  const auto task = task_with_columns(bytes, use, options);
  if (!task) return task.error().message;
  return task->items.back().doc.dump() + " " + task->items.back().columns.dump();
}

TEST(OwnColumns, OnlyTheWantedOnesAreKeptBesideTheDocument) {
  const char* file = ",id,question,Topic,answer,note,note\n0,7,q,geo,ab,,x\n";
  const std::string doc = R"({"context":"q","target":"ab"} )";
  EXPECT_EQ(last_item_of(file), doc + "null");
  EXPECT_EQ(last_item_of(file, {.named = {"topic", "answer"}}),
            doc + R"({"Topic":"geo","answer":"ab"})");
  EXPECT_EQ(last_item_of(file, {.keeps_all = true}),
            doc + R"-({"id":"7","Topic":"geo","note":null,"note (2)":"x"})-");
  EXPECT_THAT(last_item_of(file, {.named = {"Topik"}}),
              testing::HasSubstr("did you mean 'Topic'?"));
}

TEST(OwnColumns, ALargeOneFailsOnlyIfItWasNamed) {
  const std::string file =
      Json{{"text", "t"}, {"blob", std::string(kMaxOwnColumnRowBytes, 'x')}, {"id", 3}}.dump();
  EXPECT_EQ(last_item_of(file, {.keeps_all = true}), R"({"text":"t"} {"id":3})");
  EXPECT_THAT(last_item_of(file, {.named = {"blob"}}), testing::HasSubstr("'blob' is too large"));
}

TEST(NoTargets, RunIfNoColumnCouldBeAMisnamedTarget) {
  const std::string open = R"({"context":"a, b"} null)";
  EXPECT_EQ(last_item_of("prompt\na, b\n"), open);
  EXPECT_EQ(last_item_of("id;question\n1;a, b\n"), open);
  EXPECT_EQ(last_item_of("question;answr\na, b;c\n", {.needs_no_targets = true}), open);
  EXPECT_EQ(last_item_of("question;answer\na, b;\n", {.needs_no_targets = true}), open);
  EXPECT_EQ(last_item_of("question;answer\nq;c\na, b;\n", {.needs_no_targets = true}), open);
  EXPECT_EQ(last_item_of("id,question,answer\n1,,\n2,q,c\n", {.needs_no_targets = true}),
            R"({"context":"q","target":"c"} null)");
  EXPECT_EQ(last_item_of("question,topic\nq,t\n", {.named = {"topic"}}),
            R"({"context":"q"} {"topic":"t"})");
  EXPECT_EQ(last_item_of("text\nt\n", {.needs_no_targets = true}), R"({"text":"t"} null)");
  EXPECT_EQ(last_item_of(R"({"messages": [{"role": "user", "content": "q"}]})", {},
                         {.chat = {true, true}}),
            R"({"context":"user: q"} null)");
  const Scoring scoring = task_with_columns("prompt\nq\n", {}).value().scoring;
  EXPECT_TRUE(scoring_from_json(to_json(scoring)).value().lacks_targets());
}

TEST(NoTargets, LeaveTheirRowsOutOfAScore) {
  for (const char* file :
       {"question,answer\nq,a\nr,\ns,b\n", "question,A,B,answer\nq,x,y,A\nr,x,y, \ns,x,y,B\n"}) {
    const auto task = task_with_columns(file, {}, {});
    ASSERT_TRUE(task) << file;
    EXPECT_EQ(task->items.size(), 2U);
    EXPECT_EQ(task->note, "the score leaves out 1 of 3 rows without a target, first line 3");
  }
}

TEST(NoTargets, AreOtherwiseRefused) {
  using testing::HasSubstr;
  EXPECT_THAT(last_item_of("question,answr\nq,a\n", {.keeps_all = true}),
              HasSubstr("--predict_only"));
  EXPECT_THAT(last_item_of("question,answer\nq,\n"),
              testing::AllOf(HasSubstr("the answer is empty"), HasSubstr("--predict_only")));
  EXPECT_THAT(last_item_of("prompt\nq\nr\n", {}, {.num_fewshot = 1}), HasSubstr("need targets"));
}

}  // namespace
}  // namespace muster::eval::files
