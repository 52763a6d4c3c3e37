#include "host/model/gguf_settings.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <string>
#include <string_view>
#include <utility>

#include "eval/generation_settings.h"
#include "wire/pages/item_requests.h"

namespace muster::host {
namespace {

// Every so many layers, one sees the whole text. Most files of these families do not state it.
constexpr std::pair<std::string_view, uint64_t> kWindowPeriods[] = {
    {"cohere2", 4}, {"exaone4", 4}, {"gemma2", 2},      {"gemma3", 6},
    {"gpt-oss", 2}, {"olmo2", 4},   {"muse-glimmer", 4}};

constexpr std::pair<std::string_view, const char*> kGgufSamplingKeys[] = {
    {"temperature", "temp"},
    {"top_k", "top_k"},
    {"top_p", "top_p"},
    {"min_p", "min_p"},
    {"repetition_penalty", "penalty_repeat"}};

}  // namespace

GgufCacheSize gguf_cache_size(const GgufHeader& header) {
  constexpr uint64_t kMaxLayers = 1024, kMaxSize = 1 << 16;
  const std::string family = header.text("general.architecture");
  const auto size = [&](const std::string& key, uint64_t otherwise = 0) {
    return std::min(header.number(family + "." + key).value_or(otherwise), kMaxSize);
  };
  const auto of_layer = [&](const std::string& key, uint64_t layer, uint64_t otherwise) {
    const auto listed = header.per_layer.find(family + "." + key);
    if (listed == header.per_layer.end() || layer >= listed->second.size()) return otherwise;
    return std::min(listed->second[layer], kMaxSize);
  };
  const auto* known = std::ranges::find(kWindowPeriods, family, [](auto row) { return row.first; });
  const uint64_t period = size("attention.sliding_window_pattern",
                               known == std::end(kWindowPeriods) ? 1 : known->second);
  const uint64_t all_heads = size("attention.head_count");
  const uint64_t key =
      size("attention.key_length", size("embedding_length") / std::max<uint64_t>(1, all_heads));
  // Latent attention stores no values.
  const uint64_t value =
      size("attention.kv_lora_rank") > 0 ? 0 : size("attention.value_length", key);
  const uint64_t layers = std::min(size("block_count"), kMaxLayers);
  const uint64_t interval = std::max<uint64_t>(1, size("full_attention_interval"));
  GgufCacheSize cache{.window_tokens = static_cast<uint32_t>(size("attention.sliding_window"))};
  for (uint64_t layer = 0; layer + size("attention.shared_kv_layers") < layers; ++layer) {
    if ((layer + 1) % interval != 0) continue;  // It is recurrent.
    const uint64_t heads =
        of_layer("attention.head_count_kv", layer, size("attention.head_count_kv", all_heads));
    const bool is_in_period = period == 0 || (layer + 1) % period != 0;
    if (cache.window_tokens > 0 &&
        of_layer("attention.sliding_window_pattern", layer, is_in_period ? 1 : 0) != 0) {
      cache.window_values_per_token += heads * (size("attention.key_length_swa", key) +
                                                size("attention.value_length_swa", value));
    } else {
      cache.values_per_token += heads * (key + value);
    }
  }
  return cache;
}

pb::Generation gguf_recommended_sampling(const GgufHeader& header) {
  eval::Generation stated;
  for (const auto& [name, key] : kGgufSamplingKeys) {
    const auto* setting = std::ranges::find(
        eval::kGenerationSettings, name,
        [](const eval::GenerationSetting& one) { return std::string_view(one.name); });
    const auto bits = header.number(std::string("general.sampling.") + key);
    if (!bits || *bits > UINT32_MAX) continue;
    const auto word = static_cast<uint32_t>(*bits);
    // The converter has stored decimal fractions as float32.
    const double value = setting->is_whole()
                             ? std::bit_cast<int32_t>(word)
                             : std::round(double{std::bit_cast<float>(word)} * 1e5) / 1e5;
    if (setting->typed.contains(value)) setting->set(value, stated);
  }
  return wire::to_message(stated);
}

}  // namespace muster::host
