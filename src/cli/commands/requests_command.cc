#include "cli/commands/requests_command.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <utility>

#include "base/printable.h"
#include "cli/flags/benchmark_flags.h"
#include "cli/flags/fewshot_flag.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/task_flags.h"
#include "cli/jobs/run_plan.h"
#include "client/job_request.h"
#include "eval/files/benchmark.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"

namespace muster::cli {
namespace {

struct RequestsOptions : RunFlags {
  DataFlags data;
  OpenDataSource open_data;
};

void print_requests_note(const std::string& note) {
  std::fprintf(stderr, "muster: %s\n", printable(note).c_str());
}

Json generate_line(const eval::Request& request) {
  const eval::Generation& generation = request.generation;
  Json line{{"context", request.context},
            {"until", generation.until},
            {"max_gen_toks", generation.max_tokens}};
  const auto write = [&](bool for_sampling) {
    for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
      if (setting.is_for_sampling == for_sampling) setting.write(generation, line);
    }
  };
  if (generation.do_sample.value_or(false)) {
    line["do_sample"] = true;
    write(true);
    line["seed"] = generation.seed;
  }
  write(false);
  if (!generation.think_end.empty()) line["think_end"] = generation.think_end;
  if (generation.think_end_id) line["think_end_id"] = *generation.think_end_id;
  if (!generation.think_start.empty()) {
    line["think_start"] = generation.think_start;
    line["plain_tokens"] = generation.plain_tokens;
  }
  for (const eval::Image& image : request.images) line["images"].push_back(image.name().hex());
  if (!generation.suppressed_tokens.empty())
    line["suppressed_tokens"] = generation.suppressed_tokens;
  return line;
}

// The input line of `muster-engine score` or `muster-engine generate`.
Json request_line(const eval::Request& request) {
  if (request.kind == eval::Kind::kGenerate) return generate_line(request);
  if (request.kind == eval::Kind::kRolling) return Json{{"text", request.continuation}};
  return Json{{"context", request.context}, {"continuation", request.continuation}};
}

void print_task_requests(const eval::TaskData& task) {
  for (const eval::Item& item : task.items) {
    for (const eval::Request& request : item.requests) {
      std::printf("%s\n", printable_json(request_line(request).dump()).c_str());
    }
    if (std::ferror(stdout) != 0) return;  // run_program() reports it.
  }
}

Status print_built_in_requests(const RequestsOptions& options,
                               const std::vector<std::string>& words,
                               eval::TaskOptions task_options) {
  MUSTER_TRY(const eval::Selection selection, eval::select_tasks(words));
  std::unique_ptr<eval::DataSource> source;
  for (const std::string& name : selection.tasks) {
    MUSTER_TRY(const eval::Task* task, eval::find_task(name));
    // Scripts rely on `muster requests tinyHellaswag` printing the prompts of the bundle.
    task_options.default_fewshot = std::ranges::count(words, name) == 0;
    if (!source && !eval::needed_splits(*task, task_options).empty()) {
      MUSTER_TRY(source, options.open_data(options.data));
    }
    MUSTER_TRY(const eval::TaskData data,
               eval::build_task(*task, task_options, source ? *source : eval::no_data()));
    const bool lacks_examples =
        !task_options.fewshot_of(name) && data.num_fewshot < task->default_fewshot;
    const std::string note =
        lacks_examples ? "these prompts have no examples; for those of 'muster run', pass "
                         "--num_fewshot " +
                             std::to_string(task->default_fewshot)
                       : data.note;
    for (const std::string& text :
         {note, eval::fewshot_note(*task, task_options.fewshot_of(name))}) {
      if (!text.empty()) print_requests_note(std::string(name).append(": ").append(text));
    }
    print_task_requests(data);
  }
  return {};
}

Result<eval::TaskOptions> resolve_task_options(const RequestsOptions& options) {
  client::RunOptions run = options.run;
  if (!options.lm_eval.gen_kwargs.empty()) {
    MUSTER_TRY(const auto notes, apply_gen_kwargs(options.lm_eval.gen_kwargs, run));
    std::ranges::for_each(notes, print_requests_note);
  }
  if (!options.lm_eval.seed.empty()) {
    MUSTER_TRY(const auto notes, apply_seed(options.lm_eval.seed, run));
    std::ranges::for_each(notes, print_requests_note);
  }
  return task_options_of(run);
}

// With a model, the tasks are planned as for `muster run`, which adds chat templates and lm-eval.
Status print_model_requests(const RequestsOptions& options) {
  MUSTER_TRY(auto plans, plan_run(options));
  const auto thinks = [](const RunPlan& plan) {
    return !plan.run.options.think_end_token().empty() && plan.files.empty() && !plan.run.lm_eval;
  };
  if (std::ranges::any_of(plans, thinks))
    print_requests_note("these lines omit think_end_token; to apply it, add the key think_end");
  for (RunPlan& plan : plans) {
    if (plan.files.empty() && !plan.run.lm_eval) {
      MUSTER_TRY_STATUS(
          print_built_in_requests(options, plan.run.tasks, task_options_of(plan.run)));
      continue;
    }
    if (plan.files.empty())
      MUSTER_TRY_STATUS(client::check_has_lm_eval("lm-eval builds these requests"));
    MUSTER_TRY(PinnedJob job, pin_job(plan, plan.models.front()));
    client::LocalLmEval local = plan.local_lm_eval();
    local.data_dir = options.data.data_dir;
    MUSTER_TRY(const auto tasks,
               plan.files.empty()
                   ? client::build_local_tasks(local, job.request)
                   : client::complete_files(local, job.request, std::move(plan.files)));
    std::ranges::for_each(tasks, print_task_requests);
  }
  return {};
}

Status print_requests(const RequestsOptions& options) {
  MUSTER_TRY(const TaskWords words, split_task_words(options.run.tasks, options.benchmark));
  MUSTER_TRY(const eval::TaskOptions task_options, resolve_task_options(options));
  const eval::files::ColumnUse& use = options.benchmark.use;
  MUSTER_TRY(auto read_files,
             client::read_benchmark_files(words.files, options.benchmark.settings,
                                          use.asking != eval::files::Asking::kAsTyped, use));
  // No form suits both images and a model without a template.
  for (client::BenchmarkFile& file : read_files) {
    if (file.has_images()) file.settings.use.asking = eval::files::Asking::kAsTyped;
  }
  MUSTER_TRY(const auto read, build_with_notes(read_files, task_options));
  if (std::ranges::any_of(read_files, [](const client::BenchmarkFile& file) {
        return eval::files::has_form_for_each_model(file.documents, file.settings);
      }))
    print_requests_note(
        "these are the prompts of a model without a chat template; --llm_name names another");
  const std::vector<eval::TaskData>& files = read.tasks;
  TaskSources sources{.built_in = words.built_in, .files = words.files};
  for (const eval::TaskData& file : files) sources.files.push_back(file.task);
  MUSTER_TRY_STATUS(divide_task_fewshot(options.run, sources));
  if (!words.built_in.empty()) {
    MUSTER_TRY_STATUS(print_built_in_requests(options, words.built_in, task_options));
  }
  std::ranges::for_each(files, print_task_requests);
  MUSTER_TRY(const auto texts,
             load_divergence_tasks(words.divergence, options.benchmark, task_options));
  std::ranges::for_each(texts, print_task_requests);
  return {};
}

}  // namespace

