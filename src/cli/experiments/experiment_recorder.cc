#include "cli/experiments/experiment_recorder.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "cli/experiments/stored_experiments.h"
#include "wire/model/model_label.h"
#include "wire/runs/experiment.h"

namespace muster::cli {

ExperimentRecorder::ExperimentRecorder(client::PoolClient& pool, RecordedCommand command,
                                       const std::string& name)
    : pool_(pool), command_(std::move(command)) {
  experiment_.set_name(name);
  experiment_.set_command(command_.text);
}

void ExperimentRecorder::plan(const std::string& model, const Json& variant, size_t part,
                              const std::string& run_name) {
  constexpr size_t kMaxValueBytes = 200;
  if (part == 0) {
    pb::ExperimentEntry& entry = *experiment_.add_entries();
    entry.set_model(printable(without_credentials("", wire::checkpoint_path(model))));
    entry.set_name(run_name);
    Json shown = Json::object();
    for (const auto& value : variant.items()) {
      const std::string text = value.value().get<std::string>();
      shown[value.key()] = printable(without_credentials("--" + value.key(), text), kMaxValueBytes);
      if (experiment_.entries_size() == 1) experiment_.add_varied(value.key());
    }
    if (!shown.empty()) entry.set_variant(shown.dump());
  }
  pb::ExperimentEntry& entry = *experiment_.mutable_entries()->rbegin();
  if (part == 1) entry.set_name(wire::name_without_part(entry.name()));
  entry.add_runs()->set_name(run_name);
}

void ExperimentRecorder::record(size_t index, const std::string& job, uint32_t run) {
  for (pb::ExperimentEntry& entry : *experiment_.mutable_entries()) {
    if (const auto parts = static_cast<size_t>(entry.runs_size()); index >= parts) {
      index -= parts;
      continue;
    }
    entry.mutable_runs(static_cast<int>(index))->set_job(job);
    entry.mutable_runs(static_cast<int>(index))->set_run(run);
    const Status stored = store(entry);
    is_stored_ = stored.has_value();
    if (!stored && stored.error().code != Code::kInterrupted && !std::exchange(has_warned_, true))
      pool_.on_news("warning: the experiment was not recorded: " + stored.error().message);
    return;
  }
}

Status ExperimentRecorder::store(const pb::ExperimentEntry& changed) {
  // The server finds an entry by these labels, and cutting long values can make two of them equal.
  const auto has_same_labels = [&](const pb::ExperimentEntry& entry) {
    return entry.model() == changed.model() && entry.variant() == changed.variant();
  };
  const bool sends_all =
      !is_stored_ || std::ranges::count_if(experiment_.entries(), has_same_labels) > 1;
  pb::PutExperiment asked;
  asked.set_key(command_.key);
  asked.set_restarts(sends_all && !command_.continues);
  pb::Experiment& sent = *asked.mutable_experiment() = experiment_;
  if (!sends_all) {
    sent.clear_entries();
    *sent.add_entries() = changed;
  }
  MUSTER_TRY_STATUS(wire::check_experiment(sent));
  MUSTER_TRY(const pb::PutExperimentReply reply, pool_.put_experiment(asked));
  id_ = reply.id();
  return {};
}

}  // namespace muster::cli
