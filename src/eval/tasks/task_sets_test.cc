#include "eval/tasks/task_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/source_path_for_test.h"
#include "eval/tasks/lm_eval_names.h"
#include "eval/tasks/published_sizes.h"
#include "eval/tasks/task.h"

namespace muster::eval {
namespace {

TEST(TaskSets, LeaveOtherWordsAndKeepOnlyTheNamedChatTasks) {
  std::vector<std::string> words{"muster_ifeval", "gsm8k", "muster_finetune", "muster_aime24", "x"};
  const auto sets = take_task_sets(words);
  ASSERT_TRUE(sets);
  EXPECT_THAT(words, testing::ElementsAre("gsm8k", "x"));
  ASSERT_EQ(sets->size(), 2U);
  EXPECT_EQ(sets->front().tasks, task_sets().front().tasks);
  EXPECT_THAT(sets->back().tasks, testing::ElementsAre("muster_aime24", "muster_ifeval"));

  words = {"muster_aime24", "piqa", "muster_chat"};
  EXPECT_EQ(take_task_sets(words)->at(0).tasks.size(), 6U);
  EXPECT_THAT(words, testing::ElementsAre("piqa"));
  words = {"muster_humaneval", "muster_chat"};
  EXPECT_EQ(take_task_sets(words)->at(0).tasks, chat_tasks());
}

TEST(TaskSets, RefuseATaskThatWouldRunTwice) {
  for (const char* word : {"piqa", "arc_*"}) {
    std::vector<std::string> words{"muster_finetune", word};
    EXPECT_EQ(take_task_sets(words).error().code, Code::kInvalidArgument) << word;
  }
}

TEST(TaskSets, HaveKnownTasksAndNamesThatLmEvalLacks) {
  EXPECT_THAT(search_lm_eval_names("muster"), testing::IsEmpty());
  for (const std::string& task : task_sets().front().tasks) EXPECT_TRUE(find_task(task)) << task;
  const Path folder = source_path("python/muster/chat/task_files");
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() == ".yaml") files.push_back(entry.path().stem().string());
  }
  EXPECT_THAT(chat_tasks(), testing::UnorderedElementsAreArray(files));
  // Without its published size, a part of a data set would be ranked as the whole.
  for (const std::string& task : chat_tasks()) EXPECT_GT(lm_eval_documents(task), 0) << task;
  EXPECT_THAT(read_file(folder / "_protocol", 4096).value_or(""),
              testing::HasSubstr("max_gen_toks: " + std::to_string(kChatTaskTokens)));
}

}  // namespace
}  // namespace muster::eval
