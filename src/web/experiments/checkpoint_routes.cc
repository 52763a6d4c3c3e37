// The caller's checkpoints by their tasks, which is the start page of `muster view`.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "results/run_settings.h"
#include "results/score_notes.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/sweep_series.h"
#include "web/http/json_reply.h"
#include "web/json/score_json.h"
#include "web/verdicts/verdict_json.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"

namespace muster::web {
namespace {

constexpr size_t kMaxCheckpointRuns = 1000, kMaxCheckpointColumns = 64;

// One score for each of the run's outermost tasks and groups. A task whose answers nothing has
// graded gets a metric without a name.
std::vector<results::MainScore> checkpoint_scores(const pb::JobRow& run, wire::Lead lead) {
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

Json checkpoint_column_json(const pb::JobRow& run, const results::MainScore& score) {
  std::vector<std::string> settings =
      results::list_settings(results::score_settings(run, score.task));
  if (wire::has_outdated_rules(score.metric)) settings.emplace_back("earlier rules");
  const wire::MetricName name = wire::split_metric_name(score.metric.name());
  return {{"task", score.task.task()},
          {"metric", name.metric},
          {"filter", name.filter},
          {"shots", score.task.num_fewshot()},
          {"n", wire::document_count(score.task)},
          {"settings_label", score.settings},
          {"settings", settings},
          {"higher_is_better", !score.metric.traits().lower_is_better()}};
}

Json checkpoint_cell_json(const pb::JobRow& run, const results::MainScore& score, size_t column) {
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

class CheckpointTable {
 public:
  // Add the latest run first, because a cell keeps the first score that it gets.
  void add(const pb::JobRow& run, const results::MainScore& score, const wire::JobViewer& viewer) {
    if (!has_column(score.key)) {
      is_complete_ = columns_.size() < kMaxCheckpointColumns;
      if (!is_complete_) return;
      column_by_key_[score.key] = columns_.size();
      columns_.push_back(checkpoint_column_json(run, score));
    }
    const size_t column = column_by_key_.at(score.key);
    Row& row = row_of(run);
    if (!row.filled.insert(column).second) return;
    row.json["cells"].push_back(checkpoint_cell_json(run, score, column));
    add_name(viewer, run, row.json["cells"].back());
  }

  [[nodiscard]] bool has_column(const std::string& key) const {
    return column_by_key_.contains(key);
  }

  [[nodiscard]] Json json() const {
    Json rows = Json::array();
    for (const auto& [place, row] : rows_) rows.push_back(row.json);
    return {{"columns", columns_}, {"rows", std::move(rows)}, {"is_complete", is_complete_}};
  }

 private:
  struct Row {
    Json json;
    std::set<size_t> filled;
  };

  Row& row_of(const pb::JobRow& run) {
    const pb::ModelPin& model = run.model();
    const std::string path = wire::checkpoint_path(model.path());
    const std::string weights = model.name() + "\n" + path + "\n" + model.commit() + "\n" +
                                model.dtype() + "\n" + model.options().SerializeAsString();
    const auto step = results::find_step(run);
    const std::string parent = path.empty() ? model.name() : path.substr(0, path.rfind('/') + 1);
    const size_t order =
        training_runs_.try_emplace(step ? parent + step->pattern : weights, training_runs_.size())
            .first->second;
    Row& row = rows_[{order, step ? step->number : 0, weights}];
    if (!row.json.is_null()) return row;
    row.json["model"] = model_json(model);
    if (!path.empty()) row.json["model"]["label"] = wire::public_model_name(model);
    return row;
  }

  Json columns_ = Json::array();
  std::map<std::string, size_t> column_by_key_;
  std::map<std::string, size_t> training_runs_;  // Numbered in the order of their latest runs.
  std::map<std::tuple<size_t, int64_t, std::string>, Row> rows_;
  bool is_complete_ = true;
};

Json checkpoint_series_json(const std::vector<pb::JobRow>& runs, const CheckpointTable& table) {
  Json all = Json::array();
  for (const results::StepSeries& series : results::step_series(runs, {})) {
    if (all.size() < kMaxCheckpointColumns &&
        table.has_column(series.points.begin()->second.score.key))
      all.push_back(step_series_json(series));
  }
  return all;
}

Answer get_checkpoints(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"verdict"});
  const VerdictChoice verdict = read_verdict_of_list(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  io::Archive::Filter filter;
  filter.states = {std::string(wire::to_word(pb::JOB_STATE_DONE))};
  filter.viewer = job_viewer(caller);
  if (!sources.accounts.policy().is_local()) {
    MUSTER_ANSWER(filter.researcher, owner_asked_for(caller, std::nullopt));
    filter.or_operators = filter.viewer.sees_all;
  }
  MUSTER_ANSWER(auto runs, sources.archive.runs(filter, {}, kMaxCheckpointRuns));
  CheckpointTable table;
  bool has_scorer = false;
  for (pb::JobRow& run : runs) {
    hide_path(caller, run);
    MUSTER_ANSWER(const RunGradings gradings,
                  apply_verdict(sources.archive, verdict, filter.viewer, run));
    has_scorer = has_scorer || !gradings.own_scorers.empty() || !gradings.stored.empty();
    for (const auto& score : checkpoint_scores(run, verdict.lead))
      table.add(run, score, filter.viewer);
  }
  Json json = table.json();
  json["series"] = checkpoint_series_json(runs, table);
  json["has_muster_acc"] = has_scorer;
  if (runs.size() == kMaxCheckpointRuns) json["is_complete"] = false;
  Reply reply = json_reply(json);
  make_private(reply);
  return reply;
}

}  // namespace

void add_checkpoint_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/checkpoints", [=](const Request& request, const Captured&) {
    return get_checkpoints(sources, request);
  });
}

}  // namespace muster::web
