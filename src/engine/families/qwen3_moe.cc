// Qwen3 with experts in some or all layers.
#include <cstdint>
#include <iterator>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kQwen3MoeSizes{.vocabulary = 151936,
                                      .hidden = 2048,
                                      .inner = 6144,
                                      .layers = 24,
                                      .heads = 32,
                                      .kv_heads = 4,
                                      .positions = 32768};

void read_expert_layers(Config& config, DecoderSpec& spec) {
  const int64_t step = config.whole("decoder_sparse_step", 1, size_limit::kLayers);
  for (int64_t i = step - 1; i < std::ssize(spec.layers); i += step) {
    spec.layers[i].has_experts = true;
  }
  constexpr char kDense[] = "mlp_only_layers";
  if (!config.value(kDense).is_array()) return config.expect_null(kDense);
  for (const Json& index : config.value(kDense)) {
    if (!json_type::is_whole_number(index)) return config.refuse(kDense);
    const auto layer = index.get<uint64_t>();
    if (layer < spec.layers.size()) spec.layers[layer].has_experts = false;
  }
}

void read_qwen3_moe_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kQwen3MoeSizes, /*epsilon=*/1e-6, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  set_uniform_window(config, read_optional_window(config, 4096), spec);
  spec.experts =
      read_experts(config, config.key_of("num_local_experts", "num_experts"),
                   {.count = 128,
                    .active = 8,
                    .inner = config.whole("moe_intermediate_size", 768, size_limit::kInner),
                    .normalize = config.flag("norm_topk_prob", false)});
  read_expert_layers(config, spec);
  read_rope(config, {.positions = kQwen3MoeSizes.positions}, spec);
}

LayerWeights read_qwen3_moe_layer(WeightReader& reader, const DecoderSpec& spec,
                                  const LayerSpec& layer) {
  LayerWeights weights = read_input_norms(reader);
  weights.attention = read_attention(reader, spec);
  read_head_norms(reader, spec, weights.attention);
  if (layer.has_experts) {
    read_expert_weights(reader, spec, {.gate = "gate_proj", .up = "up_proj", .down = "down_proj"},
                        weights);
  } else {
    weights.mlp = read_gated_mlp(reader, spec);
  }
  return weights;
}

}  // namespace

constexpr Family kQwen3Moe{.model_type = "qwen3_moe",
                           .read_config = read_qwen3_moe_config,
                           .read_layer = read_qwen3_moe_layer};

}  // namespace muster::engine
