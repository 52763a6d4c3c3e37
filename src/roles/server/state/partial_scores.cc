#include "roles/server/state/partial_scores.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "wire/job_limits.h"

namespace muster::roles::server {

void add_partial_scores(const pb::JobResult& scores, pb::JobRow& row) {
  const pb::JobResult before = std::exchange(*row.mutable_partial(), {});
  pb::JobResult& partial = *row.mutable_partial();
  *partial.mutable_model() = row.model();
  std::map<std::string, const pb::TaskResult*> tasks;
  for (const pb::JobResult* source : {&before, &scores}) {
    for (const pb::TaskResult& task : source->tasks()) tasks[task.task()] = &task;
  }
  for (const std::string& name : row.request().tasks()) {
    if (const auto task = tasks.find(name); task != tasks.end())
      *partial.add_tasks() = *task->second;
  }
  // A group is never finished before its children, so new ones go first.
  std::map<std::string, const pb::GroupResult*> groups;
  for (const pb::GroupResult& group : before.groups()) groups[group.group()] = &group;
  for (const pb::GroupResult& group : scores.groups()) {
    const bool is_new = groups.insert_or_assign(group.group(), &group).second;
    if (is_new && groups.size() <= wire::kMaxJobGroups) *partial.add_groups() = group;
  }
  for (const pb::GroupResult& group : before.groups())
    *partial.add_groups() = *groups.at(group.group());
}

void set_final_partial_scores(pb::JobResult scores, pb::JobRow& row) {
  drop_uncertain_scores(row);
  std::map<std::string, const pb::TaskResult*> complete;
  for (const pb::TaskResult& task : row.partial().tasks()) complete[task.task()] = &task;
  for (pb::TaskResult& task : *scores.mutable_tasks()) {
    if (!task.has_incomplete() || task.incomplete().failed_items() > 0) continue;
    if (const auto earlier = complete.find(task.task()); earlier != complete.end())
      task = *earlier->second;
  }
  *row.mutable_partial() = std::move(scores);
}

void drop_uncertain_scores(pb::JobRow& row) {
  if (!row.has_partial()) return;
  auto& tasks = *row.mutable_partial()->mutable_tasks();
  auto& groups = *row.mutable_partial()->mutable_groups();
  std::set<std::string> dropped;
  for (pb::TaskResult& task : std::exchange(tasks, {})) {
    if (task.has_incomplete() || task.provisional()) {
      dropped.insert(task.task());
    } else {
      tasks.Add(std::move(task));
    }
  }
  const auto is_dropped = [&](const std::string& name) { return dropped.contains(name); };
  for (int i = groups.size(); i-- > 0;) {
    const auto& children = groups[i].children();
    if (std::none_of(children.begin(), children.end(), is_dropped)) continue;
    dropped.insert(groups[i].group());
    groups.DeleteSubrange(i, 1);
  }
  if (tasks.empty()) row.clear_partial();
}

}  // namespace muster::roles::server
