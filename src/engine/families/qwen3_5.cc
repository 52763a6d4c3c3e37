// Qwen3.5: Gated DeltaNet in three of four layers, and gated attention in the others. Of the
// multimodal model, only the text part is read.
#include <cstdint>
#include <vector>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kQwen35Sizes{.vocabulary = 248320,
                                    .hidden = 4096,
                                    .inner = 12288,
                                    .layers = 32,
                                    .heads = 16,
                                    .kv_heads = 4,
                                    .head_dim = 256,
                                    .positions = 32768};

constexpr NameAlias kQwen35Aliases[] = {{"model.", "model.language_model."}};

DeltaNetSpec read_delta_net_sizes(Config& config) {
  constexpr int64_t kMaxConvolution = 64;
  const DeltaNetSpec sizes{
      .key_heads = config.whole("linear_num_key_heads", 16, size_limit::kHeads),
      .value_heads = config.whole("linear_num_value_heads", 32, size_limit::kHeads),
      .key_dim = config.whole("linear_key_head_dim", 128, size_limit::kHeadDim),
      .value_dim = config.whole("linear_value_head_dim", 128, size_limit::kHeadDim),
      .convolution = config.whole("linear_conv_kernel_dim", 4, kMaxConvolution)};
  if (sizes.value_heads % sizes.key_heads != 0) {
    config.refuse("linear_num_value_heads", sizes.value_heads);
  }
  return sizes;
}

void read_qwen3_5_text_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kQwen35Sizes, /*epsilon=*/1e-6, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  spec.delta_net = read_delta_net_sizes(config);
  const int64_t period = config.whole("full_attention_interval", 4, size_limit::kLayers);
  const std::vector<bool> is_linear = layers_of_type(
      config, spec, "linear_attention", [&](int64_t index) { return (index + 1) % period != 0; });
  for (size_t i = 0; i < is_linear.size(); ++i) {
    if (is_linear[i]) spec.layers[i].mixer = Mixer::kDeltaNet;
  }
  read_rope(config, {.share = 0.25, .positions = kQwen35Sizes.positions, .is_multimodal = true},
            spec);
}

// transformers builds the causal model from text_config alone, including the tie.
void read_qwen3_5_config(Config& config, DecoderSpec& spec) {
  Config text = text_config(config, "qwen3_5_text");
  read_qwen3_5_text_config(text, spec);
}

DeltaNetWeights read_delta_net(WeightReader& reader, const DecoderSpec& spec) {
  const DeltaNetSpec& sizes = spec.delta_net;
  const int64_t heads = sizes.value_heads, values = heads * sizes.value_dim;
  const int64_t channels = 2 * sizes.key_heads * sizes.key_dim + values;
  return {
      .qkv = reader.linear("linear_attn.in_proj_qkv", channels, spec.hidden),
      .gate = reader.linear("linear_attn.in_proj_z", values, spec.hidden),
      .strength = reader.linear("linear_attn.in_proj_b", heads, spec.hidden),
      .decay = reader.linear("linear_attn.in_proj_a", heads, spec.hidden),
      .convolution = reader.values("linear_attn.conv1d.weight", {channels, 1, sizes.convolution}),
      .decay_bias = reader.values("linear_attn.dt_bias", {heads}),
      .decay_log = reader.values("linear_attn.A_log", {heads}),
      // Unlike the family's other norms, this one stores the factor itself.
      .norm = {.weight = reader.values("linear_attn.norm.weight", {sizes.value_dim})},
      .out = reader.linear("linear_attn.out_proj", spec.hidden, values)};
}

// q_proj holds each head's query, followed by its gate.
AttentionWeights read_gated_attention(WeightReader& reader, const DecoderSpec& spec) {
  const int64_t queries = spec.heads * spec.head_dim, keys = spec.kv_heads * spec.head_dim;
  const Bias bias = bias_if(spec.attention_bias);
  const Linear fused = reader.linear("self_attn.q_proj", 2 * queries, spec.hidden, bias);
  AttentionWeights attention{.query = interleaved_part(fused, 0, 2, spec.head_dim),
                             .key = reader.linear("self_attn.k_proj", keys, spec.hidden, bias),
                             .value = reader.linear("self_attn.v_proj", keys, spec.hidden, bias),
                             .out = reader.linear("self_attn.o_proj", spec.hidden, queries, bias),
                             .gate = interleaved_part(fused, 1, 2, spec.head_dim)};
  read_head_norms(reader, spec, attention);
  return attention;
}

LayerWeights read_qwen3_5_layer(WeightReader& reader, const DecoderSpec& spec,
                                const LayerSpec& layer) {
  LayerWeights weights = read_input_norms(reader);
  if (layer.mixer == Mixer::kDeltaNet) {
    weights.delta_net = read_delta_net(reader, spec);
  } else {
    weights.attention = read_gated_attention(reader, spec);
  }
  weights.mlp = read_gated_mlp(reader, spec);
  return weights;
}

}  // namespace

constexpr Family kQwen35Text{.model_type = "qwen3_5_text",
                             .read_config = read_qwen3_5_text_config,
                             .read_layer = read_qwen3_5_layer,
                             .names = {.aliases = kQwen35Aliases},
                             .norm_offset = 1};
constexpr Family kQwen35{.model_type = "qwen3_5",
                         .read_config = read_qwen3_5_config,
                         .read_layer = read_qwen3_5_layer,
                         .names = {.aliases = kQwen35Aliases},
                         .norm_offset = 1};

}  // namespace muster::engine
