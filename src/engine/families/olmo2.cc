// OLMo 2: norms on the sublayers' outputs, and on the queries and keys of all heads at once.
#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kOlmo2Sizes{.vocabulary = 50304,
                                   .hidden = 4096,
                                   .inner = 11008,
                                   .layers = 32,
                                   .heads = 32,
                                   .positions = 2048};

void read_olmo2_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kOlmo2Sizes, /*epsilon=*/1e-5, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  read_rope(config, {.positions = kOlmo2Sizes.positions}, spec);
}

}  // namespace

LayerWeights read_olmo2_layer(WeightReader& reader, const DecoderSpec& spec,
                              const LayerSpec& /*layer*/) {
  LayerWeights weights{.mixer_out_norm = reader.norm("post_attention_layernorm"),
                       .mlp_out_norm = reader.norm("post_feedforward_layernorm"),
                       .attention = read_attention(reader, spec),
                       .mlp = read_gated_mlp(reader, spec)};
  weights.attention.query_norm = reader.norm("self_attn.q_norm", spec.heads * spec.head_dim);
  weights.attention.key_norm = reader.norm("self_attn.k_norm", spec.kv_heads * spec.head_dim);
  return weights;
}

constexpr Family kOlmo2{
    .model_type = "olmo2", .read_config = read_olmo2_config, .read_layer = read_olmo2_layer};

}  // namespace muster::engine
