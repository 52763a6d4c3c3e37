#include "cli/runs/named_runs.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "base/printable.h"
#include "cli/flags/model_list.h"
#include "cli/runs/run_lookup.h"
#include "wire/model/model_label.h"
#include "wire/results/thinking_notes.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

using NamedJobs = std::vector<pb::JobRow>;

// The earliest first.
Result<NamedJobs> list_selected(RunStore& store, const std::string& text) {
  MUSTER_TRY(const pb::JobList list, store.list(text));
  NamedJobs rows(list.rows().rbegin(), list.rows().rend());
  if (wire::looks_like_job_id(text)) return rows;
  std::erase_if(
      rows, [&](const auto& row) { return !wire::is_selected_by(wire::own_run_name(row), text); });
  if (rows.empty() || list.left_out() == 0) return rows;
  return fail(Code::kInvalidArgument,
              "'" + text + "' names more jobs than the server can list; give their names or ids");
}

// A command may submit another job in the place of one, and both then carry the name.
NamedJobs without_replaced(NamedJobs rows) {
  const auto may_be_replaced = [](const pb::JobRow& row) {
    return wire::lacked_room_to_think(row) ||
           (row.state() == pb::JOB_STATE_FAILED && row.total_items() == 0);
  };
  std::set<std::string> taken;
  for (const pb::JobRow& row : rows) {
    if (!may_be_replaced(row)) taken.insert(wire::own_run_name(row));
  }
  std::erase_if(rows, [&](const pb::JobRow& row) {
    return may_be_replaced(row) && taken.contains(wire::own_run_name(row));
  });
  return rows;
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
Result<pb::JobRow> row_of_named_run(RunStore& store, const NamedJobs& named,
                                    const pb::ExperimentRun& run) {
  const auto listed = std::ranges::find_if(named, [&](const pb::JobRow& row) {
    return row.job() == run.job() && row.run() == run.run();
  });
  pb::JobRow row;
  if (listed != named.end()) {
    row = *listed;
  } else {
    MUSTER_TRY(results::RunItems opened, store.open({run.job(), run.run()}));
    row = std::move(opened.row);
  }
  show_under_name(run.name(), row);
  const pb::JobRow* finished =
      wire::is_snapshot(row) ? finished_namesake(named, run.name()) : nullptr;
  if (finished != nullptr) {
    store.say("run " + std::to_string(row.run()) + " of " + job_with_name(row) + " is " +
              std::string(wire::state_word(row)) + "; using a finished run of that name");
    return *finished;
  }
  const auto is_other_job = [&](const pb::JobRow& one) {
    return wire::own_run_name(one) == run.name() && one.job() != row.job();
  };
  if (std::ranges::any_of(named, is_other_job))
    store.say("several jobs are named '" + run.name() + "'; using the latest, " + row.job());
  return row;
}

// All its checkpoints have one name.
bool is_training(const pb::Experiment& experiment) {
  return experiment.entries_size() > 1 &&
         std::ranges::all_of(experiment.entries(), [&](const pb::ExperimentEntry& entry) {
           return !entry.name().empty() && entry.name() == experiment.name();
         });
}

bool is_same_entry(const pb::ExperimentEntry& a, const pb::ExperimentEntry& b) {
  return a.model() == b.model() && a.variant() == b.variant() && a.name() == b.name();
}

// An entry, and the runs of it that exist.
struct FoundEntry {
  pb::ExperimentEntry entry;
  NamedJobs rows{};
};

// An experiment has its models in the typed order, whereas programs get their rows in the order of
// the command's own table. This restores that among the experiment's entries.
void restore_table_order(const pb::Experiment& experiment, std::vector<FoundEntry>& found) {
  if (experiment.command().empty() || is_training(experiment)) return;
  std::vector<size_t> places;
  std::vector<FoundEntry> own;
  bool is_varied = !experiment.varied().empty();
  for (size_t i = 0; i < found.size(); ++i) {
    const auto is_it = [&](const auto& entry) { return is_same_entry(entry, found[i].entry); };
    if (std::ranges::none_of(experiment.entries(), is_it)) continue;
    for (const pb::JobRow& row : found[i].rows) {
      if (row.model().has_served()) return;  // Served models are never sorted.
      is_varied |= std::ranges::any_of(row.result().tasks(), [](const pb::TaskResult& task) {
        return task.listed_tokens() > 0;
      });
    }
    places.push_back(i);
    own.push_back(found[i]);
  }
  if (own.size() < 2) return;
  std::vector<std::string> models;
  for (const pb::ExperimentEntry& entry : experiment.entries()) models.push_back(entry.model());
  models = in_table_order(models, is_varied);
  std::ranges::stable_sort(own, {}, [&](const FoundEntry& one) {
    return std::ranges::find(models, one.entry.model()) - models.begin();
  });
  for (size_t i = 0; i < places.size(); ++i) found[places[i]] = std::move(own[i]);
}

// `stored` are the experiments that the entries may be of, the latest first.
Result<NamedRuns> runs_of_entries(RunStore& store, std::vector<pb::ExperimentEntry> entries,
                                  std::span<const pb::Experiment> stored,
                                  const NamedJobs& named = {}) {
  NamedRuns runs{std::move(entries), {}};
  std::vector<FoundEntry> found;
  for (pb::ExperimentEntry& entry : runs.entries) {
    FoundEntry& one = found.emplace_back(FoundEntry{entry});
    for (pb::ExperimentRun& run : *entry.mutable_runs()) {
      if (!wire::is_present(run)) continue;
      auto row = row_of_named_run(store, named, run);
      if (!row && row.error().code != Code::kNotFound) return fail(row.error());
      run.set_is_removed(!row);
      if (row) one.rows.push_back(*std::move(row));
    }
  }
  for (auto experiment = stored.rbegin(); experiment != stored.rend(); ++experiment)
    restore_table_order(*experiment, found);
  for (FoundEntry& one : found) {
    for (pb::JobRow& row : one.rows) {
      // Variants share the jobs that their setting does not affect.
      std::erase_if(runs.rows, [&](const pb::JobRow& earlier) {
        return earlier.job() == row.job() && earlier.run() == row.run();
      });
      runs.rows.push_back(std::move(row));
    }
  }
  if (runs.entries.empty() || !runs.rows.empty()) return runs;
  return fail(Code::kNotFound, wire::missing_runs(runs.entries).front());
}

}  // namespace

