#include "cli/jobs/sweep_summary.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>
#include <vector>

#include "cli/jobs/joined_runs.h"
#include "cli/jobs/pool_comparison.h"
#include "cli/jobs/sweep_ranking.h"
#include "cli/local/local_run.h"
#include "cli/output/invocation.h"
#include "cli/output/job_list.h"
#include "cli/output/plot_link.h"
#include "cli/summary/summary_text.h"
#include "wire/results/full_run_time.h"
#include "wire/results/partial_result.h"

namespace muster::cli {
namespace {

bool starts_model(const SweepJob& job) { return job.part == 0 && !job.continues_model; }

std::vector<std::string> summary_hints(std::span<const SweepJob> jobs, const JobOutput& output,
                                       const std::string& experiment) {
  std::vector<pb::JobRow> runs;
  for (const SweepJob& job : jobs) {
    if (job.row.has_result()) runs.push_back(job.row);
  }
  std::vector<std::string> hints;
  if (runs.size() == jobs.size()) {
    const pb::JobRow joined = joined_run(runs);
    const std::string time = wire::full_run_words(joined.result());
    if (!time.empty() && wire::covers_only_part(joined.result()))
      hints.push_back("For all questions, " + time + ".");
  }
  if (std::ranges::all_of(jobs, &SweepJob::was_finished))
    hints.emplace_back("These results were stored; --force computes them again.");
  if (output.is_local && runs_are_kept()) hints.emplace_back("Read the answers: muster view");
  const auto linked =
      std::ranges::find_if(jobs, [](const SweepJob& job) { return !job.page.empty(); });
  if (linked == jobs.end()) return hints;
  const std::string link =
      jobs.size() == 1 ? "" : sweep_link_line(linked->page, experiment, runs, output.lead);
  hints.push_back(link.empty() ? "Read the answers: " +
                                     (linked->own_page.empty() ? linked->page : linked->own_page)
                               : link);
  return hints;
}

}  // namespace

bool has_terminal_summary(client::PoolClient& pool, std::span<const SweepJob> jobs) {
  const auto needs_own_table = [](const SweepJob& job) {
    return has_provisional_scores(job.row) ||
           std::ranges::any_of(wire::scores_of(job.row).tasks(), [](const pb::TaskResult& task) {
             return task.metrics().empty() || task.provisional() || task.listed_tokens() > 0;
           });
  };
  const auto is_done = [](const SweepJob& job) { return job.row.state() == pb::JOB_STATE_DONE; };
  if (std::ranges::any_of(jobs, needs_own_table)) return false;
  if (std::ranges::count_if(jobs, starts_model) == 1) return std::ranges::all_of(jobs, is_done);
  return std::ranges::any_of(jobs, is_done) && !SweepReader(pool, jobs).is_ranked();
}

void print_terminal_summary(client::PoolClient& pool, std::span<const SweepJob> jobs,
                            const JobOutput& output, const std::string& experiment) {
  const bool are_many = std::ranges::count_if(jobs, starts_model) > 1;
  SweepReader reader(pool, jobs);
  std::vector<results::ModelResult> models;
  for (size_t i = 0; i < jobs.size(); ++i) {
    const SweepJob& job = jobs[i];
    if (starts_model(job))
      models.push_back({job.typed_label.empty() ? job.label() : job.typed_label, {}});
    results::RunItems& part = models.back().parts.emplace_back(results::RunItems{job.row, {}});
    if (!are_many || !job.row.has_result()) continue;
    // Without its items, the job keeps its scores and the summary says that they were not paired.
    if (const auto items = reader.items_of(i)) part = items->front();
  }
  const results::ExperimentSummary summary = summarize_readable(models, output.lead);
  ScreenText screen = ScreenText::for_stdout();
  const bool is_on_pool = runs_locally() ? !computes_alone() : !output.is_local;
  add_summary(models, summary, {is_on_pool, summary_hints(jobs, output, experiment)}, screen);
  std::fputs(screen.text().c_str(), stdout);
  std::fflush(stdout);
  invocation().has_named_next_step = true;
}

}  // namespace muster::cli
