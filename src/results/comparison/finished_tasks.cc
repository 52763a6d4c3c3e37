#include "results/comparison/finished_tasks.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <set>
#include <string>

#include "wire/results/document_count.h"
#include "wire/results/item_marks.h"
#include "wire/results/partial_result.h"

namespace muster::results {
namespace {

// A task's score may reach the database before its items and their verdicts do.
bool has_final_items(const RunItems& run, const pb::TaskResult& task) {
  const auto stored = std::ranges::find(run.tasks, task.task(), &pb::TaskMarks::task);
  if (task.provisional() || stored == run.tasks.end() || stored->marks().empty()) return false;
  int64_t failed = 0;
  for (const char mark : stored->marks()) {
    if (wire::is_settled(wire::marks_of(mark))) continue;
    if (!wire::is_failed(wire::marks_of(mark))) return false;
    ++failed;
  }
  if (failed != task.incomplete().failed_items() ||
      (task.has_incomplete() && (task.metrics().empty() || wire::items_per_document(task) == 0)))
    return false;
  const auto values = values_from_marks(task, stored->marks());
  if (!values) return true;
  const auto scored = task.has_incomplete() ? task.incomplete().documents() : std::ssize(*values);
  const double sum = std::accumulate(values->begin(), values->end(), 0.0);
  return std::abs(sum / static_cast<double>(scored) - wire::main_metric(task)->value()) < 1e-9;
}

}  // namespace

void keep_finished_tasks(RunItems& run) {
  if (run.row.state() == pb::JOB_STATE_DONE) return;
  const pb::JobResult& partial = run.row.partial();
  pb::JobResult& result = *run.row.mutable_result();
  std::set<std::string> finished;
  const auto is_finished = [&](const std::string& name) { return finished.contains(name); };
  for (const pb::TaskResult& stored : partial.tasks()) {
    const pb::TaskResult task = wire::with_item_metrics(stored);
    if (!has_final_items(run, task)) continue;
    *result.add_tasks() = task;
    finished.insert(task.task());
  }
  // Parents are listed before their children.
  for (auto group = partial.groups().rbegin(); group != partial.groups().rend(); ++group) {
    if (std::ranges::all_of(group->children(), is_finished)) finished.insert(group->group());
  }
  for (const pb::GroupResult& group : partial.groups()) {
    if (!is_finished(group.group())) continue;
    pb::GroupResult& kept = *result.add_groups() = group;
    if (group.has_incomplete()) *kept.mutable_metrics() = group.incomplete().metrics();
  }
}

}  // namespace muster::results
