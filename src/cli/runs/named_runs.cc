#include "cli/runs/named_runs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"
#include "cli/experiments/stored_experiments.h"
#include "cli/runs/run_lookup.h"
#include "results/summary/model_entries.h"
#include "wire/model/model_label.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

using NamedJobs = std::vector<pb::JobRow>;

// The earliest first. An older server lists all jobs, none of which has a name.
Result<NamedJobs> list_selected(client::PoolClient& pool, const std::string& text) {
  MUSTER_TRY(const pb::JobList list, pool.list(text));
  NamedJobs rows(list.rows().rbegin(), list.rows().rend());
  if (wire::looks_like_job_id(text)) return rows;
  std::erase_if(
      rows, [&](const auto& row) { return !wire::is_selected_by(wire::own_run_name(row), text); });
  if (rows.empty() || list.left_out() == 0) return rows;
  return fail(Code::kInvalidArgument,
              "'" + text + "' names more jobs than the server can list; give their names or ids");
}

// An unfinished local run never stands for a name that a finished run has.
const pb::JobRow* finished_namesake(const NamedJobs& named, const std::string& name) {
  const pb::JobRow* latest = nullptr;
  for (const pb::JobRow& row : named) {
    if (row.state() != pb::JOB_STATE_DONE || wire::own_run_name(row) != name) continue;
    if (latest == nullptr || row.submitters(0).named_at_ms() >= latest->submitters(0).named_at_ms())
      latest = &row;
  }
  return latest;
}

// `named` has the runs that still carry their names, so only the others need a call.
Result<pb::JobRow> row_of_named_run(client::PoolClient& pool, const NamedJobs& named,
                                    const pb::ExperimentRun& run) {
  const auto listed = std::ranges::find_if(named, [&](const pb::JobRow& row) {
    return row.job() == run.job() && row.run() == run.run();
  });
  pb::JobRow row;
  if (listed != named.end()) {
    row = *listed;
  } else {
    MUSTER_TRY(const pb::ItemsReply reply, pool.items(run.job(), run.run()));
    row = reply.row();
  }
  show_under_name(run.name(), row);
  const pb::JobRow* finished =
      wire::is_snapshot(row) ? finished_namesake(named, run.name()) : nullptr;
  if (finished != nullptr) {
    pool.on_news("run " + std::to_string(row.run()) + " of " + job_with_name(row) + " is " +
                 std::string(wire::state_word(row)) + "; using a finished run of that name");
    return *finished;
  }
  const auto is_other_job = [&](const pb::JobRow& one) {
    return wire::own_run_name(one) == run.name() && one.job() != row.job();
  };
  if (std::ranges::any_of(named, is_other_job))
    pool.on_news("several jobs are named '" + run.name() + "'; using the latest, " + row.job());
  return row;
}

std::string job_and_run(const pb::JobRow& row) {
  return row.job() + "." + std::to_string(row.run());
}

Error ambiguity(const std::string& text, NamedJobs rows) {
  std::set<std::string> seen;
  std::erase_if(rows, [&](const auto& row) { return !seen.insert(job_with_name(row)).second; });
  constexpr size_t kMaxCandidates = 12;
  std::string listed;
  for (size_t i = 0; i < std::min(rows.size(), kMaxCandidates); ++i) {
    const pb::JobRow& row = rows[rows.size() - 1 - i];
    listed += (i == 0 ? "" : ", ") + job_with_name(row) + " of " + wire::model_label(row.model());
  }
  return {Code::kInvalidArgument,
          "'" + text + "' fits " + std::to_string(rows.size()) + " jobs, the latest first: " +
              listed + (rows.size() > kMaxCandidates ? " and more" : "") + "; give a job's id"};
}

Result<NamedRuns> runs_of_entries(client::PoolClient& pool,
                                  std::vector<pb::ExperimentEntry> entries,
                                  const NamedJobs& named = {}) {
  NamedRuns runs{std::move(entries), {}};
  for (pb::ExperimentEntry& entry : runs.entries) {
    for (pb::ExperimentRun& run : *entry.mutable_runs()) {
      if (!wire::is_present(run)) continue;
      auto row = row_of_named_run(pool, named, run);
      if (!row && row.error().code != Code::kNotFound) return fail(row.error());
      run.set_is_removed(!row);
      if (!row) continue;
      // Variants share the jobs that their setting does not affect.
      std::erase_if(runs.rows, [&](const pb::JobRow& earlier) {
        return earlier.job() == row->job() && earlier.run() == row->run();
      });
      runs.rows.push_back(*std::move(row));
    }
  }
  if (runs.entries.empty() || !runs.rows.empty()) return runs;
  return fail(Code::kNotFound, wire::missing_runs(runs.entries).front());
}

// Empty if the text is neither a name nor a model.
Result<NamedRuns> runs_of_name_or_model(client::PoolClient& pool, const std::string& text) {
  auto named = find_named_runs(pool, text);
  if (!named || !named->rows.empty() || may_be_job_id(text)) return named;
  MUSTER_TRY(const pb::JobList listed, pool.list());
  const auto rows = find_model_runs(listed, text);
  if (!rows) return rows.error().code == Code::kNotFound ? named : fail(rows.error());
  MUSTER_TRY(const auto stored,
             experiments_with_run(pool, rows->front().job(), rows->front().run()));
  const auto entries = results::entries_with_run(stored, rows->front());
  if (entries.empty()) return NamedRuns{{}, {rows->front()}};
  return runs_of_entries(pool, {entries.front().entry});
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
    resolved.jobs.push_back({job_and_run(row), wire::own_run_name(row)});
  }
}

}  // namespace

