// GPT-NeoX and Pythia: layer norms, a partial RoPE, and attention in parallel with the MLP.
#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kGptNeoxSizes{.vocabulary = 50432,
                                     .hidden = 6144,
                                     .inner = 24576,
                                     .layers = 44,
                                     .heads = 64,
                                     .positions = 2048,
                                     .heads_divide_hidden = true};

constexpr JsonField kUnusedByGptNeox[] = {{"attention_dropout", json_type::kNumber, false},
                                          {"hidden_dropout", json_type::kNumber, false},
                                          {"classifier_dropout", json_type::kNumber, false},
                                          {"is_decoder", json_type::kFlag, false}};

constexpr NameAlias kGptNeoxAliases[] = {{"lm_head.", "embed_out."}};  // Before transformers 5.

void read_gpt_neox_config(Config& config, DecoderSpec& spec) {
  config.expect_types(kUnusedByGptNeox);
  read_sizes(config, kGptNeoxSizes, spec);
  set_head_dim(config, spec.hidden / spec.heads, spec);
  // The class has no head_dim, but its RoPE would use one.
  if (!config.is_null("head_dim") &&
      config.whole("head_dim", spec.head_dim, size_limit::kHeadDim) != spec.head_dim) {
    config.refuse("head_dim");
  }
  config.expect("hidden_act", "gelu");
  spec.activation = Activation::kGelu;
  spec.norm = Norm::kLayer;
  spec.float64_attention = true;  // Pythia's attention scores reach 80,000.
  spec.attention_bias = config.flag("attention_bias", true);
  spec.parallel_residual = config.flag("use_parallel_residual", true);
  spec.tied_head = config.flag("tie_word_embeddings", false);
  spec.norm_epsilon = config.real("layer_norm_eps", 1e-5, 0, 1);
  read_rope(config,
            {.theta_key = "rotary_emb_base",
             .share_key = "rotary_pct",
             .share = 0.25,
             .positions = kGptNeoxSizes.positions},
            spec);
}

LayerWeights read_gpt_neox_layer(WeightReader& reader, const DecoderSpec& spec,
                                 const LayerSpec& /*layer*/) {
  LayerWeights weights = read_input_norms(reader);
  const Bias bias = bias_if(spec.attention_bias);
  const Linear fused =
      reader.linear("attention.query_key_value", 3 * spec.hidden, spec.hidden, bias);
  weights.attention = {.query = interleaved_part(fused, 0, 3, spec.head_dim),
                       .key = interleaved_part(fused, 1, 3, spec.head_dim),
                       .value = interleaved_part(fused, 2, 3, spec.head_dim),
                       .out = reader.linear("attention.dense", spec.hidden, spec.hidden, bias)};
  weights.mlp.up = reader.linear("mlp.dense_h_to_4h", spec.inner, spec.hidden, Bias::kYes);
  weights.mlp.down = reader.linear("mlp.dense_4h_to_h", spec.hidden, spec.inner, Bias::kYes);
  return weights;
}

}  // namespace

constexpr Family kGptNeox{.model_type = "gpt_neox",
                          .read_config = read_gpt_neox_config,
                          .read_layer = read_gpt_neox_layer,
                          .names = {.base = "gpt_neox.",
                                    .embedding = "gpt_neox.embed_in.weight",
                                    .final_norm = "gpt_neox.final_layer_norm",
                                    .layers = "gpt_neox.layers.",
                                    .aliases = kGptNeoxAliases},
                          .digests_only_used = true};

}  // namespace muster::engine
