#pragma once

#include <optional>

#include "base/json.h"

namespace muster {

// A generation setting of transformers that neither the pool nor the native engine applies.
// Requests, a model's generation_config.json and the Python code are all checked against this
// table. eval/generation_settings.h has the settings that are applied.
struct ForeignSetting {
  const char* name;
  std::optional<double> neutral = std::nullopt;  // A value with which it has no effect.
  bool is_for_sampling = false;                  // It has no effect on greedy decoding.
  std::optional<double> also_neutral = std::nullopt;

  [[nodiscard]] bool has_effect(const Json& value, bool samples) const {
    if (is_for_sampling && !samples) return false;
    if (!value.is_number()) return value.is_boolean() ? value.get<bool>() : !value.empty();
    return value.get<double>() != neutral && value.get<double>() != also_neutral;
  }
};

// lm-eval overrides max_length and pad_token_id.
inline constexpr ForeignSetting kForeignSettings[] = {
    {"min_length", 0, false, 1},  // It counts the prompt, which has at least one token.
    {"min_new_tokens", 0},
    {"max_time"},
    {"stop_strings"},
    {"num_beams", 1},
    {"num_return_sequences", 1},
    {"penalty_alpha", 0},
    {"dola_layers"},
    {"constraints"},
    {"force_words_ids"},
    {"top_h", std::nullopt, true},
    {"typical_p", 1, true},
    {"epsilon_cutoff", 0, true},
    {"eta_cutoff", 0, true},
    {"encoder_repetition_penalty", 1},
    {"no_repeat_ngram_size", 0},
    {"encoder_no_repeat_ngram_size", 0},
    {"bad_words_ids"},
    {"forced_bos_token_id"},
    {"force_bos_token_to_be_generated"},
    {"forced_eos_token_id"},
    {"exponential_decay_length_penalty"},
    {"begin_suppress_tokens"},
    {"sequence_bias"},
    {"token_healing", 0},
    {"guidance_scale", 1},
    {"watermarking_config"},
};

}  // namespace muster
