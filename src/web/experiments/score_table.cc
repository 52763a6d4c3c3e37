#include "web/experiments/score_table.h"

#include <utility>

#include "base/digest.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "web/json/score_json.h"
#include "wire/model/model_label.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/runs/experiment.h"

namespace muster::web {
namespace {

// One score for each of the run's outermost tasks and groups. A task whose answers nothing has
// graded gets a metric without a name.
std::vector<results::MainScore> table_scores(const pb::JobRow& run, wire::Lead lead) {
  std::vector<results::MainScore> scores = results::leading_scores(run, lead);
  for (const pb::TaskResult& task : run.result().tasks()) {
    if (!wire::is_ungraded(task)) continue;
    const Json settings = results::score_settings(run, task);
    scores.push_back({.task = task,
                      .metric = {},
                      .key = task.questions_digest() + task.task() + settings.dump(),
                      .settings = results::describe_settings(settings)});
  }
  return scores;
}

Json table_column_json(const pb::JobRow& run, const results::MainScore& score) {
  constexpr size_t kColumnIdDigits = 8;
  std::vector<std::string> settings =
      results::list_settings(results::score_settings(run, score.task));
  if (wire::has_outdated_rules(score.metric)) settings.emplace_back("earlier rules");
  const wire::MetricName name = wire::split_metric_name(score.metric.name());
  Hasher hasher;
  hasher.add_field(score.key);
  return {{"id", hasher.finish_sha256().hex().substr(0, kColumnIdDigits)},
          {"task", score.task.task()},
          {"metric", name.metric},
          {"filter", name.filter},
          {"shots", score.task.num_fewshot()},
          {"n", wire::document_count(score.task)},
          {"settings_label", score.settings},
          {"settings", settings},
          {"higher_is_better", !score.metric.traits().lower_is_better()},
          {"measures_divergence", score.task.listed_tokens() > 0}};
}

Json table_cell_json(const pb::JobRow& run, const results::MainScore& score, size_t column) {
  const bool is_whole_score =
      !score.metric.name().empty() && wire::count_of(pb::MISS_NOT_GRADED, score.task) == 0;
  return {
      {"column", column},
      {"job", run.job()},
      {"run", run.run()},
      {"value", score.metric.name().empty() ? Json() : finite(score.metric.value())},
      {"interval", is_whole_score ? interval_json(interval_of(score.task, score.metric)) : Json()},
      {"notes", results::score_warnings(run, score.task)}};
}

}  // namespace

RunsByName index_runs(std::span<const pb::JobRow> runs) {
  RunsByName index;
  for (const pb::JobRow& run : runs) index[run.job() + "." + std::to_string(run.run())] = &run;
  return index;
}

const pb::JobRow* find_indexed_run(const RunsByName& runs, const pb::ExperimentRun& run) {
  const auto found = runs.find(run.job() + "." + std::to_string(run.run()));
  return wire::is_present(run) && found != runs.end() ? found->second : nullptr;
}

void ScoreTable::add_baselines(const pb::Experiment& experiment, const RunsByName& runs) {
  std::map<std::pair<std::string, std::string>, const pb::JobRow*> first_by_texts;
  const auto add = [&](const pb::JobRow& run, const pb::TaskResult& task) {
    const pb::JobRow* first =
        first_by_texts.try_emplace({task.task(), task.documents_digest()}, &run).first->second;
    if (first == &run) return;
    // A baseline is its own, unless some experiment compares it with another run.
    baselines_.try_emplace({first->job(), first->run(), task.task()}, first);
    const pb::JobRow*& own = baselines_[{run.job(), run.run(), task.task()}];
    if (own == nullptr || own == &run) own = first;
  };
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    for (const pb::ExperimentRun& listed : entry.runs()) {
      const pb::JobRow* run = find_indexed_run(runs, listed);
      if (run == nullptr) continue;
      for (const pb::TaskResult& task : run->result().tasks()) {
        if (task.listed_tokens() > 0) add(*run, task);
      }
    }
  }
}

std::optional<size_t> ScoreTable::column_of(const pb::JobRow& run,
                                            const results::MainScore& score) {
  if (!has_column(score.key)) {
    is_complete_ = columns_.size() < max_columns_;
    if (!is_complete_) return std::nullopt;
    column_by_key_[score.key] = columns_.size();
    columns_.push_back(table_column_json(run, score));
  }
  return column_by_key_.at(score.key);
}

std::vector<Json> ScoreTable::cells_of(const pb::JobRow& run) {
  std::vector<Json> cells;
  for (const results::MainScore& score : table_scores(run, lead_)) {
    const std::optional<size_t> column = column_of(run, score);
    if (!column) continue;
    Json& cell = cells.emplace_back(table_cell_json(run, score, *column));
    const auto found = baselines_.find({run.job(), run.run(), score.task.task()});
    if (found == baselines_.end()) continue;
    const pb::JobRow& baseline = *found->second;
    cell["baseline"] = {{"job", baseline.job()},
                        {"run", baseline.run()},
                        {"label", wire::model_label(baseline.model())}};
  }
  return cells;
}

Json labelled_model_json(const pb::ModelPin& model) {
  Json json = model_json(model);
  if (!model.path().empty()) json["label"] = wire::public_model_name(model);
  return json;
}

}  // namespace muster::web
