#include "wire/results/partial_result.h"

#include <set>
#include <string_view>

#include "wire/results/result_outline.h"
#include "wire/results/subset_score.h"

namespace muster::wire {

int64_t partially_scored_tasks(const pb::JobRow& run) {
  if (run.has_result()) return 0;
  if (run.has_abridged()) return run.abridged().scored_tasks();
  return run.partial().tasks_size();
}

std::vector<pb::TaskResult> incomplete_entries(const pb::JobResult& result) {
  std::vector<pb::TaskResult> entries;
  for (const OutlineEntry& entry : result_outline(result)) {
    if (entry.group != nullptr ? entry.group->has_incomplete() : entry.tasks[0]->has_incomplete())
      entries.push_back(entry_as_task(entry));
  }
  return entries;
}

std::vector<std::string> unfinished_tasks(const pb::JobRow& run) {
  std::set<std::string_view> scored;
  for (const pb::TaskResult& task : scores_of(run).tasks()) scored.insert(task.task());
  const std::set<std::string> omitted = omitted_tasks(scores_of(run));
  std::vector<std::string> names;
  for (const std::string& task : run.request().tasks()) {
    if (!scored.contains(task) && !omitted.contains(task)) names.push_back(task);
  }
  return names;
}

const pb::MetricRange* find_range(const pb::IncompleteScore& score, const std::string& metric) {
  for (const pb::MetricRange& range : score.ranges()) {
    if (range.name() == metric) return &range;
  }
  return nullptr;
}

std::string why_incomplete(const pb::TaskResult& task) {
  const pb::IncompleteScore& score = task.incomplete();
  const std::string what =
      score.failed_items() == 0
          ? "scoring"
          : std::to_string(score.failed_items()) + " of " + std::to_string(task.items()) + " items";
  return "incomplete, " + what + " failed" +
         (score.cause().empty() ? "" : " (" + score.cause() + ")");
}

pb::TaskResult with_item_metrics(pb::TaskResult task) {
  if (task.has_incomplete()) *task.mutable_metrics() = task.incomplete().metrics();
  return task;
}

}  // namespace muster::wire
