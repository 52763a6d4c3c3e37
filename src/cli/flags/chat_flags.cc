#include "cli/flags/chat_flags.h"

#include "base/printable.h"
#include "wire/score_limits.h"

namespace muster::cli {
namespace {

constexpr const char* kChatGroup = "Chat models and lm-eval's tasks";
constexpr size_t kMaxSystemInstructionBytes = 8192;

void add_switch_with_value(CLI::App& command, const char* name, const char* type,
                           std::optional<std::string>& value, const char* help) {
  const auto store = [&value](const CLI::results_t& values) {
    value = values.empty() ? "" : values.back();
    return true;
  };
  command.add_option(name, store, help)
      ->type_name(type)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->expected(0, 1)
      ->group(kChatGroup);
}

std::optional<bool> switch_value(const std::string& text) {
  const std::string word = CLI::detail::to_lower(text);
  if (word.empty() || word == "true" || word == "1" || word == "yes") return true;
  if (word == "false" || word == "0" || word == "no") return false;
  return std::nullopt;
}

Result<pb::LmEvalOptions> read_chat_options(const ChatFlags& flags) {
  pb::LmEvalOptions options;
  const std::string name = flags.apply_chat_template.value_or("false");
  options.set_apply_chat_template(switch_value(name).value_or(true));
  if (!switch_value(name).has_value()) options.set_template_name(name);
  const std::optional<bool> multiturn = flags.fewshot_as_multiturn
                                            ? switch_value(*flags.fewshot_as_multiturn)
                                            : options.apply_chat_template();
  if (!multiturn)
    return fail(Code::kInvalidArgument, "--fewshot_as_multiturn must be true or false");
  if (*multiturn && !options.apply_chat_template()) {
    return fail(Code::kUnsupported, "--fewshot_as_multiturn requires --apply_chat_template");
  }
  options.set_fewshot_as_multiturn(*multiturn);
  if (flags.system_instruction.size() > kMaxSystemInstructionBytes ||
      !is_utf8(flags.system_instruction)) {
    return fail(Code::kUnsupported, "--system_instruction must be UTF-8 of at most 8192 bytes");
  }
  options.set_system_instruction(flags.system_instruction);
  return options;
}

}  // namespace

void add_prompt_flags(CLI::App& command, ChatFlags& flags) {
  add_switch_with_value(command, "--apply_chat_template", "[NAME]", flags.apply_chat_template,
                        "Put each prompt into the model's chat template");
  add_switch_with_value(command, "--fewshot_as_multiturn", "[BOOL]", flags.fewshot_as_multiturn,
                        "Give each example its own turns (default: true with a template)");
  command.add_option("--system_instruction", flags.system_instruction, "The system prompt")
      ->type_name("TEXT")
      ->take_last()
      ->group(kChatGroup);
  command
      .add_option("--include_path", flags.local.include_path,
                  "A directory with your own lm-eval tasks")
      ->type_name("DIR")
      ->take_last()
      ->group(kChatGroup);
}

void add_chat_flags(CLI::App& command, ChatFlags& flags, client::RunOptions& run) {
  add_prompt_flags(command, flags);
  command
      .add_option("--repeats", run.repeats,
                  "Sample K texts per document, and report avg@K, pass@k and maj@K")
      ->type_name("K")
      ->take_last()
      ->check(CLI::Range(1u, wire::kMaxRepeats))
      ->group(kChatGroup);
  command
      .add_flag("--confirm_run_unsafe_code", flags.local.confirm_run_unsafe_code,
                "Allow a task to execute generated code on this machine")
      ->group(kChatGroup);
  command
      .add_flag("--score_locally", flags.score_locally,
                "Build and score the tasks with this machine's lm-eval; the run is not ranked")
      ->group(kChatGroup);
}

Status apply_chat_flags(const ChatFlags& flags, ModelArgs& model, client::RunOptions& run) {
  MUSTER_TRY(pb::LmEvalOptions options, read_chat_options(flags));
  run.think_end_token = model.think_end_token;
  if (!model.template_args.empty() && !options.apply_chat_template()) {
    model.notes.push_back("--model_args " + model.template_args.begin().key() +
                          " has no effect without --apply_chat_template");
  } else if (!model.template_args.empty()) {
    options.set_template_args(model.template_args.dump());
  }
  if (options.ByteSizeLong() > 0 || flags.score_locally || !flags.local.include_path.empty())
    run.lm_eval = std::move(options);
  return {};
}

}  // namespace muster::cli
