#include "host/tasks/sampled_tasks.h"

#include <gtest/gtest.h>

#include <string>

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

}  // namespace
}  // namespace muster::host
