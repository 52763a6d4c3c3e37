#include "cli/jobs/run_plan.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "cli/flags/backend_args.h"
#include "cli/flags/fewshot_flag.h"
#include "cli/flags/model_args.h"
#include "cli/flags/model_list.h"
#include "cli/flags/served_args.h"
#include "cli/flags/task_flags.h"
#include "cli/jobs/own_forms.h"
#include "cli/jobs/plugin_command.h"
#include "cli/jobs/task_names.h"
#include "cli/local/local_run.h"
#include "client/benchmark_file.h"
#include "client/option_check.h"
#include "eval/files/benchmark.h"
#include "eval/generation_defaults.h"
#include "eval/model_name.h"
#include "eval/tasks/kl_divergence.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"
#include "results/column_scores.h"
#include "wire/model/model_label.h"
#include "wire/model/processor.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

Error leave_to_plugin(const Error& error, const RunFlags& options) {
  if (std::ranges::any_of(options.run.tasks, client::names_benchmark_file)) {
    return {error.code,
            error.message + ". lm-eval cannot read a benchmark file, so remove the flag"};
  }
  return with_plugin_advice(error, plugin_command(options));
}

// Resolves lm-eval's flags and prints the notes on them.
Result<client::RunOptions> resolve_run_options(const RunFlags& options) {
  client::RunOptions run = options.run;
  MUSTER_TRY(const auto notes, apply_lm_eval_flags(options.lm_eval, run));
  std::ranges::for_each(notes, print_run_note);
  return run;
}

Result<ModelList> resolve_models(const RunFlags& flags, const client::RunOptions& run) {
  if (!flags.revisions.empty() && !run.revision.empty()) {
    return fail(Code::kInvalidArgument, "give either --revisions or revision= in --model_args");
  }
  std::vector<std::string> words = flags.lm_eval.llm_names;
  if (std::ranges::count(words, std::string()) > 0 && words.size() > 1) {
    return fail(Code::kInvalidArgument, "one of the names after --llm_name is empty");
  }
  if (flags.lm_eval.llm_name.empty()) words = {run.model};
  const bool has_baseline =
      !flags.vary.empty() ||
      std::ranges::count(run.tasks, std::string_view(eval::kDivergenceTask)) > 0 ||
      get_or_null(flags.benchmark.settings, "task_type") == eval::kDivergenceTask;
  MUSTER_TRY(ModelList list, list_models(words, flags.revisions, has_baseline));
  std::ranges::for_each(list.notes, print_run_note);
  return list;
}

// Checks that --tasks names built-in tasks, and prints the notes on them.
Status check_built_in_tasks(const RunFlags& options) {
  MUSTER_TRY(const eval::Selection selection, eval::select_tasks(options.run.tasks));
  if (std::ranges::any_of(options.run.tasks, eval::is_task_pattern)) {
    print_run_note("--tasks selects " + std::to_string(selection.tasks.size()) +
                   " built-in tasks; in lm-eval a pattern may match more");
  }
  const eval::TaskOptions asked = task_options_of(options.run);
  for (const std::string& name : selection.tasks) {
    MUSTER_TRY(const eval::Task* task, eval::find_task(name));
    const std::string note = eval::fewshot_note(*task, asked.fewshot_of(name));
    if (!note.empty()) print_run_note(std::string(name).append(": ").append(note));
  }
  return {};
}

results::TypedNames names_as_typed(const client::RunOptions& run, const pb::JobRequest& request) {
  results::TypedNames names{wire::checkpoint_path(run.model), "main",
                            run.model_options.adapter().name()};
  std::error_code error;
  const bool is_directory =
      request.has_directory_pin() && std::filesystem::is_directory(expanded(run.model), error);
  if (const auto hub = eval::parse_model_name(run.model); hub && !is_directory) {
    names.model = hub->name;
    names.revision = run.revision.empty() ? hub->revision : run.revision;
  }
  return names;
}

