#include "cli/jobs/named_runs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"
#include "wire/model/model_label.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

using NamedJobs = std::vector<pb::JobRow>;

// Each model without the leading folders, or the Hub name, that all of them share.
std::vector<std::string> distinct_endings(std::vector<std::string> models) {
  for (std::string& model : models) model.erase(model.find_last_not_of('/') + 1);
  const std::string first = models.front();
  size_t shared = 0;
  for (size_t end = first.find_first_of("/@"); end != std::string::npos;
       end = first.find_first_of("/@", end + 1)) {
    const auto has_it = [&](const std::string& model) {
      return model.starts_with(first.substr(0, end + 1));
    };
    if (std::ranges::all_of(models, has_it)) shared = end + 1;
  }
  for (std::string& model : models) model.erase(0, shared);
  return models;
}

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

// When a command last gave the run its name. Older releases did not record that.
int64_t last_named_ms(const pb::JobRow& row) {
  const int64_t recorded = row.submitters().empty() ? 0 : row.submitters(0).named_at_ms();
  return recorded > 0 ? recorded : row.accepted_at_ms();
}

// An unfinished local run never stands for a name that a finished run has.
void drop_superseded_snapshots(client::PoolClient& pool, NamedJobs& rows) {
  std::set<std::string> finished;
  for (const pb::JobRow& row : rows) {
    if (row.state() == pb::JOB_STATE_DONE) finished.insert(wire::own_run_name(row));
  }
  std::erase_if(rows, [&](const pb::JobRow& row) {
    if (!wire::is_snapshot(row) || !finished.contains(wire::own_run_name(row))) return false;
    pool.on_news("run " + std::to_string(row.run()) + " of " + job_with_name(row) + " is " +
                 std::string(wire::state_word(row)) + "; using a finished run of that name");
    return true;
  });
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

}  // namespace

std::vector<std::string> sweep_run_names(const std::string& name,
                                         const std::vector<std::string>& models, size_t parts) {
  if (name.empty()) return std::vector<std::string>(models.size() * parts);
  std::vector<std::string> names;
  for (const std::string& ending : distinct_endings(models)) {
    const std::string of_model = models.size() == 1 ? name : name + "/" + ending;
    for (size_t part = 1; part <= parts; ++part) {
      std::string one = parts == 1 ? of_model : of_model + "/part-" + std::to_string(part);
      if (!wire::check_run_name(one)) one = name + "/" + std::to_string(names.size() + 1);
      names.push_back(std::move(one));
    }
  }
  return names;
}

Result<std::vector<pb::JobRow>> find_named_jobs(client::PoolClient& pool, const std::string& text) {
  if (!wire::check_run_name(text)) return NamedJobs();
  MUSTER_TRY(NamedJobs rows, list_selected(pool, text));
  const auto is_exact = [&](const pb::JobRow& row) { return wire::own_run_name(row) == text; };
  if (std::ranges::any_of(rows, is_exact))
    std::erase_if(rows, [&](const pb::JobRow& row) { return !is_exact(row); });
  drop_superseded_snapshots(pool, rows);
  NamedJobs latest;
  for (auto row = rows.begin(); row != rows.end(); ++row) {
    const std::string name = wire::own_run_name(*row);
    const auto is_equal = [&](const pb::JobRow& one) { return wire::own_run_name(one) == name; };
    const auto is_named_later = [&](const pb::JobRow& one) {
      return is_equal(one) &&
             std::pair(last_named_ms(one), &one > &*row) > std::pair(last_named_ms(*row), false);
    };
    if (std::ranges::any_of(rows, is_named_later)) continue;
    const auto is_other_job = [&](const auto& one) {
      return is_equal(one) && one.job() != row->job();
    };
    if (std::ranges::any_of(rows, is_other_job))
      pool.on_news("several jobs are named '" + name + "'; using the latest, " + row->job());
    latest.push_back(*row);
  }
  // A sweep names its jobs in order, including the older ones that it reuses.
  std::ranges::stable_sort(latest, {}, last_named_ms);
  return latest;
}

Result<std::vector<std::string>> resolve_jobs(client::PoolClient& pool,
                                              const std::vector<std::string>& texts) {
  std::vector<std::string> jobs;
  for (const std::string& text : texts) {
    MUSTER_TRY(const NamedJobs rows, find_named_jobs(pool, text));
    if (rows.empty()) jobs.push_back(text);
    for (const pb::JobRow& row : rows) jobs.push_back(job_and_run(row));
  }
  return jobs;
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
