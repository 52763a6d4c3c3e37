#include "host/model/cache_size.h"

#include <algorithm>
#include <string>
#include <string_view>

namespace muster::host {
namespace {

// A head size or a number of KV heads of 0 follows from the other sizes.
struct DefaultSizes {
  std::string_view type;
  int64_t layers = 0, hidden = 0, heads = 0, kv_heads = 0, head_size = 0;
  int64_t layers_per_full_attention = 1;
};

// Those of transformers 5.23, for the families whose checkpoints leave out what equals them. That
// is usual in a `text_config`, and for `layer_types`.
constexpr DefaultSizes kDefaultSizes[] = {{"cohere2", 40, 8192, 64, 0, 0, 4},
                                          {"gemma", 28, 3072, 16, 16, 256},
                                          {"gemma2", 26, 2304, 8, 4, 256, 2},
                                          {"gemma3_text", 26, 2304, 8, 4, 256, 6},
                                          {"gemma3n_text", 35, 2048, 8, 2, 256, 5},
                                          {"gemma4_text", 30, 2304, 8, 4, 256, 6},
                                          {"gpt_oss", 36, 2880, 64, 8, 64, 2},
                                          {"llama", 32, 4096, 32},
                                          {"mistral", 32, 4096, 32, 8},
                                          {"qwen2", 32, 4096, 32, 32},
                                          {"qwen3", 32, 4096, 32, 32, 128},
                                          {"qwen3_5_moe_text", 40, 2048, 16, 2, 256, 4},
                                          {"qwen3_5_text", 32, 4096, 16, 4, 256, 4},
                                          {"qwen3_next", 48, 2048, 16, 2, 256, 4}};

DefaultSizes default_sizes_of(const Json& config, const Json& whole) {
  const std::string type = get_string(config, "model_type")
                               .value_or(get_string(whole, "model_type").value_or("") + "_text");
  const auto* found = std::ranges::find(kDefaultSizes, type, &DefaultSizes::type);
  return found == std::end(kDefaultSizes) ? DefaultSizes() : *found;
}

}  // namespace

uint64_t cache_values_of(const Json& whole) {
  constexpr int64_t kMaxSize = 1 << 16;
  const Json& nested = get_or_null(whole, "text_config");
  const Json& config = nested.is_object() ? nested : whole;
  const DefaultSizes defaults = default_sizes_of(config, whole);
  const auto size = [&](const char* key, int64_t otherwise = 0) {
    return std::clamp<int64_t>(get_int(config, key).value_or(otherwise), 0, kMaxSize);
  };
  const int64_t period = size("full_attention_interval",
                              size("sliding_window_pattern", defaults.layers_per_full_attention));
  const Json& types = get_or_null(config, "layer_types");
  const int64_t layers =
      types.is_array() ? std::count(types.begin(), types.end(), "full_attention")
                       : size("num_hidden_layers", defaults.layers) / std::max<int64_t>(1, period);
  const int64_t heads = size("num_attention_heads", defaults.heads);
  const int64_t share = size("hidden_size", defaults.hidden) / std::max<int64_t>(1, heads);
  const int64_t head_size = size("head_dim", defaults.head_size > 0 ? defaults.head_size : share);
  const int64_t kv_heads =
      size("num_key_value_heads", defaults.kv_heads > 0 ? defaults.kv_heads : heads);
  // Latent attention stores one compressed vector in place of the keys and values.
  const int64_t width = size("kv_lora_rank") > 0 ? size("kv_lora_rank") + size("qk_rope_head_dim")
                                                 : 2 * kv_heads * head_size;
  return static_cast<uint64_t>(layers * width);
}

}  // namespace muster::host
