#include "eval/generation_kwargs.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <vector>
#include "base/generation/foreign_settings.h"
#include "eval/generation_defaults.h"
#include "eval/generation_settings.h"

namespace muster::eval {
namespace {

constexpr size_t kMaxKwargsBytes = 2048, kMaxStopStrings = 16, kMaxStopStringBytes = 256;

tl::unexpected<Error> bad_setting(const std::string& key, const std::string& expected) {
  return fail(Code::kUnsupported, key + " must be " + expected);
}

Status check_setting_key(const std::string& key, const Json& value, bool samples) {
  const auto is_key = [&](const char* known) { return key == known; };
  if (std::ranges::any_of(kTokenLimitKeys, is_key) || key == "until" || key == "do_sample" ||
      key == "suppress_tokens" ||
      std::ranges::any_of(kGenerationSettings, is_key, &GenerationSetting::name)) {
    return {};
  }
  for (const ForeignSetting& foreign : kForeignSettings) {
    if (key == foreign.name && !foreign.has_effect(value, samples)) return {};
  }
  return fail(Code::kUnsupported, unsupported_setting(key));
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
  for (const char* key : kTokenLimitKeys) {
    if (get_or_null(kwargs, key).is_null()) continue;
    const double tokens = kwargs[key].is_number() ? kwargs[key].get<double>() : 0;
    if (tokens >= 1 && tokens <= kMaxGeneratedTokens && tokens == std::floor(tokens))
      return static_cast<uint32_t>(tokens);
    return bad_setting(key, "a whole number from 1 to " + std::to_string(kMaxGeneratedTokens));
  }
  return kDefaultGeneratedTokens;
}

Status read_sampling(const Json& kwargs, Generation& generation) {
  for (const GenerationSetting& setting : kGenerationSettings) {
    if (!kwargs.contains(setting.name)) continue;
    const Json& value = kwargs[setting.name];
    if (!setting.accepts(value, setting.typed))
      return bad_setting(setting.name, setting.typed.text);
    setting.set(value.get<double>(), generation);
  }
  const double temperature = generation.temperature.value_or(0);
  const Json& do_sample = get_or_null(kwargs, "do_sample");
  if (!do_sample.is_null() && !do_sample.is_boolean()) {
    return bad_setting("do_sample", "True or False");
  }
  const bool samples = do_sample.is_null() ? temperature > 0 : do_sample.get<bool>();
  if (samples && temperature == 0) return bad_setting("temperature", "above 0 with do_sample=True");
  generation.do_sample = samples;
  generation.temperature = samples ? temperature : 0;
  return {};
}

}  // namespace

std::string applied_settings() {
  std::string names = "until, max_gen_toks, suppress_tokens, do_sample";
  for (const GenerationSetting& setting : kGenerationSettings) {
    names.append(&setting == std::end(kGenerationSettings) - 1 ? " and " : ", ")
        .append(setting.name);
  }
  return names;
}

std::string unsupported_setting(const std::string& key) {
  return "'" + key.substr(0, 64) + "' is not supported; the pool applies " + applied_settings();
}

Result<Json> parse_gen_kwargs(std::string_view text) {
  if (text.empty()) return Json::object();
  auto kwargs = parse_json(text, kMaxKwargsBytes);
  if (kwargs && kwargs->is_object()) return kwargs;
  return bad_setting("the settings", "a JSON object of at most 2048 bytes");
}

std::vector<std::string> token_limit_keys(const Json& kwargs) {
  std::vector<std::string> keys;
  for (const char* key : kTokenLimitKeys) {
    if (!get_or_null(kwargs, key).is_null()) keys.emplace_back(key);
  }
  return keys;
}

Result<Generation> to_generation(const Json& kwargs) {
  if (!kwargs.is_object()) return bad_setting("the settings", "a JSON object");
  if (get_or_null(kwargs, kDefaultsKey).is_object())
    return to_generation(with_defaults_applied(kwargs));
  Generation generation;
  MUSTER_TRY(generation.until, stop_strings(get_or_null(kwargs, "until")));
  MUSTER_TRY(generation.max_tokens, token_budget(kwargs));
  MUSTER_TRY(generation.suppressed_tokens,
             to_suppressed_tokens(get_or_null(kwargs, "suppress_tokens")));
  MUSTER_TRY_STATUS(read_sampling(kwargs, generation));
  for (const auto& entry : kwargs.items()) {
    MUSTER_TRY_STATUS(check_setting_key(entry.key(), entry.value(), *generation.do_sample));
  }
  return generation;
}

Result<std::vector<uint32_t>> to_suppressed_tokens(const Json& value) {
  const auto is_token = [](const Json& id) {
    return id.is_number_integer() && id.get<double>() >= 0 && id.get<double>() < kTokenIdLimit;
  };
  if (value.is_object() || value.size() > kMaxSuppressedTokens ||
      !std::all_of(value.begin(), value.end(), is_token)) {
    return bad_setting("suppress_tokens", "a list of at most 1024 token ids");
  }
  std::vector<uint32_t> tokens;
  for (const Json& id : value) tokens.push_back(id.get<uint32_t>());
  return tokens;
}

bool asks_for_long_generation(const Json& kwargs) {
  return token_budget(kwargs).value_or(0) > kSegmentTokens;
}

}  // namespace muster::eval
