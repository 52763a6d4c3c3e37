// `muster run`: its own flags, and the order of its steps. run_plan.h turns flags into requests,
// and sweep.h has everything after the submission.
#include "cli/commands/run_command.h"

#include <memory>
#include <utility>

#include "cli/experiments/recorded_command.h"
#include "cli/flags/job_flags.h"
#include "cli/flags/scorer_flag.h"
#include "cli/flags/served_args.h"
#include "cli/flags/verdict_flags.h"
#include "cli/jobs/interrupt.h"
#include "cli/jobs/run_plan.h"
#include "cli/jobs/run_sweep.h"
#include "cli/jobs/submit_job.h"
#include "cli/jobs/variants.h"
#include "cli/local/cluster_run.h"
#include "cli/output/invocation.h"

namespace muster::cli {
namespace {

struct RunCommandOptions : RunFlags {
  bool json = false, detach = false;
  wire::Lead lead = wire::Lead::kScorer;
  ClusterRunFlags cluster;
  RecordedCommand command;
};

JobOutput output_of(const RunCommandOptions& options, const RunPlan& plan) {
  return {.json = options.json,
          .output_path = options.lm_eval.output_path,
          .log_samples = options.lm_eval.log_samples,
          .group_by = options.group_by,
          .lead = options.lead,
          .is_local = runs_locally(),
          .scorer = plan.chat.local,
          .answer_scorer = plan.scorer.grading.scorer ? ChosenScorer() : plan.scorer,
          .grading_leads = true};
}

Status run_job(const RunCommandOptions& options) {
  if (options.detach && !options.lm_eval.output_path.empty()) {
    return fail(Code::kInvalidArgument,
                "--detach writes no files; remove --output_path, and pass it to 'muster results "
                "JOB' later");
  }
  if (options.detach && options.scorer.name.find(':') != std::string::npos) {
    return fail(Code::kInvalidArgument,
                "--detach runs no function or judge; remove --scorer, and pass it to 'muster "
                "results JOB --lead' later");
  }
  watch_for_interrupt();
  MUSTER_TRY(const auto server, options.server.access_of_person());
  MUSTER_TRY(const auto plans, plan_variants(options));
  // A single job is prepared while the nodes start. Several jobs are checked by the pool first.
  if (plans.size() > 1 || plans.front().models.size() > 1)
    MUSTER_TRY_STATUS(wait_for_local_coordinator());
  client::PoolClient pool(server);
  Status done = options.detach
                    ? submit_and_detach(pool, plans, options.json, options.command)
                    : run_sweep(pool, plans, output_of(options, plans.front()), options.command);
  // A wrong name is the more useful error, because trying again later would not help.
  if (!done && done.error().code == Code::kUnavailable && !plans.front().served) {
    for (const RunPlan& plan : plans) MUSTER_TRY_STATUS(check_task_names_offline(plan));
  }
  return done;
}

Status run_served_model(const CLI::App& command, RunCommandOptions& options,
                        const LocalRunTarget& target) {
  for (const std::string flag :
       {"--ip", "--port", "--token_file", "--insecure", "--detach", "--slurm", "--ssh", "--ray",
        "--share_weights", "--redundancy", "--revisions"}) {
    if (command.count(flag) == 0) continue;
    return fail(Code::kInvalidArgument,
                "this machine asks a served model, and no pool takes part; remove " + flag);
  }
  invocation().is_local = true;
  invocation().pool_flags = " --local";
  return submit_beside_local_pool(target, options.scorer.needs_pool(),
                                  [&] { return run_job(options); });
}

}  // namespace

void add_run_command(CLI::App& app, Commands& commands, client::HubDownload download,
                     client::HubPin pin, client::KeepImportedRun keep) {
  auto options = std::make_shared<RunCommandOptions>();
  options->share.download = std::move(download);
  options->scorer.pin = options->lm_eval.chat.local.pin = std::move(pin);
  options->keep = std::move(keep);
  auto* command = app.add_subcommand(
      "run", "Evaluate a model on this machine or a pool, and print the results");
  add_lm_eval_flags(*command, options->lm_eval, options->run);
  command
      ->add_option("--revisions", options->revisions,
                   "Evaluate the Hub model at each of these branches, tags or commits, such as "
                   "step1000,step2000")
      ->type_name("REVISION")
      ->delimiter(',')
      ->group("Model and tasks");
  add_vary_flag(*command, options->vary);
  command
      ->add_flag("--detach", options->detach,
                 "Print the job ids and return at once; 'muster results' prints the table later")
      ->group("Output");
  command
      ->add_flag(
          "--json", options->json,
          "Print JSON lines of the types accepted, progress, done and summary instead of the table")
      ->group("Output");
  add_scorer_flags(*command, options->scorer, "Model and tasks");
  add_group_by_flag(*command, options->group_by)->group("Output");
  add_verdict_flag(*command, options->lead)->group("Output");
  add_benchmark_flags(*command, options->benchmark);
  add_job_flags(*command, options->run);
  add_share_flags(*command, options->share_weights, options->share);
  add_server_flags(*command, options->server);
  add_other_lm_eval_flags(*command, options->lm_eval);
  add_local_flag(*command);
  add_cluster_run_flags(*command, options->cluster);
  command->footer(
      "Models that come first need no --llm_name. Example:\n  muster run --local "
      "EleutherAI/pythia-14m ./tuned --tasks tinyMMLU,questions.csv");
  commands["run"] = [options, command] {
    options->command = recorded_command(*command);
    const LocalRunTarget target{.server = options->server,
                                .run = options->run,
                                .lm_eval = options->lm_eval,
                                .share_weights = options->share_weights,
                                .prepares_each_job = true,
                                .resume_key = options->command.resume_key};
    // A key among the arguments must be refused before a local pool records the command.
    LmEvalFlags checked = options->lm_eval;
    const auto served = take_served_flags(checked, options->scorer.judge_args);
    if (!served) return Status(fail(served.error()));
    if (*served) return run_served_model(*command, *options, target);
    options->fill_cache = options->cluster.slurm.workers > 0;
    return submit_to_cluster_or_chosen_pool(*command, options->cluster, target,
                                            [&] { return run_job(*options); });
  };
}

}  // namespace muster::cli
