#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <variant>

#include "base/json.h"
#include "eval/item.h"

namespace muster::eval {

// A text is generated and voted on in segments. A grant must hold the tokens of all earlier ones.
inline constexpr uint32_t kSegmentTokens = 4096, kMaxGeneratedTokens = 131'072;
inline constexpr uint32_t kTokenIdLimit = 1u << 21;  // Ids below it take three bytes in a message.
inline constexpr size_t kMaxSuppressedTokens = 1024;

// A closed interval, and how an error describes it.
struct SettingRange {
  double low, high;
  const char* text;

  [[nodiscard]] bool contains(double value) const { return value >= low && value <= high; }
};

// A numeric setting of text generation. --gen_kwargs, `muster ask`, generation_config.json, the
// digests, pb::Generation and the engine protocol all derive from this table, under the same name.
struct GenerationSetting {
  using Real = std::optional<double> Generation::*;
  using Whole = std::optional<uint32_t> Generation::*;

  const char* name;
  std::variant<Real, Whole> member;
  bool is_for_sampling;  // Greedy generation ignores it.
  double neutral;      // Its value where it is ignored, so that equal requests have equal digests.
  double fallback;     // transformers' default, if neither the request nor the model has a value.
  SettingRange valid;  // What the engines can apply.
  SettingRange typed;  // What --gen_kwargs accepts. It is narrower, to catch typing errors.
  // Digests, ids and grants have it only if it is not neutral.
  bool is_extension = false;
  bool has_model_default = true;  // transformers reads it from generation_config.json.

  [[nodiscard]] bool is_whole() const { return std::holds_alternative<Whole>(member); }
  [[nodiscard]] bool accepts(const Json& value, const SettingRange& range) const;
  [[nodiscard]] std::optional<double> get(const Generation& generation) const;
  [[nodiscard]] bool has_effect(const Generation& generation) const;
  // `value` is valid. A whole number of -1, which is vLLM's "no limit", becomes 0.
  void set(double value, Generation& generation) const;
  // Adds the setting to a JSON object, unless it is absent.
  void write(const Generation& generation, Json& object) const;
};

inline constexpr double kLeastPositive = std::numeric_limits<double>::denorm_min();
inline constexpr double kLargestFinite = std::numeric_limits<double>::max();

// request_digest() depends on the order.
inline constexpr GenerationSetting kGenerationSettings[] = {
    {.name = "temperature",
     .member = &Generation::temperature,
     .is_for_sampling = true,
     .neutral = 0,
     .fallback = 1,
     .valid = {0, kLargestFinite, "at least 0"},
     .typed = {0, 100, "a number from 0 to 100"}},
    {.name = "top_k",
     .member = &Generation::top_k,
     .is_for_sampling = true,
     .neutral = 0,
     .fallback = 50,
     .valid = {-1, UINT32_MAX, "a whole number"},
     .typed = {-1, 1e9, "a whole number; 0 means no limit"}},
    {.name = "top_p",
     .member = &Generation::top_p,
     .is_for_sampling = true,
     .neutral = 1,
     .fallback = 1,
     .valid = {0, 1, "from 0 to 1"},
     .typed = {1e-9, 1, "above 0 and at most 1"}},
    {.name = "repetition_penalty",
     .member = &Generation::repetition_penalty,
     .is_for_sampling = false,
     .neutral = 1,
     .fallback = 1,
     .valid = {kLeastPositive, kLargestFinite, "above 0"},
     .typed = {0.01, 100, "from 0.01 to 100"}},
    {.name = "min_p",
     .member = &Generation::min_p,
     .is_for_sampling = true,
     .neutral = 0,
     .fallback = 0,
     .valid = {0, 1, "from 0 to 1"},
     .typed = {0, 1, "from 0 to 1"},
     .is_extension = true},
    {.name = "presence_penalty",
     .member = &Generation::presence_penalty,
     .is_for_sampling = false,
     .neutral = 0,
     .fallback = 0,
     .valid = {-2, 2, "from -2 to 2"},
     .typed = {-2, 2, "from -2 to 2"},
     .is_extension = true,
     .has_model_default = false},
    {.name = "frequency_penalty",
     .member = &Generation::frequency_penalty,
     .is_for_sampling = false,
     .neutral = 0,
     .fallback = 0,
     .valid = {-2, 2, "from -2 to 2"},
     .typed = {-2, 2, "from -2 to 2"},
     .is_extension = true,
     .has_model_default = false},
};

// Removes the extensions that have no effect. A model's defaults would fill them in again.
Generation without_idle_extensions(Generation generation);

// Whether a request with these settings of its own needs FEATURE_LONG_GENERATION.
bool needs_long_generation(const Generation& generation);

}  // namespace muster::eval