Result<NamedRuns> find_named_runs(client::PoolClient& pool, const std::string& text) {
  if (!wire::check_run_name(text)) return NamedRuns();
  // In this order, a run that is named meanwhile is not taken for one without an experiment.
  MUSTER_TRY(const NamedJobs named, list_selected(pool, text));
  MUSTER_TRY(auto stored, experiments_named(pool, text));
  return runs_of_entries(pool, wire::resolve_name(text, std::move(stored), named), named);
}

Result<NamedRuns> find_latest_runs(client::PoolClient& pool) {
  MUSTER_TRY(const pb::Experiment latest, latest_experiment(pool));
  return runs_of_entries(pool, {latest.entries().begin(), latest.entries().end()});
}

Result<std::vector<pb::JobRow>> find_named_jobs(client::PoolClient& pool, const std::string& text) {
  MUSTER_TRY(NamedRuns runs, find_named_runs(pool, text));
  if (const std::string note = missing_runs_note(text, runs); !note.empty())
    pool.on_news("warning: " + note);
  return std::move(runs.rows);
}

std::string missing_runs_note(const std::string& text, const NamedRuns& runs) {
  const std::vector<std::string> missing = wire::missing_runs(runs.entries);
  if (missing.empty()) return "";
  const std::string subject = text.empty() ? "the latest experiment" : "'" + text + "'";
  if (missing.size() == 1) return subject + " lacks one of its jobs: " + missing.front();
  return subject + " lacks " + std::to_string(missing.size()) +
         " of its jobs, of which the first: " + missing.front();
}

void show_under_name(const std::string& name, pb::JobRow& row) {
  if (name.empty()) return;
  (row.submitters().empty() ? row.add_submitters() : row.mutable_submitters(0))->set_name(name);
}

Result<ResolvedJobs> resolve_jobs(client::PoolClient& pool, const std::vector<std::string>& texts) {
  ResolvedJobs resolved;
  for (const std::string& text : texts.empty() ? std::vector<std::string>(1) : texts) {
    MUSTER_TRY(const NamedRuns runs,
               texts.empty() ? find_latest_runs(pool) : runs_of_name_or_model(pool, text));
    if (const std::string note = missing_runs_note(text, runs); !note.empty())
      pool.on_news("warning: " + note);
    append_resolved(runs, texts.size() > 1 ? text : "", resolved);
    if (!runs.rows.empty()) continue;
    resolved.models.push_back({.name = "", .jobs = {resolved.jobs.size()}});
    resolved.jobs.push_back({text, ""});
  }
  return resolved;
}

Result<std::string> resolve_job(client::PoolClient& pool, const std::string& text) {
  MUSTER_TRY(const NamedJobs rows, find_named_jobs(pool, text));
  if (rows.size() > 1) return fail(ambiguity(text, rows));
  return rows.empty() ? text : job_and_run(rows.front());
}

Result<pb::JobRow> find_latest_run(client::PoolClient& pool, const std::string& job) {
  MUSTER_TRY(const NamedJobs rows, list_selected(pool, job));
  if (rows.empty()) return fail(Code::kNotFound, "there is no job '" + job + "'");
  return rows.back();
}

Status check_is_latest_run(client::PoolClient& pool, const std::string& job, uint32_t run) {
  MUSTER_TRY(const pb::JobRow latest, find_latest_run(pool, job));
  if (latest.run() == run) return {};
  return fail(Code::kFailed, "run " + std::to_string(run) + " of job " + job +
                                 " has ended, and this command applies only to the job's latest "
                                 "run; give the job's id for that");
}

Result<std::vector<pb::JobRow>> find_jobs_to_change(client::PoolClient& pool,
                                                    const std::string& text) {
  MUSTER_TRY_STATUS(pool.require_feature(pb::FEATURE_MANAGED_RUNS, "rename, hide or remove runs"));
  const bool is_id = wire::looks_like_job_id(text);
  NamedJobs rows;
  if (is_id || wire::check_run_name(text)) {
    MUSTER_TRY(rows, list_selected(pool, text));
  }
  if (rows.empty()) {
    return fail(Code::kNotFound, (is_id ? "there is no job '" : "you have no run named '") + text +
                                     "'; 'muster jobs' lists the runs");
  }
  std::map<std::string, std::string> job_of_name;
  const bool has_one_job_per_name = std::ranges::all_of(rows, [&](const pb::JobRow& row) {
    return job_of_name.emplace(wire::own_run_name(row), row.job()).first->second == row.job();
  });
  const bool is_group = !is_id && !job_of_name.contains(text);
  if (has_one_job_per_name && (job_of_name.size() == 1 || is_group)) return rows;
  return fail(ambiguity(text, rows));
}

std::string job_with_name(const pb::JobRow& row) {
  const std::string name = wire::own_run_name(row);
  return printable("job " + row.job() + (name.empty() ? "" : " (" + name + ")"));
}

}  // namespace muster::cli
