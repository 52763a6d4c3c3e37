#include "cli/flags/lm_eval_flags.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "cli/flags/fewshot_flag.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/model_args.h"
#include "cli/flags/served_args.h"
#include "cli/flags/task_flags.h"
#include "cli/flags/verdict_flags.h"
#include "cli/output/shell_word.h"
#include "eval/generation_kwargs.h"
#include "wire/job_options.h"

namespace muster::cli {
namespace {

constexpr const char *kModelGroup = "Model and tasks", *kOutputGroup = "Output",
                     *kOtherGroup = "Other lm-eval flags";
constexpr const char* kServedBackendNames =
    "local-completions, local-chat-completions or openai-chat-completions";

enum class Takes : uint8_t { kNothing, kOneValue, kOptionalValue, kManyValues };
enum class Verdict : uint8_t { kNote, kRefuse };

struct OtherFlag {
  std::string_view name, short_name;
  Takes takes;
  Verdict verdict;
  std::string_view text;  // Why it has no effect, or what to do instead.
};

constexpr std::string_view kNoUploads = "muster uploads no results; use --output_path";

constexpr OtherFlag kOtherFlags[] = {
    {"--batch_size", "-b", Takes::kOneValue, Verdict::kNote,
     "each worker chooses its own batch size"},
    {"--max_batch_size", "", Takes::kOneValue, Verdict::kNote,
     "each worker chooses its own batch size"},
    {"--device", "", Takes::kOneValue, Verdict::kNote,
     "each worker chooses its own devices, except with --local, --ssh, --ray or --slurm"},
    {"--use_cache", "-c", Takes::kOneValue, Verdict::kNote,
     "the pool keeps finished jobs and returns their results"},
    {"--cache_requests", "", Takes::kOptionalValue, Verdict::kNote,
     "the pool builds the prompts itself"},
    {"--check_integrity", "", Takes::kNothing, Verdict::kNote, "muster runs no tests of tasks"},
    {"--verbosity", "-v", Takes::kOneValue, Verdict::kNote,
     "'muster why JOB' shows the details of a job"},
    {"--write_out", "-w", Takes::kNothing, Verdict::kNote,
     "'muster requests TASK' prints the prompts"},
    {"--show_config", "", Takes::kNothing, Verdict::kNote,
     "the configuration is in the output of --json and --output_path"},
    {"--wandb_args", "", Takes::kManyValues, Verdict::kNote, kNoUploads},
    {"--wandb_config_args", "", Takes::kManyValues, Verdict::kNote, kNoUploads},
    {"--trackio_args", "", Takes::kManyValues, Verdict::kNote, kNoUploads},
    {"--hf_hub_log_args", "", Takes::kManyValues, Verdict::kNote, kNoUploads},
    {"--trust_remote_code", "", Takes::kNothing, Verdict::kNote,
     "muster never runs code that comes with a model"},
    {"--samples", "-E", Takes::kOneValue, Verdict::kRefuse,
     "use --subset N, or run every item with --log_samples and select from the samples file"},
    {"--config", "-C", Takes::kOneValue, Verdict::kRefuse,
     "muster reads no configuration file; pass its settings as flags"},
};

constexpr std::string_view kAppliedFlags[] = {
    "--model",       "--model_args",  "--tasks",        "--limit",
    "--num_fewshot", "--output_path", "--log_samples",  "--predict_only",
    "--seed",        "--gen_kwargs",  "--include_path", "--confirm_run_unsafe_code",
    "--metadata"};

void add_other_flag(CLI::App& command, const OtherFlag& flag, LmEvalFlags& flags) {
  const std::string name(flag.name);
  const std::string names =
      flag.short_name.empty() ? name : std::string(flag.short_name) + "," + name;
  const bool is_refused = flag.verdict == Verdict::kRefuse;
  const std::string help = (is_refused ? "Refused: " : "No effect: ") + std::string(flag.text);
  if (flag.takes == Takes::kNothing) {
    command
        .add_flag_callback(
            names, [&flags, name] { flags.others[name] = ""; }, help)
        ->group(kOtherGroup);
    return;
  }
  auto* option = command.add_option(
      names,
      [&flags, name](const CLI::results_t& values) {
        flags.others[name] = values.empty() ? "" : values.back();
        return true;
      },
      help);
  option->group(kOtherGroup)
      ->type_name(flag.takes == Takes::kOptionalValue ? "[VALUE]" : "VALUE")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  if (flag.takes == Takes::kOptionalValue) option->expected(0, 1);
  if (flag.takes == Takes::kManyValues) option->expected(1, -1)->allow_extra_args();
}

void add_task_flags(CLI::App& command, LmEvalFlags& flags, client::RunOptions& run) {
  run.tasks = {"tinyMMLU", "tinyHellaswag"};
  command
      .add_option("-t,--tasks", run.tasks,
                  "The tasks, separated by commas or spaces: tasks and groups of lm-eval, "
                  "patterns such as 'arc_*', the sets muster_finetune and muster_chat, or a file "
                  "with your own benchmark")
      ->type_name("TASK")
      ->delimiter(',')
      ->default_str("tinyMMLU,tinyHellaswag")
      ->group(kModelGroup);
  command
      .add_option("-L,--limit", run.limit,
                  "Evaluate only the first N items of each task, or that fraction if N is below 1")
      ->type_name("N")
      ->take_last()
      ->check([](const std::string& text) {
        double value = 0;
        const bool positive = CLI::detail::lexical_cast(text, value) && value > 0 && value <= 1e9;
        return positive ? "" : "must be more than 0: a number of items, or a fraction below 1";
      })
      ->group(kModelGroup);
  command
      .add_option_function<uint32_t>(
          "--subset", [&run](uint32_t count) { run.options.set_subset(count); },
          "Evaluate N random questions of each task, group or file, the same for every model, "
          "and give an interval for the full score")
      ->type_name("N")
      ->take_last()
      ->check([](const std::string& text) {
        const bool is_count = text.size() < 10 && !text.starts_with('0') && !text.empty() &&
                              text.find_first_not_of("0123456789") == std::string::npos;
        return is_count ? "" : "must be a whole number of questions, from 1 to 999999999";
      })
      ->excludes("--limit")
      ->group(kModelGroup);
  add_fewshot_flag(command, "-f,--num_fewshot", run)->group(kModelGroup);
  command
      .add_option("--seed", flags.seed,
                  "The seed for few-shot examples and for sampling, or lm-eval's four seeds, of "
                  "which the third is for sampling and the fourth for examples (default: 1234)")
      ->type_name("SEED")
      ->take_last()
      ->group(kModelGroup);
  command
      .add_option("--gen_kwargs", flags.gen_kwargs,
                  "Settings for tasks that generate text, as KEY=VALUE pairs or a JSON object: " +
                      eval::applied_settings())
      ->type_name("ARGS")
      ->group(kModelGroup);
  command
      .add_option("--metadata", flags.metadata,
                  "Arguments for tasks of lm-eval, as KEY=VALUE pairs or a JSON object, such as "
                  "RULER's max_seq_lengths=[4096,8192]. This machine then builds those tasks")
      ->type_name("ARGS")
      ->group(kModelGroup);
}

void add_output_flags(CLI::App& command, LmEvalFlags& flags) {
  auto* output_path =
      command
          .add_option("-o,--output_path", flags.output_path,
                      "Write lm-eval's results file to PATH/MODEL/, or to NAME_DATE.json if PATH "
                      "is NAME.json")
          ->type_name("PATH")
          ->take_last()
          ->group(kOutputGroup);
  command
      .add_flag("-s,--log_samples", flags.log_samples,
                "Also write each item's prompt and answers, in lm-eval's format")
      ->needs(output_path)
      ->group(kOutputGroup);
  command
      .add_flag_callback(
          "-x,--predict_only",
          [&flags, output_path] {
            flags.predict_only = true;
            flags.log_samples = output_path->count() > 0;
          },
          "Accept a file without targets, and with --output_path write the samples. Tasks with "
          "targets are still scored")
      ->group(kOutputGroup);
}

// The note for a flag that cannot change this job's scores, or the refusal.
Result<std::string> check_other_flag(const OtherFlag& flag) {
  const std::string name(flag.name);
  if (flag.verdict == Verdict::kNote) return name + " has no effect: " + std::string(flag.text);
  return fail(Code::kUnsupported, name + " is not supported: " + std::string(flag.text));
}

Result<std::vector<std::string>> check_other_flags(const LmEvalFlags& flags) {
  std::vector<std::string> notes;
  for (const OtherFlag& flag : kOtherFlags) {
    if (!flags.others.contains(std::string(flag.name))) continue;
    MUSTER_TRY(std::string note, check_other_flag(flag));
    notes.push_back(std::move(note));
  }
  return notes;
}

// Other tools name the model with --model.
Status check_backend(const LmEvalFlags& flags) {
  const std::string& name = flags.model;
  if (name == "hf" || name == "huggingface" || name == "hf-auto" || name == "hf-multimodal")
    return {};
  const std::string what = "--model " + name + " is not supported: ";
  const bool has_model =
      !flags.llm_name.empty() || std::ranges::any_of(flags.model_args, [](const std::string& word) {
        return word.find("pretrained") != std::string::npos;
      });
  const bool is_api = name.ends_with("-completions") || name == "anthropic-chat";
  if (name == "vllm" || name == "sglang" || (has_model && !is_api)) {
    return fail(Code::kUnsupported,
                what +
                    "remove it, because each worker chooses its own engine, such as vLLM on a GPU" +
                    (has_model ? "" : ", and name the model with --llm_name"));
  }
  if (is_api) {
    return fail(Code::kUnsupported,
                what + "a server needs 'muster run' with --model " + kServedBackendNames);
  }
  return fail(Code::kUnsupported,
              what + "that flag names a backend of lm-eval; did you mean --llm_name " +
                  shell_word(name) + "?");
}

Result<std::vector<std::string>> apply_model_flags(const LmEvalFlags& flags,
                                                   client::RunOptions& run) {
  MUSTER_TRY_STATUS(check_backend(flags));
  if (names_server(flags.model_args)) {
    return fail(Code::kUnsupported,
                "--model_args: base_url is for 'muster run --model local-chat-completions'");
  }
  MUSTER_TRY(ModelArgs args, parse_model_args(flags.model_args, flags.has_own_worker));
  if (!flags.llm_name.empty() && !(args.pretrained.empty() && args.revision.empty())) {
    return fail(Code::kInvalidArgument,
                "name the model once: either --llm_name ORG/NAME@REVISION or --model_args "
                "pretrained=ORG/NAME,revision=REVISION");
  }
  run.model = flags.llm_name.empty() ? args.pretrained : flags.llm_name;
  run.revision = args.revision;
  run.model_options = args.options;
  MUSTER_TRY_STATUS(apply_chat_flags(flags.chat, args, run));
  if (!run.model.empty()) return std::move(args.notes);
  return fail(Code::kInvalidArgument,
              "no model was given; pass a Hub name or a directory with --llm_name, or with "
              "--model_args pretrained=");
}

void add_backend_flags(CLI::App& command, LmEvalFlags& flags) {
  command
      .add_option("-M,--model", flags.model,
                  std::string("lm-eval's backend: hf, or for 'muster run' also vllm, ") +
                      kServedBackendNames)
      ->type_name("BACKEND")
      ->take_last()
      ->group(kModelGroup);
  command
      .add_option(
          "-a,--model_args", flags.model_args,
          "lm-eval's model arguments, as KEY=VALUE pairs or a JSON object: " + applied_model_args())
      ->type_name("ARGS")
      ->check(line_of_text(4 * kMostModelBytes))
      ->group(kModelGroup);
}

}  // namespace

void add_model_flags(CLI::App& command, LmEvalFlags& flags) {
  command
      .add_option("--llm_name", flags.llm_name,
                  "The model: ORG/NAME[:Q4_K_M][@REVISION] on the Hugging Face Hub, a directory "
                  "or a GGUF file")
      ->type_name("MODEL")
      ->check(line_of_text(kMostModelBytes))
      ->group(kModelGroup);
  add_backend_flags(command, flags);
}

void add_model_list_flags(CLI::App& command, LmEvalFlags& flags, const std::string& help) {
  const auto set_names = [&flags](const std::vector<std::string>& names) {
    flags.llm_names = names;
    flags.llm_name = names.empty() ? "" : names.front();
  };
  command.add_option_function<std::vector<std::string>>("--llm_name", set_names, help)
      ->type_name("MODEL")
      ->check(line_of_text(kMostModelBytes))
      ->group(kModelGroup);
  add_backend_flags(command, flags);
}

void add_lm_eval_flags(CLI::App& command, LmEvalFlags& flags, client::RunOptions& run) {
  add_model_list_flags(
      command, flags,
      "The model: ORG/NAME[:Q4_K_M][@REVISION] on the Hugging Face Hub, a directory or a GGUF "
      "file. Several models, or a pattern such as 'run/checkpoint-*', give one job each and a "
      "summary");
  add_task_flags(command, flags, run);
  add_chat_flags(command, flags.chat);
  add_output_flags(command, flags);
  add_verbose_flag(command)->group(kOutputGroup);
  command.final_callback([&command, &flags] {
    for (const CLI::Option* option : command.get_options()) {
      if (option->count() > 0 && option->nonpositional())
        flags.given.push_back("--" + option->get_single_name());
    }
  });
}

void add_other_lm_eval_flags(CLI::App& command, LmEvalFlags& flags) {
  for (const OtherFlag& flag : kOtherFlags) add_other_flag(command, flag, flags);
}

Result<std::vector<std::string>> apply_lm_eval_flags(const LmEvalFlags& flags,
                                                     client::RunOptions& run) {
  MUSTER_TRY(std::vector<std::string> notes, check_other_flags(flags));
  const auto add_notes = [&](const std::vector<std::string>& more) {
    notes.insert(notes.end(), more.begin(), more.end());
  };
  MUSTER_TRY_STATUS(apply_model_flags(flags, run).map(add_notes));
  if (!flags.gen_kwargs.empty() || !flags.generation_defaults.is_null()) {
    MUSTER_TRY_STATUS(
        apply_gen_kwargs(flags.gen_kwargs, run, flags.generation_defaults).map(add_notes));
  }
  if (!flags.seed.empty()) MUSTER_TRY_STATUS(apply_seed(flags.seed, run).map(add_notes));
  if (flags.sampling_seed) MUSTER_TRY_STATUS(apply_sampling_seed(*flags.sampling_seed, run));
  return notes;
}

bool is_plugin_flag(const std::string& name) {
  return std::ranges::any_of(kOtherFlags, [&](const OtherFlag& flag) {
    return flag.name == name && flag.verdict == Verdict::kRefuse;
  });
}

Status check_plugin_flags(const LmEvalFlags& flags) {
  MUSTER_TRY_STATUS(check_other_flags(flags));
  return {};
}

std::string find_lm_eval_flag(const std::string& word) {
  if (word.size() <= 2 || !word.starts_with("--")) return "";
  std::vector<std::string> names(std::begin(kAppliedFlags), std::end(kAppliedFlags));
  for (const OtherFlag& flag : kOtherFlags) names.emplace_back(flag.name);
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.is_prompt_argument) names.push_back(option.flag());
  }
  if (std::ranges::count(names, word) > 0) return word;
  std::erase_if(names, [&](std::string_view name) { return !name.starts_with(word); });
  return names.size() == 1 ? names.front() : "";
}

}  // namespace muster::cli