void add_requests_command(CLI::App& app, Commands& commands, OpenDataSource open_data,
                          client::HubPin pin) {
  auto options = std::make_shared<RequestsOptions>();
  options->only_prints = true;
  options->open_data = std::move(open_data);
  options->lm_eval.chat.local.pin = std::move(pin);
  auto* command = app.add_subcommand(
      "requests", "Print the requests of a task or a benchmark file as JSON lines");
  command
      ->add_option("task", options->run.tasks,
                   "Tasks, groups, patterns or benchmark files, separated by commas. Those of "
                   "lm-eval need a model")
      ->delimiter(',')
      ->required();
  command
      ->add_option("--limit", options->run.limit,
                   "Print only the first N items, or that fraction if N is below 1")
      ->check(number_between(1e-9, 1e9));
  add_fewshot_flag(*command, "--num_fewshot", options->run);
  command->add_option("--seed", options->lm_eval.seed, "The seed, as for 'muster run'")
      ->type_name("SEED");
  command
      ->add_option("--gen_kwargs", options->lm_eval.gen_kwargs,
                   "The settings for generating text, as for 'muster run'")
      ->type_name("ARGS")
      ->allow_extra_args(false);
  command
      ->add_option("--metadata", options->lm_eval.metadata,
                   "Arguments for tasks of lm-eval, as for 'muster run'")
      ->type_name("ARGS")
      ->allow_extra_args(false);
  add_data_dir_flag(*command, options->data);
  add_model_flags(*command, options->lm_eval);
  add_prompt_flags(*command, options->lm_eval.chat);
  command->add_flag("--predict_only", options->benchmark.use.needs_no_targets,
                    "Accept a file without targets");
  add_benchmark_flags(*command, options->benchmark);
  command->footer(
      "The lines are the input of 'muster-engine score' and 'muster-engine generate'.\n"
      "The latter samples with a line's noise_seed (default: 0), so its texts are not a pool's.\n\n"
      "Example:\n  muster requests tinyMMLU --limit 2");
  commands["requests"] = [options] {
    LmEvalFlags& flags = options->lm_eval;
    flags.llm_names = {flags.llm_name};
    const ChatFlags& chat = flags.chat;
    // Without a template, no model is needed.
    const bool is_as_typed = turns_template_off(chat);
    if (!is_as_typed) options->benchmark.use.asking = eval::files::Asking::kDefault;
    const bool is_plain = flags.llm_name.empty() && flags.model_args.empty() &&
                          flags.metadata.empty() && chat.options.size() == (is_as_typed ? 1 : 0) &&
                          chat.local.include_path.empty() &&
                          std::ranges::none_of(options->run.tasks, eval::belongs_to_task_set);
    return is_plain ? print_requests(*options) : print_model_requests(*options);
  };
}

}  // namespace muster::cli
