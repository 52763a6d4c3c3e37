#include "web/board/catalog.h"

#include <algorithm>

#include "base/lower_case.h"
#include "base/suggestion.h"
#include "eval/tasks/task_group.h"

namespace muster::web {

std::string parent_of(const std::string& name) {
  for (const eval::Group& group : eval::groups()) {
    const auto& children = group.children;
    if (std::find(children.begin(), children.end(), name) != children.end()) return group.name;
  }
  return "";
}

const eval::Task* first_task_of(const std::string& name) {
  const eval::Group* group = eval::find_group(name);
  if (group == nullptr) return eval::find_task(name).value_or(nullptr);
  return first_task_of(group->children.front());
}

std::vector<eval::Metric> catalog_metrics(const std::string& name) {
  const eval::Task* task = first_task_of(name);
  if (task == nullptr) return {};
  std::vector<eval::Metric> metrics = task->scoring.metrics;
  if (const eval::Group* group = eval::find_group(name)) {
    std::erase_if(metrics, [&](const eval::Metric& metric) {
      return std::find(group->metrics.begin(), group->metrics.end(), metric.key()) ==
             group->metrics.end();
    });
  }
  return metrics;
}

int64_t catalog_documents(const std::string& name) {
  if (const eval::Group* group = eval::find_group(name)) {
    int64_t documents = 0;
    for (const std::string& child : group->children) documents += catalog_documents(child);
    return documents;
  }
  const auto task = eval::find_task(name);
  return task ? (*task)->documents : 0;
}

std::string nearest_catalog_name(const std::string& typed) {
  std::vector<std::string> names;
  for (const eval::Task& task : eval::tasks()) names.push_back(task.name);
  for (const eval::Group& group : eval::groups()) names.push_back(group.name);
  std::vector<std::string> in_lower_case;
  for (const std::string& name : names) in_lower_case.push_back(lower(name));
  auto found = std::ranges::find(in_lower_case, lower(typed));
  if (found == in_lower_case.end())
    found = std::ranges::find(in_lower_case, suggest(lower(typed), in_lower_case));
  if (found == in_lower_case.end()) return "";
  return names[static_cast<size_t>(found - in_lower_case.begin())];
}

}  // namespace muster::web
