#include "eval/generation_kwargs.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <vector>
#include "eval/foreign_settings.h"

namespace muster::eval {
namespace {

constexpr size_t kMaxKwargsBytes = 2048, kMaxStopStrings = 16, kMaxStopStringBytes = 256;
constexpr double kMaxNewTokens = 4096;

// In lm-eval's order of priority.
constexpr const char* kLengthKeys[] = {"max_gen_toks", "max_new_tokens", "max_tokens",
                                       "max_completion_tokens"};
constexpr const char* kSettingKeys[] = {"until", "do_sample", "temperature",
                                        "top_k", "top_p",     "repetition_penalty"};

tl::unexpected<Error> bad_setting(const std::string& key, const std::string& expected) {
  return fail(Code::kUnsupported, key + " must be " + expected);
}

Status check_setting_key(const std::string& key, const Json& value, bool samples) {
  const auto is_key = [&](const char* known) { return key == known; };
  if (std::ranges::any_of(kLengthKeys, is_key) || std::ranges::any_of(kSettingKeys, is_key)) {
    return {};
  }
  for (const ForeignSetting& foreign : kForeignSettings) {
    if (key != foreign.name) continue;
    if (!foreign.has_effect(value) || (foreign.is_for_sampling && !samples)) return {};
  }
  return fail(Code::kUnsupported,
              "'" + key.substr(0, 64) +
                  "' is not supported; the pool applies until, max_gen_toks, do_sample, "
                  "temperature, top_k, top_p and repetition_penalty");
}

struct SettingRange {
  double low, high;
  bool is_whole;
  const char* text;
};

Result<std::optional<double>> numeric_setting(const Json& kwargs, const char* key,
                                              const SettingRange& range) {
  if (!kwargs.contains(key)) return std::nullopt;
  const Json& value = kwargs[key];
  if (!value.is_number()) return bad_setting(key, range.text);
  const auto number = value.get<double>();
  const bool fits = number >= range.low && number <= range.high;
  if (!fits || (range.is_whole && number != std::floor(number))) {
    return bad_setting(key, range.text);
  }
  return number;
}

Result<std::vector<std::string>> stop_strings(const Json& until) {
  const char* expected = "a string of 1 to 256 bytes, or a list of at most 16 such strings";
  std::vector<std::string> stops;
  if (until.is_object() || until.size() > kMaxStopStrings) return bad_setting("until", expected);
  for (const Json& stop : until) {  // Iterating over a string yields the string itself.
    if (!stop.is_string()) return bad_setting("until", expected);
    stops.push_back(stop.get<std::string>());
    if (stops.back().empty() || stops.back().size() > kMaxStopStringBytes) {
      return bad_setting("until", expected);
    }
  }
  return stops;
}

Result<uint32_t> token_budget(const Json& kwargs) {
  for (const char* key : kLengthKeys) {
    if (get_or_null(kwargs, key).is_null()) continue;
    MUSTER_TRY(
        const auto tokens,
        numeric_setting(kwargs, key, {1, kMaxNewTokens, true, "a whole number from 1 to 4096"}));
    return static_cast<uint32_t>(tokens.value_or(kDefaultGeneratedTokens));
  }
  return kDefaultGeneratedTokens;
}

Status read_sampling(const Json& kwargs, Generation& generation) {
  MUSTER_TRY(const auto given,
             numeric_setting(kwargs, "temperature", {0, 100, false, "a number from 0 to 100"}));
  const double temperature = given.value_or(0);
  const Json& do_sample = get_or_null(kwargs, "do_sample");
  if (!do_sample.is_null() && !do_sample.is_boolean()) {
    return bad_setting("do_sample", "True or False");
  }
  const bool samples = do_sample.is_null() ? temperature > 0 : do_sample.get<bool>();
  if (samples && temperature == 0) return bad_setting("temperature", "above 0 with do_sample=True");
  generation.do_sample = samples;
  generation.temperature = samples ? temperature : 0;
  MUSTER_TRY(const auto top_k,
             numeric_setting(kwargs, "top_k", {-1, 1e9, true, "a whole number; 0 means no limit"}));
  if (top_k) generation.top_k = static_cast<uint32_t>(std::max(*top_k, 0.0));
  MUSTER_TRY(generation.top_p,
             numeric_setting(kwargs, "top_p", {1e-9, 1, false, "above 0 and at most 1"}));
  return {};
}

}  // namespace

Result<Json> parse_gen_kwargs(std::string_view text) {
  if (text.empty()) return Json::object();
  auto kwargs = parse_json(text, kMaxKwargsBytes);
  if (kwargs && kwargs->is_object()) return kwargs;
  return bad_setting("the settings", "a JSON object of at most 2048 bytes");
}

std::vector<std::string> token_limit_keys(const Json& kwargs) {
  std::vector<std::string> keys;
  for (const char* key : kLengthKeys) {
    if (!get_or_null(kwargs, key).is_null()) keys.emplace_back(key);
  }
  return keys;
}

Result<Generation> to_generation(const Json& kwargs) {
  if (!kwargs.is_object()) return bad_setting("the settings", "a JSON object");
  Generation generation;
  MUSTER_TRY(generation.until, stop_strings(get_or_null(kwargs, "until")));
  MUSTER_TRY(generation.max_tokens, token_budget(kwargs));
  MUSTER_TRY_STATUS(read_sampling(kwargs, generation));
  for (const auto& entry : kwargs.items()) {
    MUSTER_TRY_STATUS(check_setting_key(entry.key(), entry.value(), *generation.do_sample));
  }
  MUSTER_TRY(generation.repetition_penalty,
             numeric_setting(kwargs, "repetition_penalty", {0.01, 100, false, "from 0.01 to 100"}));
  return generation;
}

}  // namespace muster::eval
