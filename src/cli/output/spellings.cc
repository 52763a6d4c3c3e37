#include "cli/output/spellings.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/model_options.h"
#include "base/suggestion.h"
#include "cli/output/shell_word.h"
#include "client/model_shorthand.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"

namespace muster::cli {
namespace {

// A flag of other tools, and the flag and key that muster has for it.
struct ForeignFlag {
  std::string_view name, flag, key;
};

constexpr ForeignFlag kForeignFlags[] = {
    {"model_name", "--llm_name", ""},
    {"model_path", "--llm_name", ""},
    {"model_name_or_path", "--llm_name", ""},
    {"pretrained", "--llm_name", ""},
    {"checkpoint", "--llm_name", ""},
    {"benchmark", "--tasks", ""},
    {"dataset", "--tasks", ""},
    {"datasets", "--tasks", ""},
    {"shots", "--num_fewshot", ""},
    {"fewshot", "--num_fewshot", ""},
    {"max_samples", "--limit", ""},
    {"epochs", "--repeats", ""},
    {"system_prompt", "--system_instruction", ""},
    {"system_message", "--system_instruction", ""},
    {"output_dir", "--output_path", ""},
    {"until", "--gen_kwargs", "until"},
    {"stop", "--gen_kwargs", "until"},
    {"do_sample", "--gen_kwargs", "do_sample"},
    {"max_gen_toks", "--gen_kwargs", "max_gen_toks"},
    {"max_tokens", "--gen_kwargs", "max_gen_toks"},
    {"max_new_tokens", "--gen_kwargs", "max_gen_toks"},
    {"dtype", "--model_args", "dtype"},
    {"enable_thinking", "--model_args", "enable_thinking"},
    {"reasoning_effort", "--model_args", "reasoning_effort"},
    {"think_end_token", "--model_args", "think_end_token"},
    {"adapter", "--model_args", "peft"},
    {"lora", "--model_args", "peft"},
};

// `flag` is empty if `name` is none.
ForeignFlag find_foreign_flag(std::string_view name) {
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    if (name == setting.name) return {name, "--gen_kwargs", name};
  }
  for (const ModelOption& option : kModelOptions) {
    if (name == option.name) return {name, "--model_args", name};
  }
  const auto* found = std::ranges::find(kForeignFlags, name, &ForeignFlag::name);
  return found == std::end(kForeignFlags) ? ForeignFlag{} : *found;
}

// Such a setting alone would have no effect.
bool requires_do_sample(std::string_view key, const std::string& value) {
  if (double number = 0; CLI::detail::lexical_cast(value, number) && number == 0) return false;
  return std::ranges::any_of(eval::kGenerationSettings,
                             [&](const eval::GenerationSetting& setting) {
                               return key == setting.name && setting.is_for_sampling;
                             });
}

bool takes_flag(const CLI::App& command, std::string_view flag) {
  return !flag.empty() && command.get_option_no_throw(std::string(flag)) != nullptr;
}

}  // namespace

std::string spelling_of_flag(const CLI::App& command, const std::string& flag,
                             const std::string& value) {
  const std::string name = flag.substr(std::min(flag.find_first_not_of('-'), flag.size()));
  if (const ForeignFlag foreign = find_foreign_flag(name); takes_flag(command, foreign.flag)) {
    std::string argument = value.empty() ? "VALUE" : value;
    if (!foreign.key.empty()) argument.insert(0, std::string(foreign.key) + "=");
    if (requires_do_sample(foreign.key, argument.substr(argument.find('=') + 1)))
      argument.insert(0, "do_sample=True,");
    return std::string(foreign.flag) + " " + shell_word(argument);
  }
  std::vector<std::string> names;
  for (const CLI::Option* option : command.get_options()) {
    if (option->nonpositional()) names.push_back(option->get_name());
  }
  return suggest(flag, names);
}

std::string spelling_of_argument(const CLI::App& command, const std::string& word) {
  if (word.empty() || !takes_flag(command, "--llm_name")) return "";
  const bool has_model = command.count("--llm_name") > 0 || command.count("--model_args") > 0;
  std::error_code error;
  const bool is_task =
      eval::select_tasks({word}) || eval::belongs_to_task_set(word) ||
      (std::filesystem::is_regular_file(expanded(word), error) && !client::is_gguf_file(word));
  if (!has_model && !is_task) return "--llm_name " + shell_word(word);
  return takes_flag(command, "--tasks") ? "--tasks " + shell_word(word) : "";
}

}  // namespace muster::cli
