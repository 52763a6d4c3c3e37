#include "results/subset_results.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "base/printable.h"
#include "results/score_interval.h"
#include "wire/results/leading_metric.h"
#include "wire/results/metric_traits.h"
#include "wire/results/result_outline.h"
#include "wire/results/subset_score.h"

namespace muster::results {
namespace {

// Each group has the form of a task.
std::vector<pb::TaskResult> subset_scores(const pb::JobResult& result) {
  std::vector<pb::TaskResult> scores;
  if (std::ranges::none_of(result.tasks(), &pb::TaskResult::has_subset)) return scores;
  for (const wire::OutlineEntry& entry : wire::result_outline(result)) {
    if (pb::TaskResult task = wire::entry_as_task(entry); wire::is_subset(task))
      scores.push_back(std::move(task));
  }
  return scores;
}

}  // namespace

void add_subset_intervals(const pb::JobResult& result, wire::ResultNotes& notes) {
  for (const pb::TaskResult& task : subset_scores(result)) {
    const auto line = std::ranges::find_if(notes, [&](const wire::ResultNote& note) {
      return note.kind == wire::NoteKind::kSubset && note.scope == task.task();
    });
    const pb::Metric* metric = wire::leading_metric(task, wire::Lead::kScorer);
    if (line == notes.end() || metric == nullptr) continue;
    const auto interval = interval_of(task, *metric);
    if (!interval) continue;
    std::array<char, 64> range{};
    std::snprintf(range.data(), range.size(), "%.3f to %.3f", interval->wide.low,
                  interval->wide.high);
    line->text += "; with 95% confidence, the full run's " + printable(metric->name()) + " is " +
                  range.data();
  }
}

Json subsets_json(const pb::JobResult& result) {
  Json all = Json::object();
  for (const pb::TaskResult& task : subset_scores(result)) {
    Json intervals = Json::object();
    for (const pb::Metric& metric : task.metrics()) {
      const auto interval = interval_of(task, metric);
      const wire::MetricName name = wire::split_metric_name(metric.name());
      if (interval) {
        intervals[name.metric + "," + name.filter] =
            Json::array({interval->wide.low, interval->wide.high});
      }
    }
    all[task.task()] = {{"questions", task.subset().questions()},
                        {"drawn", task.subset().drawn()},
                        {"intervals", std::move(intervals)}};
  }
  return all;
}

}  // namespace muster::results
