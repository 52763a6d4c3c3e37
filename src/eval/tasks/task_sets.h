#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// Names in --tasks that stand for tasks and settings (docs/reference/tasks.md#sets). A job never
// has such a name. wire::apply_task_set() turns the settings into those of a request.
namespace muster::eval {

struct TaskSet {
  std::string name, summary;
  std::vector<std::string> tasks;
  uint32_t subset = 0;   // The default of --subset. 0: the tasks run whole.
  bool is_chat = false;  // Its tasks are chat tasks, and use the chat template.
};

const std::vector<TaskSet>& task_sets();

// muster's own task files for chat and reasoning models, in python/muster/chat/task_files. lm-eval
// builds them. Each has its own number of samples, and finds the end of the model's thinking.
const std::vector<std::string>& chat_tasks();
bool is_chat_task(std::string_view name);
inline constexpr uint32_t kChatTaskTokens = 32'768;  // Their token limit.

// Whether take_task_sets() takes the word.
bool belongs_to_task_set(std::string_view word);

// Removes the names of sets and of chat tasks from `words`. Returns their sets, each with the tasks
// that were named. kInvalidArgument: a remaining word selects one of those tasks too.
Result<std::vector<TaskSet>> take_task_sets(std::vector<std::string>& words);

}  // namespace muster::eval
