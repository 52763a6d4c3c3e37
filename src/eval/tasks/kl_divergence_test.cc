#include "eval/tasks/kl_divergence.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "eval/tasks/evaluate.h"
#include "eval/tasks/kl_texts.h"

namespace muster::eval {
namespace {

std::string repeated_text(const std::string& part, int times) {
  std::string text;
  for (int i = 0; i < times; ++i) text += part;
  return text;
}

Result<TaskData> task_of_texts(std::vector<std::string_view> texts,
                               std::optional<double> limit = {}) {
  return build_divergence_task("t", texts, limit);
}

TEST(DivergenceTask, HasOneItemForEachDefaultText) {
  const TaskData task = build_divergence_task("t", default_divergence_texts(), {}).value();
  ASSERT_EQ(task.items.size(), 64U);
  EXPECT_TRUE(is_divergence_task(task));
  std::vector<Digest> digests;
  for (const Item& item : task.items) {
    EXPECT_TRUE(check_item(task.scoring, item));
    const Request& request = item.requests.at(0);
    EXPECT_EQ(request.context + request.continuation, default_divergence_texts()[digests.size()]);
    digests.push_back(request_digest(item.requests));
    EXPECT_NE(digests.back(), request_digest({{request.context, request.continuation}}));
  }
  EXPECT_EQ(frozen_digest(digests).hex().substr(0, 16), "51725ad79e66e9ce")
      << "stored runs have these texts";
}

TEST(DivergenceTask, CutsALongTextIntoPiecesThatFollowEachOther) {
  for (const std::string& text :
       {repeated_text("word  and ", 300) + "end", repeated_text("語", 1000)}) {
    const TaskData task = task_of_texts({text}).value();
    EXPECT_EQ(task.items.size(), 5U);
    std::string joined = task.items.front().requests[0].context;
    for (const Item& item : task.items) {
      const Request& request = item.requests[0];
      EXPECT_TRUE(joined.ends_with(request.context) && is_utf8(request.continuation));
      EXPECT_FALSE(request.context.ends_with(' '));
      joined += request.continuation;
    }
    EXPECT_EQ(joined, text);
    EXPECT_EQ(task_of_texts({text}, 2).value().items.size(), 2U);
  }
}

TEST(DivergenceTask, AShortSentenceWithoutSpacesCounts) {
  const std::pair<const char*, const char*> cases[] = {
      {"今天天气很好。", "今天天"}, {"今天天气很好。\n", "今天天"}, {"はい", "は"}, {"ฉันหิว", "ฉัน"}};
  for (const auto& [text, context] : cases) {
    const TaskData task = task_of_texts({text}).value();
    const Request request = task.items.front().requests.at(0);
    EXPECT_EQ(request.context, context);
    EXPECT_EQ(request.context + request.continuation, text);
    EXPECT_EQ(task.note, "");
  }
  for (const char* word : {"語", "Größe", "слово", "안녕"})
    EXPECT_FALSE(task_of_texts({word})) << word;
}

TEST(DivergenceTask, RefusesTooFewWordsAndTooManyItems) {
  EXPECT_EQ(task_of_texts({"one", " two \n", "a b"}).value().note,
            "texts of one word were left out: 2");
  EXPECT_EQ(task_of_texts({"one", ""}).error().message, "no text has more than one word");
  const std::vector<std::string_view> many(4097, "a b");
  EXPECT_TRUE(task_of_texts(many).error().message.ends_with("pass --subset 500"));
  EXPECT_TRUE(task_of_texts(many, 3));
}

}  // namespace
}  // namespace muster::eval
