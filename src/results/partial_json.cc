#include "results/partial_json.h"

#include <utility>

#include "wire/job_state.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/runs/unfinished_run.h"

namespace muster::results {
namespace {

Json incomplete_metrics_json(const pb::IncompleteScore& score) {
  Json metrics = Json::array();
  for (const pb::Metric& metric : score.metrics()) {
    const wire::MetricName name = wire::split_metric_name(metric.name());
    Json bounds;
    if (const pb::MetricRange* range = wire::find_range(score, metric.name()))
      bounds = {{"low", range->low()}, {"high", range->high()}};
    metrics.push_back({{"metric", name.metric},
                       {"filter", name.filter},
                       {"value", metric.value()},
                       {"range", std::move(bounds)}});
  }
  return metrics;
}

}  // namespace

Json incomplete_json(const pb::JobResult& result) {
  Json entries = Json::array();
  for (const pb::TaskResult& task : wire::incomplete_entries(result)) {
    entries.push_back({{"task", task.task()},
                       {"items", task.items()},
                       {"failed_items", task.incomplete().failed_items()},
                       {"cause", task.incomplete().cause()},
                       {"provisional", task.provisional()},
                       {"metrics", incomplete_metrics_json(task.incomplete())}});
  }
  return entries;
}

Json partial_json(const pb::JobRow& run) {
  Json provisional = Json::array();
  for (const pb::TaskResult& task : run.partial().tasks()) {
    if (task.provisional()) provisional.push_back(task.task());
  }
  return {{"state", wire::state_word(run)},
          {"reason", run.reason()},
          {"incomplete", incomplete_json(run.partial())},
          {"provisional", std::move(provisional)},
          {"unfinished", wire::unfinished_tasks(run)}};
}

}  // namespace muster::results
