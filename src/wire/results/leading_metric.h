#pragma once

#include <cstdint>

#include "wire/pb.h"
#include "wire/results/metric_traits.h"

// Decides which of a task's verdicts a view shows first. Marks, filters, comparisons, early scores
// and plots all ask here, so they agree.
namespace muster::wire {

enum class Lead : uint8_t {
  kScorer,  // own_leading_metric(), and otherwise lm-eval's main metric.
  kLmEval,  // lm-eval's main metric.
};

// muster_chrf, or else muster_acc. Null if the task has neither.
const pb::Metric* own_leading_metric(const pb::TaskResult& task);

// Null if there is no such metric. `task` may be a group in the form of a task. For an incomplete
// task, pass with_item_metrics(task).
const pb::Metric* leading_metric(const pb::TaskResult& task, Lead lead = Lead::kScorer);

// Whether a settled item is right by leading_metric().
bool is_right(const pb::ItemResult& item, Lead lead);

// Whether the task is a file of questions without targets, which nothing has graded.
bool is_ungraded(const pb::TaskResult& task);

}  // namespace muster::wire
