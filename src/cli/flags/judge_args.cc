#include "cli/flags/judge_args.h"

#include <algorithm>
#include <utility>

#include "cli/flags/key_values.h"
#include "cli/flags/model_args.h"
#include "cli/flags/task_flags.h"
#include "cli/output/run_note.h"
#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "eval/text.h"

namespace muster::cli {
namespace {

bool is_generation_key(const std::string& key) {
  const auto is_key = [&](const char* known) { return key == known; };
  return key == "until" || key == "do_sample" || key == "suppress_tokens" ||
         std::ranges::any_of(eval::kTokenLimitKeys, is_key) ||
         std::ranges::any_of(eval::kGenerationSettings, is_key, &eval::GenerationSetting::name);
}

// The parsers of the two flags name their own.
std::string about_judge_args(const std::string& message) {
  return eval::replace_all(eval::replace_all(message, "--model_args", "--judge_args"),
                           "--gen_kwargs", "--judge_args");
}

Result<client::JudgeOptions> read_judge_args(const std::vector<std::string>& words) {
  const auto pairs = parse_key_values(words);
  if (!pairs) return fail(pairs.error().in("--judge_args"));
  std::vector<std::string> of_model, of_generation;
  for (const KeyValue& pair : *pairs) {
    if (pair.key == "pretrained")
      return fail(Code::kUnsupported, "--judge_args: name the model as --scorer judge:MODEL");
    const Json quoted{{pair.key, pair.value}};
    (is_generation_key(pair.key) ? of_generation : of_model)
        .push_back(pair.is_quoted ? quoted.dump(-1, ' ', false, Json::error_handler_t::replace)
                                  : pair.key + "=" + pair.value);
  }
  MUSTER_TRY(ModelArgs model, parse_model_args(of_model));
  MUSTER_TRY_STATUS(check_generation_args(of_model));
  client::RunOptions run{.lm_eval = true};  // Such a run may generate text.
  MUSTER_TRY(const auto notes, apply_gen_kwargs(of_generation, run));
  for (const std::string& note : model.notes) print_run_note(about_judge_args(note));
  for (const std::string& note : notes) print_run_note(about_judge_args(note));
  client::JudgeOptions options{.revision = std::move(model.revision),
                               .model_options = std::move(model.options),
                               .think_end_token = std::move(model.think_end_token)};
  if (!model.template_args.empty()) options.template_args = Json(model.template_args);
  MUSTER_TRY(options.gen_kwargs, eval::parse_gen_kwargs(run.options.gen_kwargs()));
  return options;
}

}  // namespace

Result<client::JudgeOptions> parse_judge_args(const std::vector<std::string>& words) {
  if (words.empty()) return client::JudgeOptions();
  auto options = read_judge_args(words);
  if (options) return options;
  return fail(options.error().code, about_judge_args(options.error().message));
}

}  // namespace muster::cli
