// Qwen3: Llama with a norm on each query and key head, and optional windows.
#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kQwen3Sizes{.vocabulary = 151936,
                                   .hidden = 4096,
                                   .inner = 22016,
                                   .layers = 32,
                                   .heads = 32,
                                   .kv_heads = 32,
                                   .head_dim = 128,
                                   .positions = 32768};

void read_qwen3_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kQwen3Sizes, /*epsilon=*/1e-6, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  read_qwen_windows(config, spec);
  read_rope(config, {.positions = kQwen3Sizes.positions}, spec);
}

LayerWeights read_qwen3_layer(WeightReader& reader, const DecoderSpec& spec,
                              const LayerSpec& layer) {
  LayerWeights weights = read_llama_layer(reader, spec, layer);
  read_head_norms(reader, spec, weights.attention);
  return weights;
}

}  // namespace

constexpr Family kQwen3{
    .model_type = "qwen3", .read_config = read_qwen3_config, .read_layer = read_qwen3_layer};

}  // namespace muster::engine
