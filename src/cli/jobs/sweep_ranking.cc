#include "cli/jobs/sweep_ranking.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cli/jobs/pool_comparison.h"
#include "cli/output/results.h"
#include "client/outage.h"

namespace muster::cli {
namespace {

std::vector<results::RankedRun> ranked_runs(std::span<const SweepJob> jobs) {
  std::vector<results::RankedRun> runs;
  for (const SweepJob& job : jobs) {
    runs.push_back({job.model, with_shown_notes(job.row)});
    if (job.variant.is_null()) continue;
    // This user has typed the settings, even if the server is too old to record or mark them.
    runs.back().row.set_shows_private_options(true);
    runs.back().row.mutable_request()->set_prompt_template(job.prompt);
  }
  return runs;
}

// The job's row, unlike the stored one, has the grading that the sweep shows.
Result<results::RunItems> with_stored_marks(client::PoolClient& pool, const SweepJob& job) {
  const auto read = [&] { return pool.items(job.row.job(), job.row.run()); };
  MUSTER_TRY(const pb::ItemsReply reply, client::through_outage(pool, read));
  results::RunItems run{job.row, {reply.tasks().begin(), reply.tasks().end()}};
  if (!job.prompt.empty()) run.row.mutable_request()->set_prompt_template(job.prompt);
  return run;
}

}  // namespace

results::Ranking rank_sweep_jobs(client::PoolClient& pool, std::span<const SweepJob> jobs,
                                 wire::Lead lead) {
  const auto pair = [&](size_t baseline,
                        size_t other) -> Result<std::vector<results::TaskComparison>> {
    MUSTER_TRY(const auto a, with_stored_marks(pool, jobs[baseline]));
    MUSTER_TRY(const auto b, with_stored_marks(pool, jobs[other]));
    return compare_in_pool(pool, a, b, "", lead);
  };
  return results::rank_runs(ranked_runs(jobs), pair, lead);
}

std::optional<results::Ranking> read_sweep_ranking(client::PoolClient& pool,
                                                   std::span<const SweepJob> jobs,
                                                   wire::Lead lead) {
  const std::vector<results::RankedRun> runs = ranked_runs(jobs);
  const bool is_quantized = results::has_quantized_model(runs);
  if (!is_quantized && jobs.front().variant.is_null() && !results::has_variants(runs))
    return std::nullopt;
  const auto is_done = [](const SweepJob& job) { return job.row.state() == pb::JOB_STATE_DONE; };
  if (std::ranges::all_of(jobs.first(jobs.back().part + 1), is_done))
    return rank_sweep_jobs(pool, jobs, lead);
  return results::Ranking{
      .tasks = {},
      .is_quantized = is_quantized,
      .warnings = {"the models were not compared, because the first one did not finish"}};
}

}  // namespace muster::cli
