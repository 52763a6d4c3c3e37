#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/pb.h"

// The scores of a run that is not done.
namespace muster::wire {

// The result of a run that is done, or else the tasks and groups scored so far. Only views of one
// run may use it. Rankings and comparisons read `result`, which an unfinished run lacks.
inline const pb::JobResult& scores_of(const pb::JobRow& run) {
  return run.has_result() ? run.result() : run.partial();
}

// The number of tasks in the run's partial result, also if the row is abridged. 0 if it is done.
int64_t partially_scored_tasks(const pb::JobRow& run);

// The groups and tasks whose score is incomplete, each as a task, in the order of the table.
std::vector<pb::TaskResult> incomplete_entries(const pb::JobResult& result);

// The run's tasks that have neither a complete nor an incomplete score.
std::vector<std::string> unfinished_tasks(const pb::JobRow& run);

// Null unless the metric is an accuracy.
const pb::MetricRange* find_range(const pb::IncompleteScore& score, const std::string& metric);

// "incomplete, 1 of 250 items failed (CAUSE)", for a task that has an incomplete score.
std::string why_incomplete(const pb::TaskResult& task);

// The task with the metrics that say where its items' values are. Never show them as its score.
pb::TaskResult with_item_metrics(pb::TaskResult task);

}  // namespace muster::wire
