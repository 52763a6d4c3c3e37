#include "cli/jobs/sweep_ranking.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "cli/jobs/pool_comparison.h"
#include "cli/output/results.h"
#include "client/outage.h"
#include "results/ranking/ranking_pairs.h"

namespace muster::cli {

std::vector<results::RankedRun> SweepReader::runs() const {
  std::vector<results::RankedRun> runs;
  for (const SweepJob& job : jobs_) {
    runs.push_back({job.model, with_shown_notes(job.row), runs.size() - job.part});
    if (job.variant.is_null()) continue;
    // This user has typed the settings, even if the server is too old to record or mark them.
    runs.back().row.set_shows_private_options(true);
    runs.back().row.mutable_request()->set_prompt_template(job.prompt);
  }
  return runs;
}

bool SweepReader::is_ranked() const {
  const std::vector<results::RankedRun> all = runs();
  return !jobs_.front().variant.is_null() || results::has_quantized_model(all) ||
         results::has_variants(all) || results::has_divergence(all);
}

// The job's row, unlike the stored one, has the grading that the sweep shows. If this command has
// computed it, only the job has its verdicts.
Result<std::span<const results::RunItems>> SweepReader::items_of(size_t job) {
  if (!items_.contains(job)) {
    const SweepJob& own = jobs_[job];
    const auto read = [&] { return pool_.items(own.row.job(), own.row.run()); };
    MUSTER_TRY(const pb::ItemsReply reply, client::through_outage(pool_, read));
    results::RunItems run{own.row, {reply.tasks().begin(), reply.tasks().end()}, own.item_scores};
    if (!own.prompt.empty()) run.row.mutable_request()->set_prompt_template(own.prompt);
    items_.emplace(job, readable_in_pool(pool_, std::move(run)));
  }
  return std::span<const results::RunItems>(&items_.at(job), 1);
}

Result<std::vector<results::TaskComparison>> SweepReader::compare(size_t a, size_t b,
                                                                  wire::Lead lead) {
  MUSTER_TRY(const auto of_a, items_of(a));
  MUSTER_TRY(const auto of_b, items_of(b));
  return compare_readable(of_a, of_b, "", lead);
}

Result<results::AnswerSource> SweepReader::answers(size_t job, const std::string& task) {
  MUSTER_TRY(const auto items, items_of(job));
  return open_answers(items, task);
}

std::optional<results::Ranking> read_sweep_ranking(client::PoolClient& pool,
                                                   std::span<const SweepJob> jobs,
                                                   wire::Lead lead) {
  SweepReader reader(pool, jobs);
  if (!reader.is_ranked()) return std::nullopt;
  const std::vector<results::RankedRun> runs = reader.runs();
  const bool is_quantized = results::has_quantized_model(runs);
  const auto is_done = [](const SweepJob& job) { return job.row.state() == pb::JOB_STATE_DONE; };
  if (std::ranges::all_of(jobs.first(jobs.back().part + 1), is_done)) {
    const auto pair = [&](size_t a, size_t b) { return reader.compare(a, b, lead); };
    const auto answers = [&](size_t job, const std::string& task) {
      return reader.answers(job, task);
    };
    return results::rank_runs(runs, results::with_answer_figures(runs, pair, answers, lead), lead);
  }
  return results::Ranking{
      .tasks = {},
      .is_quantized = is_quantized,
      .warnings = {"the models were not compared, because the first one did not finish"}};
}

Status print_paper_table(client::PoolClient& pool, std::span<const SweepJob> jobs,
                         results::TableFormat format, wire::Lead lead) {
  SweepReader reader(pool, jobs);
  const std::vector<results::RankedRun> runs = reader.runs();
  const auto pair = [&](size_t a, size_t b) { return reader.compare(a, b, lead); };
  const results::Ranking ranking = results::pair_with_baseline(runs, pair, lead);
  if (ranking.tasks.empty()) return fail(Code::kFailed, "no finished run has a score for a table");
  std::printf("%s", results::paper_table(runs, ranking, format).c_str());
  std::fflush(stdout);
  for (const auto* lines : {&ranking.warnings, &ranking.run_notes}) {
    for (const std::string& line : *lines)
      std::fprintf(stderr, "muster: warning: %s\n", printable(line, 4000).c_str());
  }
  return {};
}

}  // namespace muster::cli
