#include "wire/results/leading_metric.h"

#include "eval/scoring.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/results/metric_traits.h"

namespace muster::wire {

const pb::Metric* own_leading_metric(const pb::TaskResult& task) {
  const pb::Metric* overlap = overlap_metric(task.metrics());
  return overlap != nullptr ? overlap : scorer_metric(task.metrics());
}

const pb::Metric* leading_metric(const pb::TaskResult& task, Lead lead) {
  const pb::Metric* of_scorer = lead == Lead::kScorer ? own_leading_metric(task) : nullptr;
  return of_scorer != nullptr ? of_scorer : main_metric(task);
}

bool is_right(const pb::ItemResult& item, Lead lead) {
  if (lead == Lead::kScorer && item.has_grade()) return is_right(item.grade());
  return (item.marks() & item_mark::kRight) != 0;
}

bool is_ungraded(const pb::TaskResult& task) {
  return task.metrics().empty() && !task.has_incomplete() && !task.questions_digest().empty() &&
         (task.output_type() == eval::to_string(eval::Output::kGenerate) || is_unscored(task));
}

}  // namespace muster::wire
