// The caller's checkpoints by their tasks.
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/sweep_series.h"
#include "web/experiments/score_table.h"
#include "web/experiments/trainings.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/model/processor.h"
#include "wire/results/thinking_notes.h"

namespace muster::web {
namespace {

constexpr size_t kMaxCheckpointRuns = 1000, kMaxCheckpointColumns = 64;
constexpr size_t kMaxCheckpointExperiments = 200;  // They name the trainings and the baselines.

class CheckpointRows {
 public:
  // Add the latest run first, because a cell keeps the first score that it gets.
  void add(const pb::JobRow& run, Json cell) {
    Row& row = row_of(run);
    if (row.filled.insert(cell.at("column").get<size_t>()).second)
      row.json["cells"].push_back(std::move(cell));
  }

  [[nodiscard]] Json json() const {
    Json rows = Json::array();
    for (const auto& [place, row] : rows_) rows.push_back(row.json);
    return rows;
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
                                model.dtype() + "\n" +
                                wire::without_processor(model.options()).SerializeAsString();
    const auto step = results::find_step(run);
    const std::string parent = path.empty() ? model.name() : path.substr(0, path.rfind('/') + 1);
    const size_t order =
        training_runs_.try_emplace(step ? parent + step->pattern : weights, training_runs_.size())
            .first->second;
    Row& row = rows_[{order, step ? step->number : 0, weights}];
    if (row.json.is_null()) row.json["model"] = labelled_model_json(model);
    return row;
  }

  std::map<std::string, size_t> training_runs_;  // Numbered in the order of their latest runs.
  std::map<std::tuple<size_t, int64_t, std::string>, Row> rows_;
};

Json checkpoint_table_json(const std::vector<pb::JobRow>& runs,
                           const std::vector<pb::Experiment>& experiments,
                           const wire::JobViewer& viewer, wire::Lead lead) {
  const RunsByName index = index_runs(runs);
  ScoreTable table(kMaxCheckpointColumns, lead);
  for (const pb::Experiment& experiment : experiments) table.add_baselines(experiment, index);
  CheckpointRows rows;
  for (const pb::JobRow& run : runs) {
    if (wire::lacked_room_to_think(run)) continue;
    for (Json& cell : table.cells_of(run)) {
      add_name(viewer, run, cell);
      rows.add(run, std::move(cell));
    }
  }
  Trainings trainings(table);
  for (const pb::Experiment& experiment : experiments) {
    if (!experiment.name().empty()) trainings.add(experiment, index);
  }
  Json all_series = Json::array();
  for (const results::StepSeries& series : results::step_series(runs, {})) {
    trainings.add(series);
    if (all_series.size() < kMaxCheckpointColumns &&
        table.has_column(series.points.begin()->second.score.key))
      all_series.push_back(step_series_json(series));
  }
  return {{"columns", table.columns()},
          {"rows", rows.json()},
          {"is_complete", table.is_complete() && runs.size() < kMaxCheckpointRuns},
          {"series", std::move(all_series)},
          {"trainings", trainings.json()}};
}

Answer get_checkpoints(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"verdict"});
  const VerdictChoice verdict = or_leading(read_verdict_of_list(parameters));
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
  bool has_scorer = false;
  for (pb::JobRow& run : runs) {
    hide_path(caller, run);
    MUSTER_ANSWER(const RunGradings gradings,
                  apply_verdict(sources.archive, verdict, filter.viewer, run));
    has_scorer = has_scorer || !gradings.own_scorers.empty() || !gradings.stored.empty();
  }
  const io::ExperimentFilter own{.viewer = filter.viewer, .only_own = true};
  MUSTER_ANSWER(const auto experiments,
                sources.archive.experiments(own, kMaxCheckpointExperiments));
  Json json = checkpoint_table_json(runs, experiments, filter.viewer, verdict.lead);
  json["has_muster_acc"] = has_scorer;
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
