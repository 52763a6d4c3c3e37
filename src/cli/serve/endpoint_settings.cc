#include "cli/serve/endpoint_settings.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/printable.h"
#include "cli/flags/key_values.h"
#include "cli/flags/model_args.h"
#include "cli/flags/model_list.h"
#include "cli/flags/task_flags.h"
#include "eval/generation_defaults.h"
#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"

namespace muster::cli {
namespace {

// Only the settings that the user gave, with the keys of `muster ask`. As in OpenAI's API, a
// temperature alone decides whether text is sampled.
Result<Json> request_defaults(const ServedModelFlags& flags) {
  Json defaults = {{"seed", flags.seed}};
  if (flags.lm_eval.gen_kwargs.empty()) return defaults;
  client::RunOptions run;
  run.lm_eval = true;  // No built-in task decides which settings apply.
  MUSTER_TRY_STATUS(apply_gen_kwargs(flags.lm_eval.gen_kwargs, run));
  MUSTER_TRY(const Json kwargs,
             eval::parse_gen_kwargs(run.options.gen_kwargs()).map(eval::with_defaults_applied));
  MUSTER_TRY(const eval::Generation generation, eval::to_generation(kwargs));
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const Json& value = get_or_null(kwargs, setting.name);
    if (!value.is_null()) defaults[setting.name] = value;
  }
  if (get_or_null(kwargs, "do_sample") == false) defaults["temperature"] = 0;
  if (!eval::token_limit_keys(kwargs).empty()) defaults["max_tokens"] = generation.max_tokens;
  if (!generation.until.empty()) defaults["until"] = generation.until;
  if (const Json& suppressed = get_or_null(kwargs, "suppress_tokens"); !suppressed.is_null()) {
    MUSTER_TRY(const std::vector<uint32_t> ids, eval::to_suppressed_tokens(suppressed));
    defaults["suppress_tokens"] = ids;
  }
  return defaults;
}

// The endpoint itself applies the template's arguments and the end of thinking.
Result<std::vector<std::string>> model_flags_for_ask(const LmEvalFlags& flags,
                                                     const std::string& model) {
  MUSTER_TRY(const std::vector<KeyValue> pairs, parse_key_values(flags.model_args));
  std::vector<std::string> words;
  if (!flags.llm_name.empty()) words.push_back("--llm_name=" + model);
  for (KeyValue pair : pairs) {
    if (pair.key == "enable_thinking" || pair.key == "chat_template_args" ||
        pair.key == "reasoning_effort" || pair.key == "think_end_token")
      continue;
    if (pair.key == "pretrained") pair = {pair.key, model, true};
    words.push_back("--model_args=" + (pair.is_quoted
                                           ? Json::object({{pair.key, pair.value}}).dump()
                                           : pair.key + "=" + pair.value));
  }
  return words;
}

Result<std::vector<std::string>> list_served_models(const ServedModelFlags& flags,
                                                    const client::RunOptions& run) {
  const LmEvalFlags& typed = flags.lm_eval;
  if (std::ranges::count(typed.llm_names, std::string()) > 0) {
    return fail(Code::kInvalidArgument, "one of the names after --llm_name is empty");
  }
  MUSTER_TRY(ModelList list,
             list_models(typed.llm_names.empty() ? std::vector{run.model} : typed.llm_names, {}));
  for (const std::string& note : list.notes) {
    std::fprintf(stderr, "muster: %s\n", printable(note).c_str());
  }
  if (const size_t given = flags.response_templates.size();
      given > 1 && given != list.models.size()) {
    return fail(Code::kInvalidArgument, "give --response_template once, or once for each of the " +
                                            std::to_string(list.models.size()) +
                                            " models; 'auto' lets muster choose");
  }
  return std::move(list.models);
}

}  // namespace

Result<std::vector<ServedModel>> plan_served_models(const ServedModelFlags& flags) {
  if (flags.lm_eval.llm_names.empty() && flags.lm_eval.model_args.empty() &&
      flags.lm_eval.model == LmEvalFlags().model) {
    return fail(Code::kInvalidArgument,
                "no model was given; pass a Hub name or a directory with --llm_name. To start a "
                "pool's server, run 'muster server'");
  }
  LmEvalFlags model_flags = flags.lm_eval;
  model_flags.gen_kwargs.clear();
  client::RunOptions run;
  MUSTER_TRY_STATUS(apply_lm_eval_flags(model_flags, run));  // `muster ask` prints the notes.
  run.options.Clear();
  MUSTER_TRY_STATUS(check_generation_args(model_flags.model_args));
  MUSTER_TRY(const ModelArgs args, parse_model_args(model_flags.model_args));
  MUSTER_TRY(const Json defaults, request_defaults(flags));
  MUSTER_TRY(const std::vector<std::string> names, list_served_models(flags, run));
  const std::vector<std::string>& formats = flags.response_templates;
  std::vector<ServedModel> models;
  for (const std::string& name : names) {
    run.model = name;
    MUSTER_TRY(const std::vector<std::string> arguments, model_flags_for_ask(model_flags, name));
    Json settings = {{"name", name},
                     {"ask_arguments", arguments},
                     {"defaults", defaults},
                     {"think_end_token", args.think_end_token}};
    if (!formats.empty()) settings["response_template"] = formats[models.size() % formats.size()];
    if (args.template_args.is_object()) settings["template_arguments"] = Json(args.template_args);
    models.push_back({run, std::move(settings)});
  }
  return models;
}

}  // namespace muster::cli
