#include "roles/server/state/partial_scores.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "wire/job_limits.h"
#include "wire/results/unchecked_scores.h"

namespace muster::roles::server {

void add_partial_scores(const pb::JobResult& scores, pb::JobRow& row) {
  wire::add_scores(scores, row, *row.mutable_partial());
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
