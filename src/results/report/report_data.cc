#include "results/report/report_data.h"

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "results/comparison/comparison_words.h"
#include "results/ranking/ranking_columns.h"
#include "results/ranking/ranking_view.h"
#include "results/report/report_answers.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "results/step_series.h"
#include "wire/results/document_count.h"
#include "wire/results/group_scores.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/route.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"

namespace muster::results {
namespace {

Json reported_metrics_json(const pb::JobResult& scores) {
  Json metrics = Json::array();
  const auto add = [&](const pb::TaskResult& task) {
    for (const pb::Metric& metric : task.metrics()) {
      metrics.push_back({{"task", task.task()},
                         {"metric", metric.name()},
                         {"shots", task.num_fewshot()},
                         {"n", wire::document_count(task)},
                         {"value", metric.value()},
                         {"stderr", metric.has_stderr() ? Json(metric.stderr()) : Json()}});
    }
  };
  for (const pb::TaskResult& group : wire::group_scores(scores)) add(group);
  for (const pb::TaskResult& task : scores.tasks()) add(task);
  return metrics;
}

Json reported_run_json(const RankedRun& run) {
  const pb::JobRow& row = run.row;
  const pb::JobRequest& request = row.request();
  Json settings = run_settings(request);
  std::vector<std::string> notes = wire::note_lines(run_notes(row));
  if (!wire::route_of(row).records_settings()) {
    const Json stated = stated_settings(row);
    for (const auto& setting : stated.items()) {
      if (!setting.value().is_null() && setting.key() != "num_fewshot")
        settings[setting.key()] = setting.value();
    }
    if (!stated.contains("repeats"))
      notes.emplace_back("Settings that are not listed are unknown, because its files lack them.");
  }
  if (request.has_fewshot_seed()) settings["fewshot_seed"] = request.fewshot_seed();
  if (request.has_sampling_seed()) settings["sampling_seed"] = request.sampling_seed();
  if (!request.scorer().empty()) settings["scorer"] = request.scorer();
  const std::string name = wire::own_run_name(row);
  return {{"label", name.empty() ? run.model : name},
          {"model", run.model},
          {"commit", row.model().commit()},
          {"dtype", row.model().dtype()},
          {"job", row.job()},
          {"run", row.run()},
          {"state", wire::state_word(row)},
          {"settings", std::move(settings)},
          {"notes", notes},
          {"metrics", reported_metrics_json(wire::scores_of(row))}};
}

Json reported_comparison_json(const TaskComparison& one) {
  Json counts;
  if (one.result && one.result->counts) {
    const eval::PairedCounts& own = *one.result->counts;
    counts = {{"both_right", own.both_right},
              {"only_a", own.only_a},
              {"only_b", own.only_b},
              {"both_wrong", own.both_wrong}};
  }
  return {{"task", one.task},
          {"sentence", sentence_of(one)},
          {"metric", one.metric},
          {"settings_difference", one.settings_difference},
          {"by_loglikelihood", one.by_loglikelihood},
          {"difference", one.result ? Json(one.result->difference) : Json()},
          {"interval", one.result ? bounds_json(one.result->interval) : Json()},
          {"counts", std::move(counts)},
          {"notes", notes_of(one)}};
}

// The series of each task's leading metric.
Json reported_series_json(const ReportSources& sources) {
  std::vector<pb::JobRow> rows;
  for (const RankedRun& run : sources.runs) rows.push_back(run.row);
  Json all = Json::array();
  for (const StepSeries& series : step_series(rows, {})) {
    const MainScore& first = series.points.begin()->second.score;
    const pb::Metric* leading = wire::leading_metric(first.task, sources.lead);
    if (leading != nullptr && leading->name() != first.metric.name()) continue;
    Json points = Json::array();
    for (const auto& [step, point] : series.points) {
      points.push_back({{"step", step},
                        {"name", checkpoint_name(*point.run)},
                        {"value", point.score.metric.value()},
                        {"interval", bounds_json(score_bounds(point.score))}});
    }
    const wire::MetricName metric = wire::split_metric_name(first.metric.name());
    all.push_back({{"task", first.task.task()},
                   {"metric", metric.metric},
                   {"filter", metric.filter},
                   {"settings_label", first.settings},
                   {"unit", series.unit},
                   {"higher_is_better", !first.metric.traits().lower_is_better()},
                   {"chance", nullptr},
                   {"points", std::move(points)}});
  }
  return all;
}

// The ranking and the answers need the same pairs.
PairRuns remembering_pairs(PairRuns pair) {
  using Known = std::map<std::pair<size_t, size_t>, Result<std::vector<TaskComparison>>>;
  return [pair = std::move(pair), known = std::make_shared<Known>()](size_t a, size_t b) {
    if (!known->contains({a, b})) known->emplace(std::pair(a, b), pair(a, b));
    return known->at({a, b});
  };
}

}  // namespace

Result<Json> report_data(ReportSources sources) {
  sources.pair = remembering_pairs(std::move(sources.pair));
  const bool is_ranking = sources.comparisons.empty();
  const Ranking ranking = rank_runs(
      sources.runs,
      is_ranking ? with_answer_figures(sources.runs, sources.pair, sources.answers, sources.lead)
                 : sources.pair,
      sources.lead);
  MUSTER_TRY(ReportAnswers answers, report_answers(sources));
  Json runs = Json::array(), comparisons = Json::array();
  std::vector<std::string> warnings;  // Those that the summary lacks.
  if (is_ranking && (ranking.is_quantized || has_divergence(sources.runs)))
    warnings = ranking.warnings;
  for (const RankedRun& run : sources.runs) {
    runs.push_back(reported_run_json(run));
    if (!sources.labels.empty()) runs.back()["label"] = sources.labels[runs.size() - 1];
    if (run.row.state() == pb::JOB_STATE_DONE) continue;
    warnings.push_back(runs.back()["label"].get<std::string>() + " is incomplete: its state is " +
                       std::string(wire::state_word(run.row)));
  }
  for (const TaskComparison& one : sources.comparisons)
    comparisons.push_back(reported_comparison_json(one));
  return Json{
      {"version", MUSTER_VERSION},
      {"gate", sources.gate},
      {"summary", sources.summary},
      {"runs", std::move(runs)},
      {"scores", ranked_tasks_json(ranking, is_ranking)},
      {"comparisons", std::move(comparisons)},
      {"series", sources.comparisons.empty() ? reported_series_json(sources) : Json::array()},
      {"answers", std::move(answers.tasks)},
      {"images", std::move(answers.images)},
      {"warnings", warnings},
      {"left_out", answers.left_out}};
}

}  // namespace muster::results