Result<NamedRuns> find_named_runs(RunStore& store, const std::string& text, bool as_training) {
  if (!wire::check_run_name(text)) return NamedRuns();
  // In this order, a run that is named meanwhile is not taken for one without an experiment.
  MUSTER_TRY(NamedJobs named, list_selected(store, text).map(without_replaced));
  // A replaced run must not inherit the name when its successor is renamed or removed.
  std::erase_if(named, wire::lacked_room_to_think);
  pb::GetExperiments asked;
  asked.set_name(text);
  MUSTER_TRY(const auto stored, store.experiments(asked));
  std::vector<pb::ExperimentEntry> entries = wire::resolve_name(text, stored, named);
  for (const pb::Experiment& experiment : stored) {
    if (as_training && entries.size() == 1 && experiment.name() == text &&
        is_training(experiment) &&
        experiment.entries().rbegin()->SerializeAsString() == entries.front().SerializeAsString())
      return runs_of_experiment(store, experiment);
  }
  return runs_of_entries(store, std::move(entries), stored, named);
}

Result<NamedRuns> runs_of_experiment(RunStore& store, const pb::Experiment& experiment) {
  return runs_of_entries(store, {experiment.entries().begin(), experiment.entries().end()},
                         {&experiment, 1});
}

Result<NamedRuns> runs_of_entry(RunStore& store, const pb::ExperimentEntry& entry) {
  return runs_of_entries(store, {entry}, {});
}

Result<std::vector<pb::JobRow>> find_named_jobs(client::PoolClient& pool, const std::string& text) {
  PoolRunStore store(pool);
  MUSTER_TRY(NamedRuns runs, find_named_runs(store, text));
  if (const std::string note = missing_runs_note(text, runs); !note.empty())
    pool.on_news("warning: " + note);
  return std::move(runs.rows);
}

Error ambiguous_jobs(const std::string& text, NamedJobs rows) {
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

Result<pb::JobRow> find_latest_run(client::PoolClient& pool, const std::string& job) {
  PoolRunStore store(pool);
  MUSTER_TRY(const NamedJobs rows, list_selected(store, job));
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
  const bool is_id = wire::looks_like_job_id(text);
  NamedJobs rows;
  if (is_id || wire::check_run_name(text)) {
    PoolRunStore store(pool);
    MUSTER_TRY(rows, list_selected(store, text));
  }
  if (rows.empty()) {
    return fail(Code::kNotFound, (is_id ? "there is no job '" : "you have no run named '") + text +
                                     "'; 'muster jobs' lists the runs");
  }
  std::map<std::string, std::string> job_of_name;
  // The change also reaches a job that the same command has replaced.
  const NamedJobs deciding = is_id ? rows : without_replaced(rows);
  const bool has_one_job_per_name = std::ranges::all_of(deciding, [&](const pb::JobRow& row) {
    return job_of_name.emplace(wire::own_run_name(row), row.job()).first->second == row.job();
  });
  const bool is_group = !is_id && !job_of_name.contains(text);
  if (has_one_job_per_name && (job_of_name.size() == 1 || is_group)) return rows;
  return fail(ambiguous_jobs(text, rows));
}

std::string job_with_name(const pb::JobRow& row) {
  const std::string name = wire::own_run_name(row);
  return printable("job " + row.job() + (name.empty() ? "" : " (" + name + ")"));
}

}  // namespace muster::cli
