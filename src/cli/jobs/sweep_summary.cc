#include "cli/jobs/sweep_summary.h"

#include <fmt/format.h>
#include <algorithm>
#include <cctype>
#include <cstdio>
#include <optional>
#include <vector>

#include "cli/comparison/ranking_output.h"
#include "cli/jobs/joined_runs.h"
#include "cli/jobs/sweep_ranking.h"
#include "cli/local/local_run.h"
#include "cli/output/invocation.h"
#include "cli/output/job_list.h"
#include "cli/output/plot_link.h"
#include "cli/output/shell_word.h"
#include "cli/output/terminal.h"
#include "cli/summary/summary_text.h"
#include "results/comparison/comparison_words.h"
#include "wire/results/document_count.h"
#include "wire/results/full_run_time.h"
#include "wire/results/partial_result.h"
#include "wire/runs/submitters.h"
#include "wire/short_id.h"

namespace muster::cli {
namespace {

std::vector<std::string> summary_hints(std::span<const SweepJob> jobs, const JobOutput& output,
                                       const std::string& experiment) {
  std::vector<pb::JobRow> runs;
  for (const SweepJob& job : jobs) {
    if (job.row.has_result()) runs.push_back(job.row);
  }
  std::vector<std::string> hints;
  if (runs.size() == jobs.size()) {
    const pb::JobRow joined = joined_run(runs);
    std::string time = wire::full_run_words(joined.result());
    if (!time.empty() && wire::covers_only_part(joined.result())) {
      time[0] = static_cast<char>(std::toupper(time[0]));
      hints.push_back(time + ".");
    }
  }
  // Other commands select a variant only by such a name.
  if (const SweepJob& first = jobs.front(), &last = jobs.back();
      !last.variant.is_null() && last.part == 0 && !first.run_name.empty())
    hints.push_back("The variants are named " + first.run_name + " to " + last.run_name + ".");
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

// What `muster compare` takes for a model's job with such a task. Empty if it has none.
std::string name_of_unscored_job(const results::ModelResult& model) {
  for (const results::RunItems& part : model.parts) {
    if (std::ranges::none_of(part.row.result().tasks(), wire::is_ungraded)) continue;
    const std::string name = wire::own_run_name(part.row);
    return name.empty() ? wire::short_id(part.row.job()) : shell_word(name);
  }
  return "";
}

// Tasks without targets have no row, so these lines say what became of them.
void add_unscored_tasks(std::span<const results::ModelResult> models, const std::string& experiment,
                        SummaryFooter& footer) {
  std::vector<std::string> tasks;
  int64_t count = 0;
  for (const results::RunItems& part : models.front().parts) {
    for (const pb::TaskResult& task : part.row.result().tasks()) {
      if (!wire::is_ungraded(task)) continue;
      tasks.push_back(task.task());
      count += wire::document_count(task);
    }
  }
  if (tasks.empty()) return;
  footer.remarks.push_back(
      fmt::format("{}: {} {} answered. Without targets there is no score; --scorer judge:MODEL "
                  "with --rubric gives one.",
                  results::names_in_words(tasks), results::in_thousands(count),
                  count == 1 ? "question" : "questions"));
  const std::string first = name_of_unscored_job(models.front()),
                    last = name_of_unscored_job(models.back());
  if (models.size() < 2 || last.empty() || !runs_are_kept()) return;
  const bool is_named = !wire::own_run_name(models.front().parts.front().row).empty();
  const bool takes_experiment = models.size() == 2 && !experiment.empty() && !is_named;
  footer.hints.push_back("Compare the answers: muster compare " +
                         (takes_experiment ? wire::short_id(experiment) : first + " " + last) +
                         invocation().pool_flags + " --show changed");
}

}  // namespace

bool ends_with_summary(const SweepReader& reader) {
  if (!shows_summary()) return false;
  const bool compares_files = reader.models().size() > 1 && reader.compares_files();
  const auto needs_own_table = [&](const SweepJob& job) {
    return has_provisional_scores(job.row) ||
           std::ranges::any_of(wire::scores_of(job.row).tasks(), [&](const pb::TaskResult& task) {
             return (task.metrics().empty() && !wire::is_ungraded(task)) || task.provisional() ||
                    (task.listed_tokens() > 0 && !compares_files);
           });
  };
  const auto is_done = [](const SweepJob& job) { return job.row.state() == pb::JOB_STATE_DONE; };
  if (std::ranges::any_of(reader.jobs(), needs_own_table)) return false;
  if (reader.models().size() == 1 || compares_files)
    return std::ranges::all_of(reader.jobs(), is_done);
  return std::ranges::any_of(reader.jobs(), is_done);
}

void print_terminal_summary(SweepReader& reader, const std::optional<results::Ranking>& ranking,
                            const JobOutput& output, const std::string& experiment) {
  const results::ExperimentSummary summary = reader.summary();
  ScreenText screen = ScreenText::for_stdout();
  SummaryFooter footer{runs_locally() ? !computes_alone() : !output.is_local,
                       summary_hints(reader.jobs(), output, experiment)};
  add_unscored_tasks(reader.models(), experiment, footer);
  if (ranking && reader.models().size() > 1 && reader.compares_files()) {
    add_ranking(*ranking, screen);
    add_summary_end(summary, footer, screen);
  } else {
    add_summary(reader.models(), summary, footer, screen);
  }
  std::fputs(screen.text().c_str(), stdout);
  std::fflush(stdout);
  invocation().has_named_next_step = true;
}

}  // namespace muster::cli
