// Mixtral: Mistral with experts in every layer.
#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kMixtralSizes{.vocabulary = 32000,
                                     .hidden = 4096,
                                     .inner = 14336,
                                     .layers = 32,
                                     .heads = 32,
                                     .kv_heads = 8,
                                     .positions = 131072};

constexpr NameAlias kMixtralAliases[] = {{".mlp.", ".block_sparse_moe."}};

void read_mixtral_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kMixtralSizes, /*epsilon=*/1e-5, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  set_uniform_window(config, read_window(config, 0), spec);
  spec.experts = read_experts(config, config.key_of("num_experts", "num_local_experts"),
                              {.count = 8, .active = 2, .inner = spec.inner, .normalize = true});
  for (LayerSpec& layer : spec.layers) layer.has_experts = true;
  read_rope(config, {.theta = 1e6, .positions = kMixtralSizes.positions}, spec);
}

LayerWeights read_mixtral_layer(WeightReader& reader, const DecoderSpec& spec,
                                const LayerSpec& /*layer*/) {
  LayerWeights weights = read_input_norms(reader);
  weights.attention = read_attention(reader, spec);
  read_expert_weights(reader, spec, {.gate = "w1", .up = "w3", .down = "w2"}, weights);
  return weights;
}

}  // namespace

constexpr Family kMixtral{.model_type = "mixtral",
                          .read_config = read_mixtral_config,
                          .read_layer = read_mixtral_layer,
                          .names = {.aliases = kMixtralAliases}};

}  // namespace muster::engine
