// `muster run`: its own flags and the steps from them to a job. lm_eval_flags.h has the flags that
// it shares with lm-eval, and follow_job.h everything after the submission.
#include "cli/run_command.h"

#include <cstdio>
#include <memory>

#include "base/printable.h"
#include "cli/flag_checks.h"
#include "cli/follow_job.h"
#include "cli/job_flags.h"
#include "cli/lm_eval_flags.h"
#include "cli/server_address.h"
#include "client/job_request.h"
#include "client/pool_client.h"
#include "eval/model_name.h"
#include "eval/task.h"

namespace muster::cli {
namespace {

struct RunCommandOptions {
  client::RunOptions run;
  LmEvalFlags lm_eval;
  ServerAddress server;
  client::ShareOptions share;
  bool json = false, share_weights = false;
};

// Resolves lm-eval's flags and prints the notes on them and on the tasks.
Result<client::RunOptions> resolve_run_options(const RunCommandOptions& options) {
  client::RunOptions run = options.run;
  MUSTER_TRY(auto notes, apply_lm_eval_flags(options.lm_eval, run));
  for (const std::string& name : run.tasks) {
    const auto task = eval::find_task(name);
    const std::string note = task ? eval::fewshot_note(**task, run.num_fewshot) : "";
    if (!note.empty()) notes.push_back(std::string(name).append(": ").append(note));
  }
  for (const std::string& note : notes) {
    std::fprintf(stderr, "muster: %s\n", printable(note).c_str());
  }
  return run;
}

results::TypedNames names_as_typed(const client::RunOptions& run, const pb::JobRequest& request) {
  results::TypedNames names{run.model, "main", run.model_options.adapter().name()};
  std::error_code error;
  const bool is_directory =
      request.has_directory_pin() && std::filesystem::is_directory(expanded(run.model), error);
  if (const auto hub = eval::parse_model_name(run.model); hub && !is_directory) {
    names.model = hub->name;
    names.revision = run.revision.empty() ? hub->revision : run.revision;
  }
  return names;
}

Status run_job(const RunCommandOptions& options) {
  watch_for_interrupt();
  MUSTER_TRY(const auto server, options.server.access_of_person());
  MUSTER_TRY(const auto run, resolve_run_options(options));
  client::PoolClient pool(server);
  MUSTER_TRY(auto request, client::make_request(run));
  const results::TypedNames names = names_as_typed(run, request);
  if (options.share_weights) {
    client::ShareOptions share = options.share;
    share.proxy = options.server.proxy;
    share.say = pool.on_news;
    MUSTER_TRY(request, client::share_weights(pool, std::move(request), share));
  }
  return submit_and_follow(pool, request,
                           {.json = options.json,
                            .output_path = options.lm_eval.output_path,
                            .log_samples = options.lm_eval.log_samples,
                            .names = names});
}

}  // namespace

void add_run_command(CLI::App& app, Commands& commands, client::HubDownload download) {
  auto options = std::make_shared<RunCommandOptions>();
  options->share.download = std::move(download);
  auto* command = app.add_subcommand("run", "Evaluate a model on the pool and print the results");
  add_lm_eval_flags(*command, options->lm_eval, options->run);
  command
      ->add_flag("--json", options->json,
                 "Print JSON lines of the types accepted, progress and done instead of the table")
      ->group("Output");
  add_job_flags(*command, options->run);
  add_share_flags(*command, options->share_weights, options->share);
  add_server_flags(*command, options->server);
  add_other_lm_eval_flags(*command, options->lm_eval);
  command->footer(
      "Example:\n  muster run --llm_name EleutherAI/pythia-14m --tasks tinyMMLU,tinyHellaswag");
  commands["run"] = [options] { return run_job(*options); };
}

}  // namespace muster::cli
