#include "results/comparison/finished_tasks.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <string>

#include "eval/metric.h"
#include "wire/results/item_marks.h"

namespace muster::results {
namespace {

// A task's score may reach the database before its items and their verdicts do.
bool has_final_items(const RunItems& run, const pb::TaskResult& task) {
  const auto stored = std::ranges::find(run.tasks, task.task(), &pb::TaskMarks::task);
  const auto is_settled = [](char mark) { return wire::is_settled(wire::marks_of(mark)); };
  if (task.has_incomplete() || task.provisional() || stored == run.tasks.end() ||
      stored->marks().empty() || !std::ranges::all_of(stored->marks(), is_settled))
    return false;
  const auto values = values_from_marks(task, stored->marks());
  return !values || std::abs(eval::mean(*values) - wire::main_metric(task)->value()) < 1e-9;
}

}  // namespace

void keep_finished_tasks(RunItems& run) {
  if (run.row.state() == pb::JOB_STATE_DONE) return;
  const pb::JobResult& partial = run.row.partial();
  pb::JobResult& result = *run.row.mutable_result();
  std::set<std::string> finished;
  const auto is_finished = [&](const std::string& name) { return finished.contains(name); };
  for (const pb::TaskResult& task : partial.tasks()) {
    if (!has_final_items(run, task)) continue;
    *result.add_tasks() = task;
    finished.insert(task.task());
  }
  // Parents are listed before their children.
  for (auto group = partial.groups().rbegin(); group != partial.groups().rend(); ++group) {
    if (std::ranges::all_of(group->children(), is_finished)) finished.insert(group->group());
  }
  for (const pb::GroupResult& group : partial.groups()) {
    if (is_finished(group.group())) *result.add_groups() = group;
  }
}

}  // namespace muster::results