// A request has only the seeds and generation settings that its own tasks use.
Result<RunPlan> plan_built_in_tasks(RunFlags flags, std::vector<std::string> tasks, RunPlan plan) {
  flags.run.tasks = plan.run.tasks = std::move(tasks);
  MUSTER_TRY_STATUS(check_built_in_tasks(flags));
  MUSTER_TRY_STATUS(apply_lm_eval_flags(flags.lm_eval, flags.run));
  plan.run.options = flags.run.options;
  return plan;
}

// Moves the words that only lm-eval can know out of `words`.
std::vector<std::string> take_lm_eval_words(bool takes_all, std::vector<std::string>& words) {
  const auto others =
      std::stable_partition(words.begin(), words.end(), [&](const std::string& word) {
        return word.empty() || (!takes_all && eval::select_tasks({word}));
      });
  std::vector<std::string> taken(others, words.end());
  words.erase(others, words.end());
  return taken;
}

Result<RunPlan> plan_lm_eval_tasks(const RunFlags& flags, std::vector<std::string> tasks,
                                   RunPlan plan) {
  MUSTER_TRY_STATUS(apply_metadata(flags.lm_eval.metadata, plan.run));
  plan.run.tasks = std::move(tasks);
  plan.run.lm_eval = true;
  return plan;
}

// The flags of a command that names only this set. Those that the user gave are read later.
RunFlags with_task_set(const eval::TaskSet& set, RunFlags flags) {
  const auto& typed = flags.lm_eval.chat.options;
  unsigned repeats = 0;
  if (typed.contains("repeats")) CLI::detail::lexical_cast(typed.at("repeats"), repeats);
  wire::apply_task_set(set, {.limit = flags.run.limit.has_value(), .one_sample = repeats == 1},
                       flags.run.options);
  flags.run.tasks = set.tasks;
  return flags;
}

Result<RunPlan> plan_task_set(const RunFlags& shared, const eval::TaskSet& set, RunPlan plan) {
  RunFlags flags = with_task_set(set, shared);
  MUSTER_TRY_STATUS(apply_lm_eval_flags(flags.lm_eval, flags.run));
  plan.run = flags.run;
  if (set.is_chat || plan.run.lm_eval || flags.needs_lm_eval)
    return plan_lm_eval_tasks(flags, set.tasks, std::move(plan));
  return plan_built_in_tasks(flags, set.tasks, std::move(plan));
}

// Only the columns that the user has named leave this machine.
eval::files::ColumnUse column_use_of(const RunFlags& flags) {
  std::vector<std::string> named = flags.benchmark.use.named;
  named.insert(named.end(), flags.group_by.begin(), flags.group_by.end());
  return {.named = std::move(named),
          .keeps_all = runs_locally(),
          .needs_no_targets = flags.lm_eval.predict_only,
          .images = flags.benchmark.use.images};
}

// As in eval::files::ImageUse.
std::string image_receivers_of(const RunPlan& plan) {
  std::string of_model = plan.served      ? "the server at " + plan.served->url.authority()
                         : runs_locally() ? ""
                                          : kPoolAsReceiver;
  const std::string of_judge = plan.scorer.image_receivers();
  if (of_judge.empty() || of_judge == of_model) return of_model;
  return of_model.empty() ? of_judge : of_model + ", and " + of_judge;
}

Status check_can_group(const std::vector<eval::TaskData>& files,
                       const std::vector<std::string>& columns) {
  for (const eval::TaskData& file : files) {
    for (const std::string& name : columns) {
      if (const auto column = results::read_column(file.items, name); !column)
        return fail(column.error().in(file.task));
    }
  }
  return {};
}

