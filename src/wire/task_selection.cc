#include "wire/task_selection.h"

#include <algorithm>
#include <map>

#include "eval/tasks/task_group.h"

namespace muster::wire {

std::map<std::string, std::string> built_in_groups_of(const pb::JobRequest& request) {
  std::map<std::string, std::string> group_of;
  if (!request.lm_eval().selection().empty()) return group_of;
  for (const std::string& name : request.groups()) {
    const eval::Group* group = eval::find_group(name);
    if (group == nullptr) continue;
    for (const std::string& task : eval::tasks_of(*group)) group_of.emplace(task, name);
  }
  return group_of;
}

std::vector<std::string> selection_of(const pb::JobRequest& request) {
  const auto& typed = request.lm_eval().selection();
  if (!typed.empty()) return {typed.begin(), typed.end()};

  const std::map<std::string, std::string> group_of = built_in_groups_of(request);
  std::vector<std::string> names;
  for (const std::string& task : request.tasks()) {
    const auto group = group_of.find(task);
    const std::string& name = group != group_of.end() ? group->second : task;
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  }
  return names;
}

}  // namespace muster::wire
