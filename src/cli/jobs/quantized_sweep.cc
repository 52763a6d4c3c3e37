#include "cli/jobs/quantized_sweep.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "cli/jobs/joined_runs.h"
#include "cli/jobs/pool_comparison.h"
#include "client/outage.h"

namespace muster::cli {
namespace {

using JobsOfModel = std::span<const SweepJob>;

bool are_all_done(JobsOfModel jobs) {
  return std::ranges::all_of(
      jobs, [](const SweepJob& job) { return job.row.state() == pb::JOB_STATE_DONE; });
}

results::ComparedModel joined_model(JobsOfModel jobs) {
  std::vector<pb::JobRow> runs;
  for (const SweepJob& job : jobs) runs.push_back(job.row);
  return {jobs.front().model, joined_run(runs)};
}

// The job's row, unlike the stored one, has the grading that the sweep shows.
Result<results::RunItems> with_stored_marks(client::PoolClient& pool, const SweepJob& job) {
  const auto read = [&] { return pool.items(job.row.job(), job.row.run()); };
  MUSTER_TRY(const pb::ItemsReply reply, client::through_outage(pool, read));
  return results::RunItems{job.row, {reply.tasks().begin(), reply.tasks().end()}};
}

Result<results::ComparedModel> compare_with_baseline(client::PoolClient& pool, JobsOfModel baseline,
                                                     JobsOfModel jobs, wire::Lead lead) {
  results::ComparedModel model = joined_model(jobs);
  for (const SweepJob& job : jobs) {
    MUSTER_TRY(const auto a, with_stored_marks(pool, baseline[job.part]));
    MUSTER_TRY(const auto b, with_stored_marks(pool, job));
    MUSTER_TRY(const auto tasks, compare_in_pool(pool, a, b, "", lead));
    model.comparisons.insert(model.comparisons.end(), tasks.begin(), tasks.end());
  }
  return model;
}

}  // namespace

std::optional<results::QuantizationCost> read_quantization_cost(client::PoolClient& pool,
                                                                std::span<const SweepJob> jobs,
                                                                wire::Lead lead) {
  const size_t parts = jobs.back().part + 1;
  const auto is_quantized = [](const SweepJob& job) {
    return job.row.has_result() && results::is_quantized(job.row.model());
  };
  if (std::none_of(jobs.begin() + parts, jobs.end(), is_quantized)) return std::nullopt;
  const JobsOfModel baseline = jobs.first(parts);
  if (!are_all_done(baseline)) {
    return results::QuantizationCost{
        {}, {"the models were not compared, because the first one did not finish"}};
  }
  std::vector<results::ComparedModel> others;
  std::vector<std::string> failures;
  for (size_t first = parts; first < jobs.size(); first += parts) {
    if (!are_all_done(jobs.subspan(first, parts))) continue;
    auto model = compare_with_baseline(pool, baseline, jobs.subspan(first, parts), lead);
    if (model) {
      others.push_back(*std::move(model));
    } else {
      failures.push_back(jobs[first].model + " was not compared: " + model.error().message);
    }
  }
  auto cost = results::quantization_cost(joined_model(baseline), std::move(others), lead);
  cost.warnings.insert(cost.warnings.end(), failures.begin(), failures.end());
  return cost;
}

}  // namespace muster::cli
