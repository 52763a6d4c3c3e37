#include "cli/flags/chat_flags.h"

#include <optional>
#include <utility>

#include "base/printable.h"
#include "wire/job_options.h"

namespace muster::cli {
namespace {

constexpr const char* kChatGroup = "Chat models and lm-eval's tasks";

void add_option_flag(CLI::App& command, const wire::JobOption& option, ChatFlags& flags) {
  const auto store = [&flags, &option](const CLI::results_t& values) {
    const std::string text = values.empty() ? "" : values.back();
    if (!text.empty() || option.type == wire::JobOption::Type::kSwitch)
      flags.options[option.key] = text;
    return true;
  };
  CLI::Option* flag = command.add_option(option.flag(), store, option.help);
  flag->type_name(option.value_name)->take_last()->group(kChatGroup);
  if (option.type == wire::JobOption::Type::kSwitch) flag->take_all()->expected(0, 1);
  if (option.type == wire::JobOption::Type::kCount)
    flag->check(CLI::Range(1u, static_cast<unsigned>(option.bound)));
}

std::optional<bool> switch_value(const std::string& text) {
  const std::string word = CLI::detail::to_lower(text);
  if (word.empty() || word == "true" || word == "1" || word == "yes") return true;
  if (word == "false" || word == "0" || word == "no") return false;
  return std::nullopt;
}

Result<Json> flag_value(const wire::JobOption& option, const std::string& text) {
  if (option.type == wire::JobOption::Type::kSwitch) {
    if (const auto value = switch_value(text)) return Json(*value);
    return fail(Code::kInvalidArgument, option.flag() + " must be true or false");
  }
  if (option.type == wire::JobOption::Type::kCount) {
    unsigned count = 0;
    CLI::detail::lexical_cast(text, count);  // The parser has checked it.
    return Json(count);
  }
  if (text.size() > option.bound || !is_utf8(text)) {
    return fail(Code::kUnsupported, option.flag() + " must be UTF-8 of at most " +
                                        std::to_string(option.bound) + " bytes");
  }
  if (option.type == wire::JobOption::Type::kText) return Json(text);
  if (auto object = parse_json(text, option.bound); object && object->is_object()) return object;
  return fail(Code::kInvalidArgument, option.flag() + " must be a JSON object");
}

Status read_option_flags(std::map<std::string, std::string> typed, pb::JobRequest& request) {
  if (const auto name = typed.find("apply_chat_template");
      name != typed.end() && !switch_value(name->second).has_value()) {
    if (name->second == "auto")
      return fail(Code::kInvalidArgument,
                  "--apply_chat_template auto applies only to 'muster run'; pass the flag alone, "
                  "or remove it");
    request.mutable_lm_eval()->set_template_name(std::exchange(name->second, "true"));
  }
  for (const wire::JobOption& option : wire::kJobOptions) {
    const bool has_template = request.lm_eval().apply_chat_template();
    if (option.follows_template) option.set(has_template, request);
    if (option.help == nullptr || !typed.contains(option.key)) continue;
    MUSTER_TRY(const Json value, flag_value(option, typed[option.key]));
    if (option.follows_template && value == true && !has_template)
      return fail(Code::kUnsupported, option.flag() + " requires --apply_chat_template");
    option.set(value, request);
  }
  return {};
}

}  // namespace

void add_prompt_flags(CLI::App& command, ChatFlags& flags) {
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.help != nullptr && option.is_prompt_argument)
      add_option_flag(command, option, flags);
  }
  command
      .add_option("--include_path", flags.local.include_path,
                  "A directory with your own lm-eval tasks")
      ->type_name("DIR")
      ->take_last()
      ->group(kChatGroup);
}

void add_chat_flags(CLI::App& command, ChatFlags& flags) {
  add_prompt_flags(command, flags);
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.help != nullptr && !option.is_prompt_argument)
      add_option_flag(command, option, flags);
  }
  command
      .add_flag("--confirm_run_unsafe_code", flags.local.confirm_run_unsafe_code,
                "Allow a task to execute generated code on this machine")
      ->group(kChatGroup);
  command
      .add_flag("--score_locally", flags.score_locally,
                "Build and score the tasks with this machine's lm-eval; the run is not ranked")
      ->group(kChatGroup);
}

bool turns_template_off(const ChatFlags& flags) {
  const auto typed = flags.options.find("apply_chat_template");
  return typed != flags.options.end() && switch_value(typed->second) == false;
}

eval::files::Asking asking_of(const ChatFlags& flags, bool has_files) {
  using enum eval::files::Asking;
  const auto typed = flags.options.find("apply_chat_template");
  if (typed == flags.options.end()) return has_files ? kDefault : kAsTyped;
  return typed->second == "auto" ? kAuto : kAsTyped;
}

ChatFlags take_auto_template(ChatFlags& flags) {
  flags.asks_in_own_way = true;
  ChatFlags with_template = flags;
  with_template.options["apply_chat_template"] = "true";
  flags.options.erase("apply_chat_template");
  flags.options.erase("fewshot_as_multiturn");
  return with_template;
}

Status apply_chat_flags(const ChatFlags& flags, ModelArgs& model, client::RunOptions& run) {
  MUSTER_TRY_STATUS(read_option_flags(flags.options, run.options));
  run.options.set_think_end_token(model.think_end_token);
  if (!model.template_args.empty() && !run.options.lm_eval().apply_chat_template()) {
    if (!flags.asks_in_own_way)
      model.notes.push_back("--model_args " + model.template_args.begin().key() +
                            " has no effect without --apply_chat_template");
  } else if (!model.template_args.empty()) {
    run.options.mutable_lm_eval()->set_template_args(model.template_args.dump());
  }
  run.lm_eval = run.options.lm_eval().ByteSizeLong() > 0 || flags.score_locally ||
                !flags.local.include_path.empty();
  return {};
}

}  // namespace muster::cli
