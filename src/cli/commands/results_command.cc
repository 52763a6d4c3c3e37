#include "cli/commands/results_command.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/scorer_flag.h"
#include "cli/flags/server_address.h"
#include "cli/flags/verdict_flags.h"
#include "cli/jobs/html_report.h"
#include "cli/jobs/interrupt.h"
#include "cli/jobs/sweep.h"
#include "cli/local/kept_runs.h"
#include "cli/output/terminal.h"
#include "cli/runs/found_runs.h"
#include "cli/runs/named_runs.h"
#include "cli/runs/run_lookup.h"
#include "client/gradings.h"
#include "results/ranking/run_variants.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/results/job_progress.h"
#include "wire/results/partial_result.h"
#include "wire/route.h"
#include "wire/runs/unfinished_run.h"
#include "wire/runs/waiting_words.h"

namespace muster::cli {
namespace {

struct ResultsOptions {
  ServerAddress server;
  std::vector<std::string> jobs;
  JobOutput output;
  std::string html;
  client::LocalLmEval scorer;
  ScorerFlags answer_scorer;
  bool wait = false, score_locally = false;
};

Result<pb::JobRow> find_job_row(client::PoolClient& pool, const std::string& text) {
  constexpr size_t kJobIdDigits = 16;
  MUSTER_TRY(const RunName name, parse_run_name(text));
  if (name.run == 0 && is_hex(name.job, kJobIdDigits)) return current_row(pool, name.job);
  MUSTER_TRY(const auto reply, pool.items(name.job, name.run));
  // The stored row of a running job lacks its progress.
  return wire::is_over(reply.row().state()) ? reply.row() : current_row(pool, reply.row().job());
}

Error still_running(const pb::JobRow& row) {
  std::string text = "job " + row.job() + " is still running";
  if (row.total_items() > 0) {
    text += ", with " + std::to_string(row.settled_items()) + " of " +
            std::to_string(row.total_items()) + " items settled";
    if (const int64_t answered = wire::progress_of(row).answered; answered > row.settled_items())
      text += " and " + std::to_string(answered) + " answered";
  }
  if (!row.reason().empty()) text += " (" + wire::reason_with_queue(row) + ")";
  return {Code::kTryLater, text + "; add --wait to wait for it"};
}

Status report_jobs(client::PoolClient& pool, std::vector<pb::JobRow> rows,
                   const ResultsOptions& options) {
  std::vector<SweepJob> jobs(rows.size());
  const auto is_upload = [](const pb::JobRow& row) { return wire::route_of(row).is_upload(); };
  for (size_t i = 0; i < rows.size(); ++i) {
    jobs[i].model = wire::model_label(rows[i].model());
    jobs[i].names = results::typed_names(rows[i]);
    jobs[i].lacks_columns = !is_upload(rows[i]) && std::ranges::any_of(rows, is_upload);
  }
  if (std::ranges::any_of(rows, [](const auto& row) { return !wire::is_over(row.state()); })) {
    std::vector<Json> variants = results::requested_variants(rows);
    for (size_t i = 0; i < rows.size(); ++i) jobs[i].found_variant = std::move(variants[i]);
  }
  Sweep sweep(pool, options.output, std::move(jobs));
  for (size_t i = 0; i < rows.size(); ++i) {
    SweepJob& job = sweep.jobs()[i];
    sweep.on_row(job, std::move(rows[i]));
    if (job.is_running() && !options.wait) sweep.on_error(job, still_running(job.row));
  }
  MUSTER_TRY_STATUS(sweep.wait());
  Status status = sweep.conclude();
  const auto has_score = [](const SweepJob& job) {
    return !wire::scores_of(job.row).tasks().empty() && wire::is_over(job.row.state());
  };
  if (options.html.empty() || std::ranges::none_of(sweep.jobs(), has_score)) return status;
  SweepReader reader(pool, sweep.jobs(), options.output);
  Status written = write_results_report(options.html, reader);
  if (!status && !written) pool.on_news(written.error().message);
  return status ? written : status;
}

Status show_results(ResultsOptions options, const ChosenScorer& scorer) {
  options.scorer.proxy = options.server.proxy;
  // Only on request, because the job's owner has chosen the tasks whose code this runs.
  if (options.score_locally) options.output.scorer = options.scorer;
  options.output.answer_scorer = scorer;
  options.output.kept_grading = options.answer_scorer.kept;
  MUSTER_TRY_STATUS(host::check_can_grade(scorer.grading));
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  client::PoolClient pool(source.access());
  // Files, gradings and programs keep to the last checkpoint of a training.
  const bool as_training = shows_summary() && options.jobs.size() == 1 && options.html.empty() &&
                           options.output.output_path.empty() && !options.output.table &&
                           scorer.is_automatic();
  PoolRunStore store(pool);
  MUSTER_TRY(const ResolvedJobs resolved, resolve_jobs(store, options.jobs, {as_training}));
  options.output.models = resolved.models;
  std::vector<pb::JobRow> rows;
  for (const auto& [job, name, is_unknown] : resolved.jobs) {
    MUSTER_TRY(auto row, source.with_local_hint(find_job_row(pool, job)));
    while (options.wait && wire::is_running_snapshot(row)) {
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
      MUSTER_TRY_STATUS(pool.list(row.job()));  // It refreshes the snapshots.
      MUSTER_TRY(row, find_job_row(pool, job));
    }
    const wire::Route route = wire::route_of(row);
    if (route.scored_by == wire::ScoredBy::kClient && !route.is_reported &&
        !options.score_locally) {
      pool.on_news("warning: job " + row.job() +
                   " has no metrics until its owner adds --score_locally");
    }
    show_under_name(name, row);
    rows.push_back(std::move(row));
  }
  if (options.output.kept_grading == kLmEvalGrading) {
    MUSTER_TRY(const auto lists, client::list_gradings(pool, rows));
    const auto has_it = [](const wire::Gradings& gradings) {
      return wire::choose_grading(gradings, kLmEvalGrading).has_value();
    };
    if (std::ranges::none_of(lists, has_it)) {
      options.output.kept_grading.clear();
      options.output.lead = wire::Lead::kLmEval;
    }
  }
  return report_jobs(pool, std::move(rows), options);
}

}  // namespace

void add_results_command(CLI::App& app, Commands& commands, client::HubDownload download) {
  auto options = std::make_shared<ResultsOptions>();
  auto* command =
      app.add_subcommand("results", "Print the scores of an experiment, a model or a job");
  command
      ->add_option("job", options->jobs,
                   "Names of experiments or runs, models, job ids or their prefixes, or JOB.RUN "
                   "for an earlier run (default: your latest experiment)")
      ->check(id_or_name_check());
  command->add_flag("--wait", options->wait, "Wait for jobs that are still running");
  auto* output_path = command
                          ->add_option("-o,--output_path", options->output.output_path,
                                       "Write the same files as 'muster run --output_path'")
                          ->type_name("PATH");
  command
      ->add_flag("-s,--log_samples", options->output.log_samples,
                 "Also write each item's prompt and answers, in lm-eval's format")
      ->needs(output_path);
  command->add_flag("--json", options->output.json,
                    "Print JSON lines, as 'muster run --json' does, instead of the table");
  add_html_flag(*command, options->html);
  add_regrading_flags(*command, options->answer_scorer, std::move(download));
  command
      ->add_flag("--lead", options->output.grading_leads,
                 "Show this scorer's grading first from now on, as if 'muster run' had named it")
      ->needs("--scorer")
      ->group("Grading");
  add_group_by_flag(*command, options->output.group_by);
  command
      ->add_option_function<std::string>(
          "--table",
          [options](const std::string& name) {
            options->output.table =
                name == "latex" ? results::TableFormat::kLatex : results::TableFormat::kMarkdown;
          },
          "Print a table for a paper, with intervals, differences from the first run and a caption")
      ->check(CLI::IsMember({"markdown", "latex"}))
      ->type_name("FORMAT")
      ->excludes("--json", "--output_path", "--group_by");
  add_verdict_flag(*command, options->output.lead);
  add_verbose_flag(*command);
  auto* score = command->add_flag(
      "--score_locally", options->score_locally,
      "Compute the metrics of a job whose tasks this machine's lm-eval has built");
  command->add_option("--include_path", options->scorer.include_path, "As given to 'muster run'")
      ->type_name("DIR")
      ->needs(score);
  command
      ->add_flag("--confirm_run_unsafe_code", options->scorer.confirm_run_unsafe_code,
                 "Allow a task to execute generated code on this machine")
      ->needs(score);
  add_run_source_flags(*command, options->server);
  command->footer("Example:\n  muster results 3fa9c2d1 8ca2d714 --wait --output_path out");
  commands["results"] = [options] {
    watch_for_interrupt();
    options->output.is_local = RunSource::is_local(options->server);
    return with_chosen_scorer(
        options->answer_scorer, options->server, options->output.is_local,
        [&](const ChosenScorer& scorer) { return show_results(*options, scorer); });
  };
}

}  // namespace muster::cli
