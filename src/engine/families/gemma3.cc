// Gemma 3: Gemma 2 with a norm on each query and key head, and a RoPE for each type of layer. Of
// the multimodal model, only the text part is read.
#include <cstdint>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kGemma3Sizes{.vocabulary = 262208,
                                    .hidden = 2304,
                                    .inner = 9216,
                                    .layers = 26,
                                    .heads = 8,
                                    .kv_heads = 4,
                                    .head_dim = 256,
                                    .positions = 131072,
                                    .heads_divide_hidden = true};

constexpr NameAlias kGemma3Aliases[] = {{"model.", "language_model.model."},
                                        {"model.", "model.language_model."},
                                        {"lm_head.", "language_model.lm_head."}};

// transformers ignores attn_logit_softcapping in this family.
void read_gemma3_text_config(Config& config, DecoderSpec& spec) {
  read_gemma_fields(config, kGemma3Sizes, spec);
  spec.logit_cap = read_soft_cap(config, "final_logit_softcapping", 0);
  const int64_t period = config.whole("sliding_window_pattern", 6, size_limit::kLayers);
  const auto slides = [&](int64_t index) { return (index + 1) % period != 0; };
  read_sliding_layers(config, read_window(config, 4096), slides, spec);
  read_ropes_by_layer_type(
      config, {.theta = 1e6, .positions = kGemma3Sizes.positions},
      {.theta_key = "rope_local_base_freq", .positions = kGemma3Sizes.positions}, spec);
}

// The multimodal class has its own head, with its own tie and without a cap.
void read_gemma3_config(Config& config, DecoderSpec& spec) {
  Config text = text_config(config, "gemma3_text");
  read_gemma3_text_config(text, spec);
  spec.tied_head = config.flag("tie_word_embeddings", true);
  spec.logit_cap = 0;
}

LayerWeights read_gemma3_layer(WeightReader& reader, const DecoderSpec& spec,
                               const LayerSpec& layer) {
  LayerWeights weights = read_gemma2_layer(reader, spec, layer);
  read_head_norms(reader, spec, weights.attention);
  return weights;
}

}  // namespace

constexpr Family kGemma3Text{.model_type = "gemma3_text",
                             .read_config = read_gemma3_text_config,
                             .read_layer = read_gemma3_layer,
                             .norm_offset = 1};
constexpr Family kGemma3{.model_type = "gemma3",
                         .read_config = read_gemma3_config,
                         .read_layer = read_gemma3_layer,
                         .names = {.aliases = kGemma3Aliases},
                         .norm_offset = 1};

}  // namespace muster::engine