Error needs_loglikelihoods(const std::string& task, const RunPlan& plan) {
  const std::string& command = plan.chat.local.files_command;
  return {Code::kUnsupported,
          task + " needs log-likelihoods, which " +
              (command.empty()
                   ? "a chat API lacks; run the model's checkpoint or GGUF file instead"
                   : "muster does not take from a server; run the model's files: " + command)};
}

using BenchmarkFiles = std::vector<client::BenchmarkFile>;

Result<RunPlan> plan_files(const RunFlags& flags, const BenchmarkFiles& files, RunPlan plan) {
  const bool is_chosen = flags.benchmark.use.asking != eval::files::Asking::kAsTyped;
  const eval::TaskOptions options = task_options_of(plan.run);
  MUSTER_TRY(client::Benchmarks read, build_with_notes(files, options));
  plan.files = std::move(read.tasks);
  if (read.prompts.size() == 1) plan.prompt = *read.prompts.begin();
  MUSTER_TRY_STATUS(check_can_group(plan.files, flags.group_by));
  MUSTER_TRY_STATUS(client::check_targets_fit(plan.scorer.grading, plan.files));
  for (const eval::TaskData& file : plan.files) {
    if (file.scoring.lacks_targets())
      MUSTER_TRY_STATUS(plan.scorer.check_needs_no_targets(file.task));
    if (plan.served && file.scoring.output != eval::Output::kGenerate)
      return fail(needs_loglikelihoods(file.task, plan));
    if (file.has_images() && !options.chat.apply_chat_template) {
      if (!plan.unknown_models.empty()) return fail(plan.unknown_models.begin()->second);
      const char* remedy = is_chosen ? "name only models that have one and read images"
                                     : "remove --apply_chat_template false";
      return fail(Code::kUnsupported, file.task +
                                          " has images, which only a chat template can place; " +
                                          remedy + eval::files::kWithoutImages);
    }
  }
  if (plan.has_images()) MUSTER_TRY_STATUS(plan.scorer.check_reads_images());
  // For images, pin_job() names an extra that includes lm-eval.
  if (options.chat.apply_chat_template && !plan.served && !plan.has_images()) {
    Status installed =
        client::check_has_lm_eval("a file's chat template is applied on this machine");
    if (!installed && is_chosen)
      installed.error().message += ", or pass --apply_chat_template false to ask without it";
    MUSTER_TRY_STATUS(installed);
  }
  plan.run.tasks.clear();  // The upload names them.
  return plan;
}

// The job has no option but --limit or --subset, so that every command finds it again.
Result<RunPlan> plan_divergence(const RunFlags& flags, const std::vector<std::string>& words,
                                RunPlan plan) {
  const pb::JobRequest given = std::exchange(plan.run.options, {});
  if (given.has_subset()) plan.run.options.set_subset(given.subset());
  MUSTER_TRY(plan.files, load_divergence_tasks(words, flags.benchmark, task_options_of(plan.run)));
  plan.run.tasks.clear();
  plan.run.num_fewshot.reset();
  plan.run.lm_eval = false;
  return plan;
}

// A set's job is built like another job of the command, and each refuses the names of the other.
void drop_shots_of_other_plans(const std::vector<RunPlan>& plans, RunPlan& plan) {
  eval::NamedShots shots = wire::named_shots(plan.run.options).value_or(eval::NamedShots());
  const auto dropped = std::erase_if(shots, [&](const auto& entry) {
    const auto is_named = [&](const RunPlan& one) {
      const auto& words = one.run.tasks;
      const auto selection = eval::select_tasks(words).value_or(eval::Selection{.tasks = words});
      return one.run.lm_eval == plan.run.lm_eval &&
             (std::ranges::count(words, entry.first) > 0 ||
              eval::selects_any(entry.first, selection.tasks));
    };
    return !is_named(plan) && std::ranges::any_of(plans, is_named);
  });
  if (dropped > 0) plan.run.options.set_task_fewshot(shots.empty() ? "" : Json(shots).dump());
}

