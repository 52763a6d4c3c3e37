#include "cli/jobs/task_names.h"

#include <CLI/CLI.hpp>
#include <vector>

#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"

namespace muster::cli {
namespace {

std::string loose_spelling(std::string_view text) {
  std::string loose = CLI::detail::to_lower(std::string(text));
  std::erase_if(loose, [](char c) { return c == '-' || c == '_' || c == '*'; });
  return loose;
}

std::vector<std::string> known_task_names(const Json& listed) {
  std::vector<std::string> names;
  for (const eval::Task& task : eval::tasks()) names.push_back(task.name);
  for (const eval::Group& group : eval::groups()) names.push_back(group.name);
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

std::string unknown_task_message(const std::string& word, const Json& listed) {
  const std::string what = "unknown task '" + word + "'";
  const auto built_in = eval::select_tasks({word});
  std::string message = built_in ? what : built_in.error().message;
  if (message != what) return message;  // It names a built-in task, or the word is a pattern.
  for (const std::string& name : known_task_names(listed)) {
    if (name != word && loose_spelling(name) == loose_spelling(word))
      return message.append("; did you mean ").append(name).append("?");
  }
  const std::string lower = CLI::detail::to_lower(word);
  if (lower == word || !listed.is_null()) return message;
  return message + "; names are case-sensitive, so it may be " + lower;
}

}  // namespace muster::cli
