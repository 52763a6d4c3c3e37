#include "engine/program/generation_config.h"

#include <string>

#include "base/json.h"
#include "engine/program/requests.h"

namespace muster::engine {
namespace {

constexpr size_t kMaxGenerationConfigBytes = 16u << 20;

// Each of these has no effect if it is null or has the given value.
Status check_generation_settings(const Json& settings) {
  const Json none, empty = Json::array();
  const Json neutral = {{"min_length", 0},
                        {"min_new_tokens", 0},
                        {"no_repeat_ngram_size", 0},
                        {"encoder_no_repeat_ngram_size", 0},
                        {"encoder_repetition_penalty", 1},
                        {"guidance_scale", 1},
                        {"penalty_alpha", 0},
                        {"token_healing", false},
                        {"remove_invalid_values", false},
                        {"suppress_tokens", empty},
                        {"begin_suppress_tokens", empty},
                        {"bad_words_ids", none},
                        {"force_words_ids", none},
                        {"constraints", none},
                        {"sequence_bias", none},
                        {"forced_bos_token_id", none},
                        {"forced_eos_token_id", none},
                        {"exponential_decay_length_penalty", none},
                        {"stop_strings", none},
                        {"force_bos_token_to_be_generated", false},
                        {"dola_layers", none},
                        {"watermarking_config", none}};
  for (const auto& setting : neutral.items()) {
    const Json& value = get_or_null(settings, setting.key());
    if (value.is_null() || value == setting.value()) continue;
    return fail(Code::kUnsupported, setting.key() + " is not implemented");
  }
  return {};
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