Status assign_task_fewshot(const client::RunOptions& run, TaskSources sources,
                           std::vector<RunPlan>& plans) {
  for (const RunPlan& plan : plans) {
    for (const eval::TaskData& file : plan.files) sources.files.push_back(file.task);
  }
  MUSTER_TRY(const JobShots shots, divide_task_fewshot(run, sources));
  for (RunPlan& plan : plans) {
    plan.run.options.set_task_fewshot(plan.run.lm_eval ? shots.lm_eval : shots.built_in);
    if (!plan.files.empty()) plan.run.options.clear_task_fewshot();
  }
  for (RunPlan& plan : plans) drop_shots_of_other_plans(plans, plan);
  return {};
}

// Only lm-eval knows what its tasks do.
bool may_generate_text(const RunPlan& plan) {
  const auto generates = [](const auto& task) {
    return task.scoring.output == eval::Output::kGenerate;
  };
  if (!plan.files.empty()) return std::ranges::any_of(plan.files, generates);
  if (plan.run.lm_eval) return true;
  const auto names = eval::select_tasks(plan.run.tasks).value_or(eval::Selection()).tasks;
  return std::ranges::any_of(
      names, [&](const std::string& name) { return generates(**eval::find_task(name)); });
}

void drop_unused_generation_options(std::vector<RunPlan>& plans) {
  if (std::ranges::none_of(plans, may_generate_text)) {
    const std::string why = " has no effect: it applies only to tasks that generate text";
    if (plans.front().run.options.repeats() > 1) print_run_note("--repeats" + why);
    if (!plans.front().run.options.think_end_token().empty())
      print_run_note("--model_args think_end_token" + why);
    const auto has_files = [](const RunPlan& plan) { return !plan.files.empty(); };
    if (std::ranges::any_of(plans, has_files) &&
        !eval::without_defaults(plans.front().run.options.gen_kwargs()).empty())
      print_run_note("--gen_kwargs has no effect on these files: none generates text");
    if (!plans.front().scorer.is_automatic()) print_run_note("--scorer" + why);
  }
  for (RunPlan& plan : plans) {
    if (may_generate_text(plan)) {
      if (plan.scorer.grading.scorer)
        plan.run.options.set_scorer(std::string(to_string(*plan.scorer.grading.scorer)));
      continue;
    }
    plan.run.options.clear_repeats();
    plan.run.options.set_gen_kwargs(eval::without_defaults(plan.run.options.gen_kwargs()));
    if (!plan.run.lm_eval) plan.run.options.clear_think_end_token();
  }
}

// A job without images keeps the id and the engines that it has without these settings.
void drop_unused_processor_args(std::vector<RunPlan>& plans) {
  if (std::ranges::none_of(plans, &RunPlan::has_images) &&
      !wire::processor_args(plans.front().run.model_options).empty())
    print_run_note("--model_args processor_args has no effect: no task has images");
  for (RunPlan& plan : plans) {
    if (!plan.has_images()) plan.run.model_options.clear_processor();
  }
}

// The tasks that each model gets in its own form.
struct OwnFormTasks {
  std::vector<std::string> built_in, lm_eval;
  BenchmarkFiles files;
};

// Moves them out of the arguments. Benchmarks have such forms only under --apply_chat_template
// auto.
Result<OwnFormTasks> take_own_form_tasks(eval::files::Asking asking, const RunPlan& plan,
                                         std::vector<std::string>& built_in,
                                         std::vector<std::string>& lm_eval, BenchmarkFiles& files) {
  OwnFormTasks taken;
  if (asking == eval::files::Asking::kAuto) {
    MUSTER_TRY(taken.built_in, take_generating_words(plan, built_in));
    MUSTER_TRY(taken.lm_eval, take_generating_words(plan, lm_eval));
  }
  for (client::BenchmarkFile& file : std::exchange(files, {})) {
    const bool has_own = eval::files::has_form_for_each_model(file.documents, file.settings) ||
                         (asking != eval::files::Asking::kAsTyped && file.has_images());
    (has_own ? taken.files : files).push_back(std::move(file));
  }
  return taken;
}

