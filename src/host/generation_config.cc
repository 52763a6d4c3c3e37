#include "host/generation_config.h"

#include <limits>
#include <optional>

#include "base/model_file.h"
#include "wire/generation_limits.h"

namespace muster::host {
namespace {

// A setting that changes what transformers generates, and that the pool does not apply.
struct ForeignSetting {
  const char* name;
  std::optional<double> neutral = std::nullopt;  // A value with which it has no effect.
};

// lm-eval overrides max_length and pad_token_id.
constexpr ForeignSetting kForeignSettings[] = {
    {"min_length", 0},
    {"min_new_tokens", 0},
    {"max_time"},
    {"stop_strings"},
    {"num_beams", 1},
    {"num_return_sequences", 1},
    {"penalty_alpha", 0},
    {"dola_layers"},
    {"constraints"},
    {"force_words_ids"},
    {"min_p", 0},
    {"top_h"},
    {"typical_p", 1},
    {"epsilon_cutoff", 0},
    {"eta_cutoff", 0},
    {"encoder_repetition_penalty", 1},
    {"no_repeat_ngram_size", 0},
    {"encoder_no_repeat_ngram_size", 0},
    {"bad_words_ids"},
    {"forced_bos_token_id"},
    {"force_bos_token_to_be_generated"},
    {"forced_eos_token_id"},
    {"exponential_decay_length_penalty"},
    {"suppress_tokens"},
    {"begin_suppress_tokens"},
    {"sequence_bias"},
    {"token_healing"},
    {"guidance_scale", 1},
    {"watermarking_config"},
};

bool has_effect(const ForeignSetting& setting, const Json& value) {
  if (value.is_number()) return value.get<double>() != setting.neutral;
  return value.is_boolean() ? value.get<bool>() : !value.empty();
}

// Reads the settings of one file. The first one that cannot be applied becomes the obstacle.
class GenerationReader {
 public:
  GenerationReader(const char* file, const Json& config, const Json& fallback)
      : file_(file), config_(config), fallback_(fallback) {}

  GenerationDefaults read() && {
    constexpr double kLargest = std::numeric_limits<double>::max();
    constexpr double kSmallest = std::numeric_limits<double>::min();
    for (const ForeignSetting& foreign : kForeignSettings) {
      if (has_effect(foreign, setting(foreign.name))) object("sets", foreign.name);
    }
    pb::Generation& generation = defaults_.generation;
    if (const auto value = number("temperature", 0, kLargest)) generation.set_temperature(*value);
    if (const auto value = number("top_p", 0, 1)) generation.set_top_p(*value);
    if (const auto value = number("repetition_penalty", kSmallest, kLargest)) {
      generation.set_repetition_penalty(*value);
    }
    if (const auto value = number("top_k", 0, std::numeric_limits<uint32_t>::max())) {
      generation.set_top_k(static_cast<uint32_t>(*value));
      if (generation.top_k() != *value) object_to_value("top_k");
    }
    if (const auto value = number("max_new_tokens", 1, wire::kMaxGeneratedTokens)) {
      generation.set_max_tokens(static_cast<uint32_t>(*value));
    }
    read_do_sample();
    read_end_tokens();
    return std::move(defaults_);
  }

 private:
  [[nodiscard]] const Json& setting(const char* name) const {
    const Json& value = get_or_null(config_, name);
    return value.is_null() ? get_or_null(fallback_, name) : value;
  }

  void object(const char* problem, const char* name) {
    if (!defaults_.obstacle.empty()) return;
    defaults_.obstacle = std::string("its ") + file_ + " " + problem + " " + name;
  }
  void object_to_value(const char* name) { object("has an invalid", name); }

  std::optional<double> number(const char* name, double low, double high) {
    const Json& value = setting(name);
    if (value.is_number() && value.get<double>() >= low && value.get<double>() <= high) {
      return value.get<double>();
    }
    if (!value.is_null()) object_to_value(name);
    return std::nullopt;
  }

  void read_do_sample() {
    const Json& value = setting("do_sample");
    if (value.is_boolean()) return defaults_.generation.set_do_sample(value.get<bool>());
    if (!value.is_null()) object_to_value("do_sample");
  }

  void read_end_tokens() {
    const Json& value = setting("eos_token_id");
    if (value.is_object() || value.size() > wire::kMaxEndTokens) {
      return object_to_value("eos_token_id");
    }
    for (const Json& id : value) {  // A single number iterates as itself.
      if (!id.is_number_integer() || id.get<double>() >= wire::kTokenIdLimit) {
        return object_to_value("eos_token_id");
      }
      // Some models write -1 for "none".
      if (id.get<double>() >= 0) defaults_.generation.add_end_tokens(id.get<uint32_t>());
    }
  }

  const char* file_;
  const Json& config_;
  const Json& fallback_;
  GenerationDefaults defaults_;
};

}  // namespace

GenerationDefaults read_generation_config(const Json& config) {
  return GenerationReader(kGenerationConfig, config, config).read();
}

GenerationDefaults generation_of_model_config(const Json& config) {
  for (const char* part : {"decoder", "generator", "text_config"}) {
    const Json& inner = get_or_null(config, part);
    if (!inner.empty()) return GenerationReader(model_file::kConfig, config, inner).read();
  }
  return GenerationReader(model_file::kConfig, config, config).read();
}

}  // namespace muster::host
