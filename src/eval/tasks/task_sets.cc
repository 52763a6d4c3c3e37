#include "eval/tasks/task_sets.h"

#include <algorithm>
#include <utility>

#include "eval/tasks/task_group.h"

namespace muster::eval {

namespace {

// It executes generated code, which no set should ask of its user.
constexpr const char* kCodeTask = "muster_humaneval";

}  // namespace

const std::vector<std::string>& chat_tasks() {
  static const std::vector<std::string> names{
      "muster_gpqa_diamond", "muster_aime24", "muster_aime25", "muster_math500",
      "muster_mmlu_pro",     "muster_ifeval", kCodeTask};
  return names;
}

bool is_chat_task(std::string_view name) { return std::ranges::count(chat_tasks(), name) > 0; }

const std::vector<TaskSet>& task_sets() {
  constexpr uint32_t kFinetuneQuestions = 200;
  static const std::vector<TaskSet> sets{
      {.name = "muster_finetune",
       .summary = "Whether a fine-tune has kept its base model's skills",
       .tasks = {"arc_challenge", "arc_easy", "hellaswag", "lambada_openai", "piqa", "winogrande"},
       .subset = kFinetuneQuestions},
      {.name = "muster_chat",
       .summary = "The benchmarks on the cards of chat and reasoning models",
       .tasks = {chat_tasks().begin(), std::ranges::find(chat_tasks(), kCodeTask)},
       .is_chat = true}};
  return sets;
}

bool belongs_to_task_set(std::string_view word) {
  return is_chat_task(word) || std::ranges::count(task_sets(), word, &TaskSet::name) > 0;
}

Result<std::vector<TaskSet>> take_task_sets(std::vector<std::string>& words) {
  std::vector<TaskSet> named;
  for (TaskSet set : task_sets()) {
    if (std::erase(words, set.name) == 0) {
      std::erase_if(set.tasks, [&](const std::string& task) {
        return !set.is_chat || std::ranges::count(words, task) == 0;
      });
    }
    if (set.is_chat && std::ranges::count(words, kCodeTask) > 0) set.tasks.emplace_back(kCodeTask);
    if (set.is_chat) std::erase_if(words, is_chat_task);
    for (const std::string& word : words) {
      if (!selects_any(word, set.tasks)) continue;
      return fail(Code::kInvalidArgument, word + " selects a task that " + set.name +
                                              " has too; run it in a command of its own");
    }
    if (!set.tasks.empty()) named.push_back(std::move(set));
  }
  return named;
}

}  // namespace muster::eval
