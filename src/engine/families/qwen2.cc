// Qwen1.5 to Qwen2.5: Llama with biases for queries, keys and values, and optional windows.
#include <cstdint>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kQwen2Sizes{.vocabulary = 151936,
                                   .hidden = 4096,
                                   .inner = 22016,
                                   .layers = 32,
                                   .heads = 32,
                                   .kv_heads = 32,
                                   .positions = 32768};

void read_qwen2_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kQwen2Sizes, /*epsilon=*/1e-6, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  read_qwen_windows(config, spec);
  read_rope(config, {.positions = kQwen2Sizes.positions}, spec);
}

LayerWeights read_qwen2_layer(WeightReader& reader, const DecoderSpec& spec,
                              const LayerSpec& /*layer*/) {
  LayerWeights weights = read_input_norms(reader);
  weights.attention = read_attention(reader, spec, /*qkv=*/Bias::kYes, /*out=*/Bias::kNo);
  weights.mlp = read_gated_mlp(reader, spec);
  return weights;
}

}  // namespace

void read_qwen_windows(Config& config, DecoderSpec& spec) {
  const int64_t window = read_optional_window(config, 4096);
  const int64_t first = config.whole("max_window_layers", 28, size_limit::kLayers, 0);
  const auto slides = [&](int64_t index) { return window != 0 && index >= first; };
  read_sliding_layers(config, window, slides, spec);
}

constexpr Family kQwen2{
    .model_type = "qwen2", .read_config = read_qwen2_config, .read_layer = read_qwen2_layer};

}  // namespace muster::engine