// Appends a plan for the models without a template, and one for those with it, for each source.
Status plan_own_forms(const RunFlags& plain_flags, const ChatFlags& chat, RunPlan plain,
                      const OwnFormTasks& tasks, TaskSources& sources,
                      std::vector<RunPlan>& plans) {
  if (tasks.built_in.empty() && tasks.lm_eval.empty() && tasks.files.empty()) return {};
  RunFlags chat_flags = plain_flags;
  chat_flags.lm_eval.chat = chat;
  RunPlan templated = plain;
  MUSTER_TRY(templated.run, resolve_run_options(chat_flags));
  ModelForms forms = look_up_forms(templated);
  // Only a server's chat API takes images.
  if (plain.served && std::ranges::any_of(tasks.files, &client::BenchmarkFile::has_images)) {
    forms.with_template.insert(plain.models.begin(), plain.models.end());
    MUSTER_TRY_STATUS(
        set_template_args(templated.run.options.lm_eval().template_args(), *templated.served));
  }
  plain.other_models = std::move(forms.with_template);
  plain.unknown_models = std::move(forms.unknown);
  std::ranges::copy_if(plain.models,
                       std::inserter(templated.other_models, templated.other_models.end()),
                       [&](const std::string& model) { return plain.is_for(model); });
  const bool has_plain = !templated.other_models.empty(), has_chat = !plain.other_models.empty();
  const auto add = [&](Result<RunPlan> plan) -> Status {
    MUSTER_TRY(plans.emplace_back(), std::move(plan));
    const RunPlan& added = plans.back();
    auto& source = added.run.lm_eval ? sources.lm_eval : sources.built_in;
    source.insert(source.end(), added.run.tasks.begin(), added.run.tasks.end());
    return {};
  };
  if (!tasks.built_in.empty()) {
    if (has_plain) MUSTER_TRY_STATUS(add(plan_built_in_tasks(plain_flags, tasks.built_in, plain)));
    if (has_chat) MUSTER_TRY_STATUS(add(plan_lm_eval_tasks(chat_flags, tasks.built_in, templated)));
  }
  if (!tasks.lm_eval.empty()) {
    if (has_plain) MUSTER_TRY_STATUS(add(plan_lm_eval_tasks(plain_flags, tasks.lm_eval, plain)));
    if (has_chat) MUSTER_TRY_STATUS(add(plan_lm_eval_tasks(chat_flags, tasks.lm_eval, templated)));
  }
  if (tasks.files.empty()) return {};
  if (has_plain) MUSTER_TRY_STATUS(add(plan_files(plain_flags, tasks.files, plain)));
  return has_chat ? add(plan_files(chat_flags, tasks.files, templated)) : Status();
}

// `chat` are the flags of a model with a template.
void note_unused_template_args(const RunFlags& flags, const ChatFlags& chat,
                               const std::vector<RunPlan>& plans) {
  const auto has_template = [](const RunPlan& plan) {
    return plan.run.options.lm_eval().apply_chat_template();
  };
  const auto args = parse_model_args(flags.lm_eval.model_args, flags.lm_eval.has_own_worker);
  if (std::ranges::any_of(plans, has_template)) return;
  if (args && !args->template_args.empty())
    print_run_note("--model_args " + args->template_args.begin().key() +
                   " has no effect: no chat template is used");
  if (chat.options.contains("fewshot_as_multiturn"))
    print_run_note("--fewshot_as_multiturn has no effect: no chat template is used");
}

// Each model counts only its own plans.
void number_parts(std::vector<RunPlan>& plans) {
  std::map<std::string, size_t> counts;
  for (RunPlan& plan : plans) {
    for (const std::string& model : std::set(plan.models.begin(), plan.models.end())) {
      if (plan.is_for(model)) plan.part = counts[model]++;
    }
  }
}

}  // namespace

