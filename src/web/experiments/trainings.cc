#include "web/experiments/trainings.h"

#include <vector>

#include "results/checkpoint_step.h"
#include "web/api/sweep_series.h"
#include "wire/model/model_label.h"

namespace muster::web {
namespace {

constexpr size_t kMaxTrainingCurves = 64, kMaxTrainingRuns = 4000;

// The run as if this entry's command had been the first to submit it.
pb::JobRow as_checkpoint_of(const pb::ExperimentEntry& entry, pb::JobRow run) {
  run.clear_researcher();
  const std::string folder = entry.model().substr(entry.model().rfind('/') + 1);
  pb::ModelPin& model = *run.mutable_model();
  if (model.path().empty() || !model.revision().empty() || !results::find_step(folder)) return run;
  model.set_path(entry.model());
  model.set_typed_name(entry.model());
  model.set_name(folder);
  return run;
}

// The folder of the checkpoints, or the Hub model of which they are revisions.
std::string training_source(const pb::ModelPin& checkpoint) {
  std::string name = wire::public_model_name(checkpoint);
  if (checkpoint.path().empty() || !checkpoint.revision().empty()) return name;
  return name.substr(0, name.rfind('/') + 1);
}

}  // namespace

void Trainings::add(const pb::Experiment& experiment, const RunsByName& runs) {
  if (experiment.entries_size() < 2) return;
  std::vector<pb::JobRow> own;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    for (const pb::ExperimentRun& listed : entry.runs()) {
      const pb::JobRow* run = find_indexed_run(runs, listed);
      if (run == nullptr || copied_runs_ == kMaxTrainingRuns) continue;
      own.push_back(as_checkpoint_of(entry, *run));
      ++copied_runs_;
    }
  }
  for (const results::StepSeries& series : results::step_series(own, {}))
    add(series, experiment.name());
}

void Trainings::add(const results::StepSeries& series, const std::string& name) {
  const results::StepSeries::Point& last = series.points.rbegin()->second;
  const std::string& key = last.score.key;
  if (curves_.size() == kMaxTrainingCurves || !table_.has_column(key)) return;
  const size_t before = plotted_.size();
  for (const auto& [step, point] : series.points) plotted_.emplace(point.run->job(), key);
  if (plotted_.size() == before) return;
  curves_.push_back({{"name", name},
                     {"source", training_source(last.run->model())},
                     {"plot", key + "-" + series.unit},
                     {"series", step_series_json(series)}});
}

}  // namespace muster::web
