#include "web/api/sweep_series.h"

#include <iterator>
#include <set>
#include <utility>

#include "results/run_settings.h"
#include "results/score_notes.h"
#include "results/step_series.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "web/json/score_json.h"
#include "wire/job_state.h"
#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"
#include "wire/results/subset_score.h"
#include "wire/route.h"

namespace muster::web {
namespace {

constexpr size_t kMaxSweepSeries = 64, kMaxSiblingRuns = 1000, kMaxSiblingSearches = 4;

// The runs that may be of the anchors' sibling folders. step_series() decides which are.
Result<std::vector<pb::JobRow>> sibling_candidates(io::Archive& archive,
                                                   const std::vector<pb::JobRow>& anchors,
                                                   io::Archive::Filter filter) {
  filter.states = {std::string(wire::to_word(pb::JOB_STATE_DONE))};
  std::set<std::pair<std::string, std::string>> searched;
  std::vector<pb::JobRow> candidates;
  for (const pb::JobRow& run : anchors) {
    const auto step = results::find_step(run);
    if (!step || searched.size() == kMaxSiblingSearches) continue;
    filter.researcher = run.researcher();
    filter.text = run.model().revision().empty() ? step->pattern.substr(0, step->pattern.find('*'))
                                                 : run.model().name();
    if (!searched.emplace(filter.researcher, filter.text).second) continue;
    MUSTER_TRY(auto found, archive.runs(filter, {}, kMaxSiblingRuns));
    candidates.insert(candidates.end(), std::make_move_iterator(found.begin()),
                      std::make_move_iterator(found.end()));
  }
  return candidates;
}

Json step_point_json(int64_t step, const results::StepSeries::Point& point) {
  const pb::TaskResult& task = point.score.task;
  const pb::Metric& metric = point.score.metric;
  return {{"step", step},
          {"name", results::checkpoint_name(*point.run)},
          {"job", point.run->job()},
          {"run", point.run->run()},
          {"value", finite(metric.value())},
          {"stderr", metric.has_stderr() ? finite(metric.stderr()) : Json(nullptr)},
          {"interval", interval_json(interval_of(task, metric))},
          {"votes", task.least_votes()},
          {"votes_wanted", task.wanted_votes()},
          {"notes", results::score_notes(*point.run, task)}};
}

}  // namespace

Json step_series_json(const results::StepSeries& series) {
  const results::StepSeries::Point& first = series.points.begin()->second;
  const pb::TaskResult& task = first.score.task;
  const pb::MetricTraits traits = wire::traits_of(task.task(), first.score.metric);
  const wire::MetricName metric = wire::split_metric_name(first.score.metric.name());
  Json points = Json::array();
  for (const auto& [step, point] : series.points) {
    if (points.size() < kMaxSiblingRuns) points.push_back(step_point_json(step, point));
  }
  return {{"id", series.id},
          {"checkpoints", series.pattern},
          {"unit", series.unit},
          {"dtype", first.run->model().dtype()},
          {"options", model_json(first.run->model()).value("options", "")},
          {"settings_label", first.score.settings},
          {"note", wire::route_of(first.run->request(), task).is_reported
                       ? "The submitter reported these scores, and the pool has not checked them."
                   : wire::route_of(first.run->request(), task).is_own_benchmark()
                       ? "This task is from a researcher's own file."
                       : results::why_not_default(first.run->request(), task)},
          {"task", task.task()},
          {"metric", metric.metric},
          {"filter", metric.filter},
          {"shots", task.num_fewshot()},
          {"n", wire::document_count(task)},
          {"documents", task.documents()},
          {"subset", wire::is_subset(task)},
          {"higher_is_better", !traits.lower_is_better()},
          {"chance", chance_json(task.task(), traits)},
          {"points", std::move(points)}};
}

Answer sweep_series_reply(io::Archive& archive, std::vector<pb::JobRow> runs,
                          const io::Archive::Filter& visible, const std::string& job,
                          const VerdictChoice& verdict) {
  for (pb::JobRow& run : runs)
    MUSTER_ANSWER_DONE(apply_verdict(archive, verdict, visible.viewer, run));
  std::vector<pb::JobRow> anchors;
  for (const pb::JobRow& run : runs) {
    if (job.empty() || run.job() == job) anchors.push_back(run);
  }
  const bool is_folder = !runs.front().model().path().empty();
  std::vector<pb::JobRow> siblings;
  if (is_folder) {
    MUSTER_ANSWER(siblings, sibling_candidates(archive, anchors, visible));
    for (pb::JobRow& run : siblings)
      MUSTER_ANSWER_DONE(apply_verdict(archive, verdict, visible.viewer, run));
  }
  Json items = Json::array();
  for (const auto& series : results::step_series(anchors, is_folder ? siblings : runs)) {
    if (items.size() < kMaxSweepSeries) items.push_back(step_series_json(series));
  }
  return json_reply(Json{{"items", std::move(items)}});
}

}  // namespace muster::web
