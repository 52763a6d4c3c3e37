#include "cli/jobs/task_names.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <set>
#include <vector>

#include "eval/tasks/lm_eval_names.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"

namespace muster::cli {
namespace {

using eval::loose_spelling;

std::vector<std::string> known_task_names(const Json& listed) {
  std::vector<std::string> names;
  for (const eval::Task& task : eval::tasks()) names.push_back(task.name);
  for (const eval::Group& group : eval::groups()) names.push_back(group.name);
  for (const eval::TaskSet& set : eval::task_sets()) names.push_back(set.name);
  names.insert(names.end(), eval::chat_tasks().begin(), eval::chat_tasks().end());
  for (const char* kind : {"tasks", "groups", "tags"}) {
    for (const Json& name : get_or_null(listed, kind)) {
      if (name.is_string()) names.push_back(name.get<std::string>());
    }
  }
  return names;
}

}  // namespace

bool contains_loosely(std::string_view text, std::string_view word) {
  return loose_spelling(text).find(loose_spelling(word)) != std::string::npos;
}

std::string in_known_case(const std::string& word) {
  const std::string lower = CLI::detail::to_lower(word);
  std::vector<std::string> names = known_task_names(Json());
  if (std::ranges::count(names, word) > 0) return word;
  for (const eval::LmEvalName& known : eval::search_lm_eval_names(word))
    names.emplace_back(known.name);
  std::set<std::string> similar;
  for (const std::string& name : names) {
    if (CLI::detail::to_lower(name) == lower) similar.insert(name);
  }
  return similar.size() == 1 ? *similar.begin() : word;
}

std::string unknown_task_message(const std::string& word, const Json& listed) {
  const std::string what = "unknown task '" + word + "'";
  const auto built_in = eval::select_tasks({word});
  std::string message = built_in ? what : built_in.error().message;
  if (message != what) return message;  // It names a built-in task, or the word is a pattern.
  for (const std::string& name : known_task_names(listed)) {
    if (name != word && loose_spelling(name) == loose_spelling(word))
      return message.append("; did you mean ").append(name).append("?");
  }
  return message;
}

}  // namespace muster::cli
