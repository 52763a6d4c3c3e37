#include "cli/jobs/variants.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/printable.h"
#include "cli/flags/fewshot_flag.h"
#include "results/ranking/ranking.h"

namespace muster::cli {
namespace {

constexpr size_t kMaxVariants = 256;

std::string varied_keys() {
  return CLI::detail::join(std::vector<std::string>(std::begin(results::kVariedSettings),
                                                    std::end(results::kVariedSettings)),
                           ", ");
}

// The values of each key, in the order given.
Result<Json> values_by_varied_key(const std::vector<std::string>& words) {
  const auto refuse = [](const std::string& why) {
    return fail(Code::kInvalidArgument, "--vary " + why);
  };
  Json values = Json::object();
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    std::string key = word.substr(0, equals);
    std::ranges::replace(key, '-', '_');
    const auto is_key = [&](const char* known) { return key == known; };
    if (equals == std::string::npos || std::ranges::none_of(results::kVariedSettings, is_key)) {
      return refuse("takes KEY=VALUE, not '" + printable(word, 100) + "'; KEY is one of " +
                    varied_keys());
    }
    const Json value = word.substr(equals + 1);
    Json& known = values[key];
    if (std::find(known.begin(), known.end(), value) != known.end())
      return refuse("has " + printable(word, 100) + " twice; remove one");
    known.push_back(value);
  }
  for (const auto& entry : values.items()) {
    if (entry.value().size() > 1) continue;
    return refuse("has only 1 value for " + entry.key() + "; repeat --vary " + entry.key() +
                  "=VALUE for each value, or pass --" + entry.key());
  }
  return values;
}

// The value is read by the flag of that name. An empty one leaves the default.
Status apply_varied_value(const std::string& key, const std::string& value, RunFlags& flags) {
  const std::string flag = "--" + key;
  // Its pairs are added to those that all variants share.
  if (key == "gen_kwargs") {
    if (!value.empty()) flags.lm_eval.gen_kwargs.push_back(value);
    return {};
  }
  if (std::ranges::count(flags.lm_eval.given, flag) > 0)
    return fail(Code::kInvalidArgument, "give either " + flag + " or --vary " + key + "=VALUE");
  if (value.empty()) return {};
  CLI::App parser;
  add_prompt_flags(parser, flags.lm_eval.chat);
  add_benchmark_flags(parser, flags.benchmark);
  add_fewshot_flag(parser, "--num_fewshot", flags.run);
  try {
    parser.parse(std::vector{flag + "=" + value});
  } catch (const CLI::ParseError& error) {
    return fail(Code::kInvalidArgument,
                "--vary " + key + "=" + printable(value, 100) + ": " + error.what());
  }
  return {};
}

}  // namespace

void add_vary_flag(CLI::App& command, std::vector<std::string>& words) {
  command
      .add_option("--vary", words,
                  "Run each model once for each value of a setting, and rank the variants. Repeat "
                  "the flag for each value. KEY is one of " +
                      varied_keys())
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false)
      ->group("Model and tasks");
}

Result<std::vector<Json>> list_variants(const std::vector<std::string>& words) {
  MUSTER_TRY(const Json values, values_by_varied_key(words));
  std::vector<Json> variants(1, Json::object());
  for (const auto& entry : values.items()) {
    if (variants.size() * entry.value().size() > kMaxVariants) {
      return fail(Code::kInvalidArgument, "--vary gives more than " + std::to_string(kMaxVariants) +
                                              " combinations; vary fewer values at a time");
    }
    for (const Json& earlier : std::exchange(variants, {})) {
      for (const Json& value : entry.value()) variants.emplace_back(earlier)[entry.key()] = value;
    }
  }
  return variants;
}

Result<std::vector<RunPlan>> plan_variants(const RunFlags& flags) {
  if (flags.vary.empty()) return plan_run(flags);
  MUSTER_TRY(const std::vector<Json> variants, list_variants(flags.vary));
  std::vector<RunPlan> all;
  for (const Json& variant : variants) {
    RunFlags own = flags;
    // Only lm-eval adds a system prompt. The variant without one must have the same documents.
    own.needs_lm_eval = variant.contains("system_instruction");
    for (const auto& entry : variant.items())
      MUSTER_TRY_STATUS(apply_varied_value(entry.key(), entry.value().get<std::string>(), own));
    auto plans = plan_run(std::move(own));
    if (!plans)
      return fail(all.empty() ? plans.error()
                              : plans.error().in(results::describe_variant(variant)));
    for (RunPlan& plan : *plans) all.emplace_back(std::move(plan)).variant = variant;
  }
  return all;
}

}  // namespace muster::cli
