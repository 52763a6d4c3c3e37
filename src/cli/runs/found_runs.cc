#include "cli/runs/found_runs.h"

#include <algorithm>
#include <functional>
#include <set>
#include <sstream>
#include <utility>

#include "cli/runs/printed_names.h"
#include "results/summary/model_entries.h"
#include "wire/runs/submitters.h"

namespace muster::cli {
namespace {

using FoundKind = FoundRuns::Kind;

Result<FoundRuns> as_found(Result<NamedRuns> named, bool is_short = false) {
  if (!named) return fail(named.error());
  return FoundRuns{.kind = FoundKind::kNamed, .named = *std::move(named), .is_short = is_short};
}

// A model's name can look like an id, so only the ids of existing jobs count. Any other error of a
// job is left to the command that reads it.
FoundRuns look_up_ids(RunStore& store, const std::string& text) {
  FoundRuns found;
  std::istringstream ids(text);
  for (std::string id; std::getline(ids, id, ',');) {
    if (!may_be_job_id(id)) return {};
    const Result<RunName> name = parse_run_name(id);
    if (!name) return id == text ? FoundRuns{.absence = name.error()} : FoundRuns();
    found.ids.push_back(*name);
  }
  for (const RunName& name : found.ids) {
    if (const auto run = store.open(name); !run && run.error().code == Code::kNotFound)
      return {.absence = run.error()};
  }
  found.kind = FoundKind::kIds;
  return found;
}

Result<FoundRuns> look_up_short_name(RunStore& store, const pb::JobList& jobs,
                                     const std::string& text) {
  MUSTER_TRY(const auto experiments, store.experiments({}));
  MUSTER_TRY(const auto experiment, experiment_printed_as(experiments, text));
  if (experiment) return as_found(runs_of_experiment(store, *experiment), /*is_short=*/true);
  auto rows = find_short_model_runs(jobs, text);
  if (rows)
    return FoundRuns{.kind = FoundKind::kModel, .of_model = *std::move(rows), .is_short = true};
  if (rows.error().code != Code::kNotFound) return fail(rows.error());
  MUSTER_TRY(const auto entry, entry_printed_as(experiments, text));
  if (entry) return as_found(runs_of_entry(store, *entry), /*is_short=*/true);
  return FoundRuns{.absence = rows.error()};
}

std::string job_and_run(const std::string& job, uint32_t run) {
  return run == 0 ? job : job + "." + std::to_string(run);
}

// A model stands for its entry in the latest command that has its latest run.
Result<NamedRuns> runs_to_read(RunStore& store, FoundRuns found) {
  if (found.kind != FoundKind::kModel) return std::move(found.named);
  const pb::JobRow& latest = found.of_model.front();
  MUSTER_TRY(const auto stored, store.experiments_with({latest.job(), latest.run()}));
  const auto entries = results::entries_with_run(stored, latest);
  if (entries.empty()) return NamedRuns{{}, {latest}};
  return runs_of_entry(store, entries.front().entry);
}

// `alone` replaces the model's label if the runs have only one, unless it is empty.
void append_resolved(const NamedRuns& runs, const std::string& alone, ResolvedJobs& resolved) {
  const size_t first = resolved.jobs.size();
  std::set<size_t> placed;
  for (const pb::ExperimentEntry& entry : runs.entries) {
    ModelJobs model{entry.model(), results::entry_variant(entry)};
    if (!alone.empty() && runs.entries.size() == 1) model = {alone};
    for (const pb::ExperimentRun& run : entry.runs()) {
      const auto row =
          std::ranges::find(runs.rows, std::pair(run.job(), run.run()),
                            [](const pb::JobRow& one) { return std::pair(one.job(), one.run()); });
      if (row != runs.rows.end())
        model.jobs.push_back(first + static_cast<size_t>(row - runs.rows.begin()));
    }
    placed.insert(model.jobs.begin(), model.jobs.end());
    if (!model.jobs.empty()) resolved.models.push_back(std::move(model));
  }
  for (const pb::JobRow& row : runs.rows) {
    if (!placed.contains(resolved.jobs.size()))
      resolved.models.push_back({.name = "", .jobs = {resolved.jobs.size()}});
    resolved.jobs.push_back({job_and_run(row.job(), row.run()), wire::own_run_name(row)});
  }
}

void append_as_typed(const FoundRuns& found, const std::string& text, ResolvedJobs& resolved) {
  ModelJobs& model = resolved.models.emplace_back();
  for (const RunName& id : found.ids.empty() ? std::vector{RunName{text}} : found.ids) {
    model.jobs.push_back(resolved.jobs.size());
    resolved.jobs.push_back({job_and_run(id.job, id.run), "", found.ids.empty()});
  }
}

}  // namespace

Result<FoundRuns> look_up(RunStore& store, const std::string& text, const LookupRules& rules) {
  if (text.empty()) {
    MUSTER_TRY(const pb::Experiment latest, store.latest_experiment());
    return as_found(runs_of_experiment(store, latest));
  }
  Result<NamedRuns> named = find_named_runs(store, text, rules.as_training);
  if (!named || !named->rows.empty()) return as_found(std::move(named));
  FoundRuns by_id = look_up_ids(store, text);
  if (by_id.kind == FoundKind::kIds) return by_id;
  MUSTER_TRY(pb::JobList jobs, store.list(""));
  if (auto& all = *jobs.mutable_rows(); !rules.with_imported)
    all.erase(std::remove_if(all.begin(), all.end(), std::mem_fn(&pb::JobRow::is_imported)),
              all.end());
  auto rows = find_model_runs(jobs, text);
  if (rows) return FoundRuns{.kind = FoundKind::kModel, .of_model = *std::move(rows)};
  if (rows.error().code != Code::kNotFound) return fail(rows.error());
  Result<FoundRuns> found = look_up_short_name(store, jobs, text);
  if (!found && found.error().code != Code::kUnavailable)
    return FoundRuns{.is_short = true, .absence = found.error()};
  if (found && found->kind == FoundKind::kNothing && !by_id.absence.message.empty()) return by_id;
  return found;
}

Result<ResolvedJobs> resolve_jobs(RunStore& store, const std::vector<std::string>& texts,
                                  const LookupRules& rules) {
  ResolvedJobs resolved;
  for (const std::string& text : texts.empty() ? std::vector<std::string>(1) : texts) {
    MUSTER_TRY(FoundRuns found,
               texts.empty() || !text.empty() ? look_up(store, text, rules) : FoundRuns());
    if (found.kind == FoundKind::kNothing && found.is_short) return fail(found.absence);
    if (found.kind == FoundKind::kIds || found.kind == FoundKind::kNothing) {
      append_as_typed(found, text, resolved);
      continue;
    }
    MUSTER_TRY(const NamedRuns runs, runs_to_read(store, std::move(found)));
    if (const std::string note = missing_runs_note(text, runs); !note.empty())
      store.say("warning: " + note);
    append_resolved(runs, texts.size() > 1 ? text : "", resolved);
  }
  return resolved;
}

Result<std::string> resolve_job(RunStore& store, const std::string& text) {
  MUSTER_TRY(FoundRuns found, text.empty() ? FoundRuns() : look_up(store, text));
  if (found.kind == FoundKind::kNothing && found.is_short) return fail(found.absence);
  MUSTER_TRY(const NamedRuns runs, runs_to_read(store, std::move(found)));
  if (const std::string note = missing_runs_note(text, runs); !note.empty())
    store.say("warning: " + note);
  if (runs.rows.size() > 1) return fail(ambiguous_jobs(text, runs.rows));
  return runs.rows.empty() ? text : job_and_run(runs.rows.front().job(), runs.rows.front().run());
}

}  // namespace muster::cli
