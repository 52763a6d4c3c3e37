// `muster run`: its own flags and the steps from them to a job. lm_eval_flags.h has the flags that
// it shares with lm-eval, and follow_job.h everything after the submission.
#include "cli/run_command.h"

#include <algorithm>
#include <cstdio>
#include <memory>

#include "base/printable.h"
#include "cli/benchmark_flags.h"
#include "cli/flag_checks.h"
#include "cli/follow_job.h"
#include "cli/job_flags.h"
#include "cli/lm_eval_flags.h"
#include "cli/model_args.h"
#include "cli/plugin_command.h"
#include "cli/server_address.h"
#include "client/benchmark_file.h"
#include "client/job_pages.h"
#include "client/job_request.h"
#include "client/pool_client.h"
#include "eval/model_name.h"
#include "eval/task.h"
#include "eval/task_group.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

struct RunCommandOptions {
  client::RunOptions run;
  LmEvalFlags lm_eval;
  BenchmarkFlags benchmark;
  ServerAddress server;
  client::ShareOptions share;
  bool json = false, share_weights = false;
};

void print_run_note(const std::string& note) {
  std::fprintf(stderr, "muster: %s\n", printable(note, 1000).c_str());
}

Error leave_to_plugin(const Error& error, const RunCommandOptions& options) {
  if (std::ranges::any_of(options.run.tasks, client::names_benchmark_file)) {
    return {error.code, error.message +
                            ". lm-eval cannot read a benchmark file, so remove the flag "
                            "and put the text into the file's prompt"};
  }
  return with_plugin_advice(error, plugin_command(options.lm_eval, options.run, options.server));
}

// Resolves lm-eval's flags and prints the notes on them.
Result<client::RunOptions> resolve_run_options(const RunCommandOptions& options) {
  if (const Status alone = check_plugin_flags(options.lm_eval); !alone) {
    return fail(leave_to_plugin(alone.error(), options));
  }
  client::RunOptions run = options.run;
  MUSTER_TRY(const auto notes, apply_lm_eval_flags(options.lm_eval, run));
  std::ranges::for_each(notes, print_run_note);
  return run;
}

// Checks that --tasks names built-in tasks, and prints the notes on them.
Status check_built_in_tasks(const RunCommandOptions& options) {
  const auto selection = eval::select_tasks(options.run.tasks);
  if (!selection) {
    const bool is_unknown = selection.error().code == Code::kUnsupported;
    return fail(is_unknown ? leave_to_plugin(selection.error(), options) : selection.error());
  }
  if (std::ranges::any_of(options.run.tasks, eval::is_task_pattern)) {
    print_run_note("--tasks selects " + std::to_string(selection->tasks.size()) +
                   " built-in tasks; in lm-eval a pattern may match more");
  }
  for (const std::string& name : selection->tasks) {
    MUSTER_TRY(const eval::Task* task, eval::find_task(name));
    const std::string note = eval::fewshot_note(*task, options.run.num_fewshot);
    if (!note.empty()) print_run_note(std::string(name).append(": ").append(note));
  }
  return {};
}

// A command that ran without the Hub's data sets in release 1 still does, with a warning.
Status submit_built_in_tasks(client::PoolClient& pool, const pb::JobRequest& request,
                             const JobOutput& output) {
  Status done = submit_and_follow(pool, request, output);
  if (done) return done;
  const auto fallback = client::without_default_examples(request, done.error());
  if (!fallback) return done;
  print_run_note(
      "warning: running tinyHellaswag with 0 few-shot examples instead of lm-eval's 10, so its "
      "score is not lm-eval's. Pass --num_fewshot 0 to ask for this. Cause: " +
      done.error().message);
  return submit_and_follow(pool, *fallback, output);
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

// The tasks of the files that --tasks names; none if it names built-in tasks. One job cannot have
// both, because only tasks that the pool built itself are ranked.
Result<std::vector<eval::TaskData>> read_task_files(const RunCommandOptions& options,
                                                    const client::RunOptions& run) {
  MUSTER_TRY(const TaskWords words, split_task_words(run.tasks, options.benchmark));
  if (words.files.empty() || words.built_in.empty()) {
    return load_benchmarks(words.files, options.benchmark, task_options_of(run));
  }
  const auto command = [&](const std::vector<std::string>& tasks) {
    return "'muster run --llm_name " + run.model + " --tasks " + CLI::detail::join(tasks) + "'";
  };
  return fail(Code::kUnsupported, "files and built-in tasks need separate jobs; run " +
                                      command(words.files) + " and " + command(words.built_in) +
                                      ", each with your other flags");
}

bool generates_text(const pb::JobRequest& request, const std::vector<eval::TaskData>& files) {
  return wire::has_kind(request, pb::REQUEST_KIND_GENERATE) ||
         std::ranges::any_of(files, [](const eval::TaskData& task) {
           return task.scoring.output == eval::Output::kGenerate;
         });
}

Status run_job(const RunCommandOptions& options) {
  watch_for_interrupt();
  MUSTER_TRY(const auto server, options.server.access_of_person());
  MUSTER_TRY(auto run, resolve_run_options(options));
  MUSTER_TRY(const auto files, read_task_files(options, run));
  client::PoolClient pool(server);
  if (files.empty()) {
    MUSTER_TRY_STATUS(check_built_in_tasks(options));
  } else {
    run.tasks.clear();  // upload_tasks() names them.
  }
  MUSTER_TRY(auto request, client::make_request(run));
  if (generates_text(request, files)) {
    MUSTER_TRY_STATUS(check_generation_args(options.lm_eval.model_args));
  }
  const results::TypedNames names = names_as_typed(run, request);
  if (options.share_weights) {
    client::ShareOptions share = options.share;
    share.proxy = options.server.proxy;
    share.say = pool.on_news;
    MUSTER_TRY(request, client::share_weights(pool, std::move(request), share));
  }
  const JobOutput output{.json = options.json,
                         .output_path = options.lm_eval.output_path,
                         .log_samples = options.lm_eval.log_samples,
                         .names = names};
  if (files.empty()) return submit_built_in_tasks(pool, request, output);
  MUSTER_TRY(request, client::upload_tasks(pool, std::move(request), files));
  return submit_and_follow(pool, request, output);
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
  add_benchmark_flags(*command, options->benchmark);
  add_job_flags(*command, options->run);
  add_share_flags(*command, options->share_weights, options->share);
  add_server_flags(*command, options->server);
  add_other_lm_eval_flags(*command, options->lm_eval);
  command->footer(
      "Example:\n  muster run --llm_name EleutherAI/pythia-14m --tasks tinyMMLU,tinyHellaswag");
  commands["run"] = [options] { return run_job(*options); };
}

}  // namespace muster::cli
