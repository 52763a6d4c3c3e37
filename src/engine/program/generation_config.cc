#include "engine/program/generation_config.h"

#include <string>

#include "base/generation/foreign_settings.h"
#include "base/json.h"
#include "engine/program/requests.h"

namespace muster::engine {
namespace {

constexpr size_t kMaxGenerationConfigBytes = 16u << 20;

Status check_generation_settings(const Json& settings) {
  for (const ForeignSetting& foreign : kForeignSettings) {
    // No engine applies these two, so falling back to another one would change nothing.
    const std::string name(foreign.name);
    if (name == "max_time" || name == "num_return_sequences") continue;
    if (foreign.has_effect(get_or_null(settings, foreign.name), /*samples=*/false))
      return fail(Code::kUnsupported, name + " is not implemented");
  }
  // This engine takes suppressed tokens only from a request, which is where a pool puts them.
  if (get_or_null(settings, "suppress_tokens").empty()) return {};
  return fail(Code::kUnsupported, "suppress_tokens is not implemented");
}

Result<GenerationConfig> parse_generation_config(std::string_view text) {
  MUSTER_TRY(const Json settings, parse_json(text, kMaxGenerationConfigBytes));
  if (!settings.is_object()) return fail(Code::kDataLoss, "must be a JSON object");
  MUSTER_TRY_STATUS(check_generation_settings(settings));
  GenerationConfig config;
  const Json* ends = &get_or_null(settings, "eos_token_id");
  if (ends->is_null()) ends = &get_or_null(get_or_null(settings, "text_config"), "eos_token_id");
  if (!ends->is_null()) {
    MUSTER_TRY(config.end_tokens,
               parse_token_ids(ends->is_array() ? *ends : Json::array({*ends}), "eos_token_id"));
  }
  if (get_or_null(settings, "repetition_penalty").is_null()) return config;
  MUSTER_TRY(config.repetition_penalty, get_number(settings, "repetition_penalty"));
  if (config.repetition_penalty > 0) return config;
  return fail(Code::kDataLoss, "repetition_penalty must be above 0");
}

}  // namespace

Result<GenerationConfig> read_generation_config(const Path& model) {
  Path file = model / "generation_config.json";
  if (std::error_code error; !std::filesystem::exists(file, error)) file = model / "config.json";
  MUSTER_TRY(const std::string text, read_file(file, kMaxGenerationConfigBytes));
  return parse_generation_config(text).map_error(
      [&](const Error& error) { return error.in(file.string()); });
}

}  // namespace muster::engine