client::LocalLmEval RunPlan::local_lm_eval() const {
  client::LocalLmEval local = chat.local;
  if (!runs_locally()) local.pin = nullptr;  // This machine may lack the coordinator's Hub access.
  local.caches_prompts = runs_locally() && runs_are_kept();
  return local;
}

Result<std::vector<RunPlan>> plan_run(RunFlags flags) {
  // A task under --include_path may have the name as it was typed.
  if (flags.lm_eval.chat.local.include_path.empty()) {
    for (std::string& word : flags.run.tasks) word = in_known_case(word);
  }
  RunPlan plan;
  if (flags.lm_eval.model == served::kCompletionsBackend)
    flags.lm_eval.chat.local.files_command = files_command(flags);
  using eval::files::Asking;
  Asking asking = asking_of(flags.lm_eval.chat,
                            std::ranges::any_of(flags.run.tasks, client::names_benchmark_file));
  ChatFlags with_template;
  if (asking != Asking::kAsTyped) with_template = take_auto_template(flags.lm_eval.chat);
  MUSTER_TRY(plan.served, take_served_flags(flags.lm_eval, flags.scorer.judge_args));
  // A chat API applies the model's template, and gives no log-likelihoods.
  if (plan.served && plan.served->is_chat()) {
    flags.lm_eval.chat.options.merge(with_template.options);
    asking = Asking::kAsTyped;
  }
  std::vector<std::string> named = flags.run.tasks;
  MUSTER_TRY(const auto sets, eval::take_task_sets(named));
  // The notes on the flags must then be those of the set's job.
  if (named.empty() && sets.size() == 1) flags = with_task_set(sets.front(), std::move(flags));
  if (const Status alone = check_plugin_flags(flags.lm_eval); !alone)
    return fail(leave_to_plugin(alone.error(), flags));
  MUSTER_TRY_STATUS(take_sampling_seed(flags.lm_eval));
  plan.names_vllm = flags.lm_eval.model == "vllm";
  take_generation_defaults(flags.lm_eval);
  MUSTER_TRY(plan.run, resolve_run_options(flags));
  if (plan.served) {
    MUSTER_TRY_STATUS(set_template_args(plan.run.options.lm_eval().template_args(), *plan.served));
    plan.served->proxy = flags.server.proxy;
    plan.typed_models = plan.models = flags.lm_eval.llm_names;
    plan.keep = flags.keep;
  } else {
    MUSTER_TRY(ModelList list, resolve_models(flags, plan.run));
    plan.models = std::move(list.models);
    plan.typed_models = std::move(list.typed);
  }
  MUSTER_TRY(plan.scorer, ChosenScorer::from_flags(flags.scorer, plan.run, flags.server.proxy,
                                                   plan.served ? &plan.served->url : nullptr));
  // Another machine's coordinator may have the math-verify that this machine lacks.
  if (runs_locally() || !plan.scorer.grading.scorer)
    MUSTER_TRY_STATUS(host::check_can_grade(plan.scorer.grading));
  plan.model_args = flags.lm_eval.model_args;
  plan.share = share_options(flags.share_weights, flags.share, flags.server.proxy);
  if (flags.fill_cache && !plan.share) plan.cache.emplace(flags.share).proxy = flags.server.proxy;
  plan.scorer.share = plan.share;
  plan.scorer.cache = plan.cache;
  plan.chat = flags.lm_eval.chat;
  plan.chat.local.proxy = flags.server.proxy;
  flags.benchmark.use = column_use_of(flags);
  if (!flags.only_prints) flags.benchmark.use.images.receivers = image_receivers_of(plan);
  flags.benchmark.use.images.reach_own_nodes = borrows_nodes();
  plan.scorer.may_send_images = true;  // Reading the files checks that.
  flags.benchmark.use.asks_with_letters =
      plan.served && plan.run.options.lm_eval().apply_chat_template();
  flags.benchmark.use.asking = asking;
  plan.scorer.add_column_use(flags.benchmark.use);
  MUSTER_TRY(TaskWords words, split_task_words(named, flags.benchmark));
  std::vector<std::string> others =
      take_lm_eval_words(plan.run.lm_eval || flags.needs_lm_eval, words.built_in);
  const bool reads_messages =
      asking != Asking::kAsTyped || plan.run.options.lm_eval().apply_chat_template();
  MUSTER_TRY(BenchmarkFiles files,
             client::read_benchmark_files(words.files, flags.benchmark.settings, reads_messages,
                                          flags.benchmark.use));
  MUSTER_TRY(const OwnFormTasks own_forms,
             take_own_form_tasks(asking, plan, words.built_in, others, files));
  std::vector<RunPlan> plans;
  if (plan.run.tasks.empty() || !words.built_in.empty()) {
    MUSTER_TRY(plans.emplace_back(), plan_built_in_tasks(flags, words.built_in, plan));
  }
  if (!others.empty()) {
    MUSTER_TRY(plans.emplace_back(), plan_lm_eval_tasks(flags, others, plan));
  } else if (!flags.lm_eval.metadata.empty() && own_forms.lm_eval.empty()) {
    print_run_note("--metadata has no effect: no built-in task reads metadata");
  }
  TaskSources sources{words.built_in, others, words.files};
  for (const eval::TaskSet& set : sets) {
    MUSTER_TRY(plans.emplace_back(), plan_task_set(flags, set, plan));
    auto& source = plans.back().run.lm_eval ? sources.lm_eval : sources.built_in;
    source.insert(source.end(), set.tasks.begin(), set.tasks.end());
  }
  if (!files.empty()) {
    MUSTER_TRY(plans.emplace_back(), plan_files(flags, files, plan));
  }
  MUSTER_TRY_STATUS(plan_own_forms(flags, with_template, plan, own_forms, sources, plans));
  if (asking != Asking::kAsTyped) note_unused_template_args(flags, with_template, plans);
  if (!words.divergence.empty()) {
    if (plan.served) return fail(needs_loglikelihoods("a KL divergence", plan));
    if (plans.empty() &&
        (plan.run.options.lm_eval().apply_chat_template() || plan.run.num_fewshot > 0))
      print_run_note("a KL divergence uses neither a chat template nor few-shot examples");
    MUSTER_TRY(plans.emplace_back(), plan_divergence(flags, words.divergence, plan));
  }
  MUSTER_TRY_STATUS(assign_task_fewshot(plan.run, std::move(sources), plans));
  drop_unused_generation_options(plans);
  drop_unused_processor_args(plans);
  number_parts(plans);
  for (const RunPlan& one : plans) {
    // A task under --include_path may replace the built-in task of its name.
    if (one.files.empty() && !one.chat.local.include_path.empty()) continue;
    MUSTER_TRY_STATUS(client::check_options_fit_tasks(one.run, one.files));
  }
  return plans;
}

Result<PinnedJob> pin_job(const RunPlan& plan, const std::string& model) {
  if (plan.unknown_models.contains(model)) return fail(plan.unknown_models.at(model));
  client::RunOptions run = plan.run;
  run.model = model;
  MUSTER_TRY(auto request, client::make_request(run));
  if (may_generate_text(plan)) {
    MUSTER_TRY_STATUS(check_generation_args(plan.model_args));
  }
  if (plan.has_images() && !plan.served)
    MUSTER_TRY_STATUS(
        client::add_processor(plan.local_lm_eval(), eval::files::kWithoutImages, request));
  results::TypedNames names = names_as_typed(run, request);
  return PinnedJob{std::move(request), std::move(names)};
}

}  // namespace muster::cli
