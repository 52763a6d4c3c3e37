#include "host/tasks/sampled_tasks.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::host {
namespace {

TEST(ChatTokenLimit, RisesOnlyWhereItCutsNoPrompt) {
  const auto limit = [](int64_t context_length, size_t prompt_bytes, const Json& kwargs) {
    eval::TaskData file{.scoring = {.output = eval::Output::kGenerate},
                        .config = {{"generation_kwargs", kwargs}}};
    for (const size_t bytes : {size_t{1}, prompt_bytes}) {
      file.items.push_back({.requests = {{.context = std::string(bytes, 'x'),
                                          .kind = eval::Kind::kGenerate,
                                          .generation = {.max_tokens = 256}}}});
    }
    raise_chat_token_limit(context_length, file);
    return file.items.front().requests.front().generation.max_tokens;
  };
  const Json none = Json::object();
  EXPECT_EQ(limit(2048, 1000, none), 1024U);
  EXPECT_EQ(limit(2048, 1100, none), 256U);
  EXPECT_EQ(limit(512, 1, none), 256U);
  EXPECT_EQ(limit(0, 1, none), 256U);
  EXPECT_EQ(limit(2048, 1, {{"max_new_tokens", 256}}), 256U);
}

std::vector<eval::TaskData> chat_and_stock_task() {
  std::vector<eval::TaskData> tasks{{.task = "muster_aime25"}, {.task = "aime25"}};
  tasks.front().config[eval::kSamplesKey] = 16;
  for (eval::TaskData& task : tasks) {
    task.items.push_back(
        {.requests = {{.kind = eval::Kind::kGenerate, .generation = {.do_sample = true}}}});
  }
  return tasks;
}

TEST(ChatTasks, HaveTheirOwnSamplesUnlessTheJobHasRepeats) {
  for (const uint32_t repeats : {0U, 3U}) {
    pb::JobRequest request;
    request.set_repeats(repeats);
    std::vector<eval::TaskData> tasks = chat_and_stock_task();
    ASSERT_TRUE(apply_thinking_and_repeats(request, tasks));
    EXPECT_EQ(tasks.front().items.size(), repeats == 0 ? 16U : 3U);
    EXPECT_EQ(tasks.back().items.size(), repeats == 0 ? 1U : 3U);
  }
}

}  // namespace
}  // namespace muster::host
