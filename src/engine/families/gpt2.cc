// GPT-2: layer norms, learned positions, and matrices that are stored as [inputs, outputs].
#include <cstdint>

#include "engine/families/family.h"
#include "engine/families/standard_fields.h"

namespace muster::engine {
namespace {

constexpr int64_t kMaxLearnedPositions = 1 << 24;

void read_gpt2_sizes(Config& config, DecoderSpec& spec) {
  const char* heads_key = config.key_of("num_attention_heads", "n_head");
  spec.vocabulary = config.whole("vocab_size", 50257, size_limit::kVocabulary);
  spec.hidden = config.whole(config.key_of("hidden_size", "n_embd"), 768, size_limit::kHidden);
  spec.inner = 4 * spec.hidden;
  if (!config.is_null("n_inner")) spec.inner = config.whole("n_inner", 1, size_limit::kInner);
  spec.layers.resize(
      config.whole(config.key_of("num_hidden_layers", "n_layer"), 12, size_limit::kLayers));
  spec.heads = config.whole(heads_key, 12, size_limit::kHeads);
  spec.kv_heads = spec.heads;
  if (spec.hidden % spec.heads != 0) config.refuse(heads_key, spec.heads);
  set_head_dim(config, spec.hidden / spec.heads, spec);
  spec.max_positions = config.whole(config.key_of("max_position_embeddings", "n_positions"), 1024,
                                    kMaxLearnedPositions);
}

void read_gpt2_config(Config& config, DecoderSpec& spec) {
  read_gpt2_sizes(config, spec);
  config.expect("scale_attn_by_inverse_layer_idx", false);
  config.expect("add_cross_attention", false);
  if (!config.flag("scale_attn_weights", true)) spec.attention_scale = 1;
  spec.activation = read_gelu(config, "activation_function");
  spec.norm = Norm::kLayer;
  spec.norm_epsilon = config.real("layer_norm_epsilon", 1e-5, 0, 1);
  spec.tied_head = config.flag("tie_word_embeddings", true);
}

LayerWeights read_gpt2_layer(WeightReader& reader, const DecoderSpec& spec,
                             const LayerSpec& /*layer*/) {
  LayerWeights weights{.mixer_norm = reader.norm("ln_1"), .mlp_norm = reader.norm("ln_2")};
  const int64_t hidden = spec.hidden;
  const Linear fused = reader.transposed_linear("attn.c_attn", 3 * hidden, hidden);
  weights.attention = {.query = outputs_of(fused, 0, hidden),
                       .key = outputs_of(fused, hidden, hidden),
                       .value = outputs_of(fused, 2 * hidden, hidden),
                       .out = reader.transposed_linear("attn.c_proj", hidden, hidden)};
  weights.mlp.up = reader.transposed_linear("mlp.c_fc", spec.inner, hidden);
  weights.mlp.down = reader.transposed_linear("mlp.c_proj", hidden, spec.inner);
  return weights;
}

}  // namespace

constexpr Family kGpt2{.model_type = "gpt2",
                       .read_config = read_gpt2_config,
                       .read_layer = read_gpt2_layer,
                       .names = {.base = "transformer.",
                                 .embedding = "transformer.wte.weight",
                                 .positions = "transformer.wpe.weight",
                                 .final_norm = "transformer.ln_f",
                                 .layers = "transformer.h."}};

}  // namespace muster::engine
