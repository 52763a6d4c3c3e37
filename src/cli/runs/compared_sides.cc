#include "cli/runs/compared_sides.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cli/runs/found_runs.h"
#include "cli/runs/further_tasks.h"
#include "results/comparison/finished_tasks.h"
#include "results/summary/model_entries.h"
#include "wire/runs/experiment.h"
#include "wire/runs/submitters.h"

namespace muster::cli {
namespace {

using results::ModelEntry;
using results::RunItems;

Result<ComparedRun> fetch_compared_jobs(RunStore& store, const std::vector<RunName>& jobs) {
  ComparedRun parts;
  std::set<std::string> tasks;
  for (const RunName& job : jobs) {
    MUSTER_TRY(parts.emplace_back(), open_compared_job(store, job));
    for (const std::string& task : parts.back().row.request().tasks()) {
      if (tasks.insert(task).second) continue;
      return fail(Code::kInvalidArgument,
                  "two jobs of one side have the task " + task + "; give one job's id");
    }
  }
  return parts;
}

Result<std::vector<RunName>> jobs_of_one_model(const std::string& text, const NamedRuns& named) {
  const auto is_part = [&](const pb::ExperimentEntry& entry) {
    return wire::name_without_part(entry.name()) == text;
  };
  if (named.rows.size() > 1 && named.entries.size() > 1 &&
      !std::ranges::all_of(named.entries, is_part))
    return fail(ambiguous_jobs(text, named.rows));
  std::vector<RunName> jobs;
  for (const pb::JobRow& row : named.rows) jobs.push_back({row.job(), row.run()});
  return jobs;
}

// Adds the entry's other jobs to the model's selected one. A gate must fail on an unfinished job,
// whereas a plain comparison does without it.
Status add_further_jobs(const pb::ExperimentEntry& entry, bool is_gate, ComparedSide& side) {
  for (const std::string& loss : wire::missing_runs({entry}))
    side.store->say("warning: '" + side.text + "' lacks one of its jobs: " + loss);
  for (const pb::ExperimentRun& run : entry.runs()) {
    const pb::JobRow& selected = side.parts.front().row;
    if (!wire::is_present(run) || run.job() == selected.job()) continue;
    auto part = open_compared_job(*side.store, {run.job(), run.run()});
    if (!part && part.error().code != Code::kNotFound) return fail(part.error());
    if (part && part->row.model().commit() == selected.model().commit() &&
        (is_gate || part->row.state() == pb::JOB_STATE_DONE)) {
      side.parts.push_back(*std::move(part));
    } else {
      side.store->say("warning: job " + run.job() + " of '" + side.text +
                      "' is left out, because it has no result for the same files");
    }
  }
  return {};
}

// Selects a model's job, and returns the entries that have it.
Result<std::vector<ModelEntry>> select_job(const pb::JobRow& row, ComparedSide& side) {
  if (!side.is_model) return std::vector<ModelEntry>();
  MUSTER_TRY(side.parts, fetch_compared_jobs(*side.store, {{row.job(), row.run()}}));
  MUSTER_TRY(const auto experiments, side.store->experiments_with({row.job(), row.run()}));
  return results::entries_with_run(experiments, row);
}

Status select_jobs_of_models(const SideRequest& request, ComparedSide& a, ComparedSide& b) {
  const RunPair best = best_pair(a.candidates, b.candidates, request.task);
  MUSTER_TRY(auto entries_of_a, select_job(*best.a, a));
  MUSTER_TRY(auto entries_of_b, select_job(*best.b, b));
  if (!request.task.empty()) return {};
  const auto [of_a, of_b] =
      results::matching_entries(std::move(entries_of_a), std::move(entries_of_b));
  MUSTER_TRY_STATUS(add_further_jobs(of_a.entry, request.is_gate, a));
  return add_further_jobs(of_b.entry, request.is_gate, b);
}

void report_selected_jobs(const ComparedSide& side) {
  const size_t count = side.candidates.size();
  side.store->say("for '" + side.text + "', using job " + side.parts.front().row.job() + ", " +
                  (count == 1 ? "its latest finished job"
                              : "which of its " + std::to_string(count) +
                                    " finished jobs has most in common with the other run") +
                  (side.parts.size() > 1 ? ", and its other tasks" : ""));
}

// A grading covers only the jobs that generate text, so one part with it suffices.
Status show_side_grading(const std::string& grading, ComparedSide& side) {
  Status graded;
  bool has_grading = false;
  for (RunItems& part : side.parts) {
    const Status shown = side.store->show_grading(grading, part.row);
    if (!shown && shown.error().code != Code::kNotFound) return fail(shown.error());
    if (!shown) graded = shown;
    has_grading |= shown.has_value();
  }
  return has_grading ? Status() : graded;
}

Status prepare_side(const SideRequest& request, ComparedSide& side) {
  if (!side.loss.empty()) {
    if (request.is_gate) return fail(Code::kFailed, side.loss);
    side.store->say("warning: " + side.loss);
  }
  return side.store != nullptr ? show_side_grading(request.grading, side) : Status();
}

}  // namespace

Result<RunItems> open_compared_job(RunStore& store, const RunName& name) {
  MUSTER_TRY(RunItems run, store.open(name));
  results::keep_finished_tasks(run);
  if (!run.tasks.empty() || run.row.state() != pb::JOB_STATE_DONE) return run;
  return fail(Code::kNotFound, "run " + run.row.job() + "." + std::to_string(run.row.run()) +
                                   " has no per-item results, because an earlier release of muster "
                                   "ran it; repeat it with 'muster run --force'");
}

Result<ComparedSide> find_compared_side(RunStore& store, const std::string& text, bool& is_short) {
  is_short = false;
  MUSTER_TRY(FoundRuns found, look_up(store, text, {.with_imported = false}));
  is_short = found.is_short;
  if (found.kind == FoundRuns::Kind::kNothing) return fail(found.absence);
  ComparedSide side{.text = text, .store = &store};
  if (found.kind == FoundRuns::Kind::kModel) {
    for (pb::JobRow& row : found.of_model) {
      if (!row.has_abridged()) continue;
      MUSTER_TRY(RunItems whole, store.open({row.job(), row.run()}));
      row = std::move(whole.row);
    }
    side.candidates = std::move(found.of_model);
    side.is_model = true;
    return side;
  }
  if (found.ids.empty()) {
    MUSTER_TRY(found.ids, jobs_of_one_model(text, found.named));
  }
  MUSTER_TRY(side.parts, fetch_compared_jobs(store, found.ids));
  side.loss = missing_runs_note(text, found.named);
  for (size_t i = 0; i < found.named.rows.size(); ++i)
    show_under_name(wire::own_run_name(found.named.rows[i]), side.parts[i].row);
  for (const RunItems& part : side.parts) side.candidates.push_back(part.row);
  return side;
}

Result<FoundModels> models_of_sides(ComparedSide a, ComparedSide b, const SideRequest& request) {
  MUSTER_TRY_STATUS(select_jobs_of_models(request, a, b));
  FoundModels found{{}, drop_unshared_tasks(a, b)};
  MUSTER_TRY_STATUS(prepare_side(request, a));
  MUSTER_TRY_STATUS(prepare_side(request, b));
  if (request.task.empty())
    MUSTER_TRY_STATUS(add_further_tasks(request.grading, a, b, found.unchecked));
  for (ComparedSide* side : {&a, &b}) {
    if (side->is_model && request.names_jobs) report_selected_jobs(*side);
    found.models.push_back({side->text, std::move(side->parts)});
  }
  return found;
}

Result<FoundModels> models_of_experiment(RunStore& store, const std::string& name,
                                         const SideRequest& request) {
  const auto looked_up = look_up(store, name, {.as_training = true, .with_imported = false});
  if (!looked_up && (name.empty() || looked_up.error().code != Code::kFailed))
    return fail(looked_up.error());
  if (!looked_up || looked_up->named.entries.size() < 2) {
    return fail(Code::kInvalidArgument,
                (name.empty() ? "your latest experiment has only one model"
                              : "'" + name + "' is no experiment with several models") +
                    "; name two runs or models");
  }
  FoundModels found;
  for (const pb::ExperimentEntry& entry : looked_up->named.entries) {
    ComparedSide side{
        .text = entry.model(), .store = &store, .loss = missing_runs_note(name, {{entry}, {}})};
    for (const pb::ExperimentRun& run : entry.runs()) {
      if (!wire::is_present(run)) continue;
      MUSTER_TRY(side.parts.emplace_back(), open_compared_job(store, {run.job(), run.run()}));
      show_under_name(run.name(), side.parts.back().row);
    }
    if (side.parts.empty()) return fail(Code::kFailed, side.loss);
    MUSTER_TRY_STATUS(prepare_side(request, side));
    found.models.push_back({side.text, std::move(side.parts), results::entry_variant(entry)});
  }
  return found;
}

}  // namespace muster::cli
