#include "eval/tasks/task_group.h"

#include <fnmatch.h>

#include <algorithm>
#include <set>
#include <utility>

#include "eval/tasks/catalog.h"
#include "eval/tasks/task.h"

namespace muster::eval {
namespace {

void add_name_once(const std::string& name, std::vector<std::string>& names) {
  if (std::ranges::count(names, name) == 0) names.push_back(name);
}

bool is_subgroup(const std::string& name, const Group& parent) {
  return std::ranges::any_of(parent.children, [&](const std::string& child) {
    const Group* group = find_group(child);
    return group != nullptr && (child == name || is_subgroup(name, *group));
  });
}

// lm-eval's other tags also name tasks that are not built in, so they select nothing here.
bool has_complete_tag(const Task& task, const std::string& tag) {
  if (tag != "ai2_arc" && !tag.starts_with("mmlu_")) return false;
  const Json& tags = get_or_null(task.config, "tag");
  return std::any_of(tags.begin(), tags.end(), [&](const Json& one) { return one == tag; });
}

// The tasks and groups that a word names, sorted as lm-eval sorts them.
std::set<std::string> names_matching(const std::string& word) {
  const auto matches = [&](const std::string& name) {
    return fnmatch(word.c_str(), name.c_str(), FNM_NOESCAPE) == 0;
  };
  std::set<std::string> names;
  for (const Task& task : tasks()) {
    if (matches(task.name) || has_complete_tag(task, word)) names.insert(task.name);
  }
  for (const Group& group : groups()) {
    if (matches(group.name)) names.insert(group.name);
  }
  return names;
}

void select_name(const std::string& name, Selection& selection) {
  const Group* group = find_group(name);
  if (group == nullptr) return add_name_once(name, selection.tasks);
  add_name_once(name, selection.groups);
  for (const std::string& task : tasks_of(*group)) add_name_once(task, selection.tasks);
}

Error no_match_error(const std::string& word) {
  if (const auto task = find_task(word); !task && !is_task_pattern(word)) return task.error();
  return {Code::kUnsupported, "no built-in task matches '" + word + "'"};
}

}  // namespace

const std::vector<Group>& groups() {
  static const std::vector<Group> known = make_groups();
  return known;
}

const Group* find_group(std::string_view name) {
  const auto found = std::ranges::find(groups(), name, &Group::name);
  return found == groups().end() ? nullptr : &*found;
}

std::vector<std::string> tasks_of(const Group& group) {
  std::vector<std::string> names;
  for (const std::string& child : group.children) {
    const Group* subgroup = find_group(child);
    const std::vector<std::string> leaves =
        subgroup == nullptr ? std::vector{child} : tasks_of(*subgroup);
    names.insert(names.end(), leaves.begin(), leaves.end());
  }
  return names;
}

Result<Selection> select_tasks(const std::vector<std::string>& words) {
  Selection selection;
  for (const std::string& word : words) {
    const std::set<std::string> names = names_matching(word);
    if (names.empty()) return fail(no_match_error(word));
    if (std::ranges::count(words, word) > 1) {
      return fail(Code::kInvalidArgument, "--tasks names " + word + " twice");
    }
    for (const std::string& name : names) select_name(name, selection);
  }
  for (const Group& parent : groups()) {
    if (std::ranges::count(selection.groups, parent.name) == 0) continue;
    std::erase_if(selection.groups,
                  [&](const std::string& name) { return is_subgroup(name, parent); });
  }
  return selection;
}

bool selects_any(const std::string& word, const std::vector<std::string>& tasks) {
  const auto selected = select_tasks({word});
  return selected && std::ranges::find_first_of(tasks, selected->tasks) != tasks.end();
}

NamedShots shots_by_task(NamedShots shots) {
  std::multimap<size_t, std::pair<std::vector<std::string>, int64_t>> by_size;
  for (const auto& [word, count] : shots) {
    if (const auto selected = select_tasks({word}))
      by_size.emplace(selected->tasks.size(), std::pair(selected->tasks, count));
  }
  for (const auto& [size, entry] : by_size) {
    for (const std::string& task : entry.first) shots.try_emplace(task, entry.second);
  }
  return shots;
}

bool is_task_pattern(std::string_view word) {
  return word.find_first_of("*?[") != std::string_view::npos;
}

}  // namespace muster::eval
