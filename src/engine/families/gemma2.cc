// Gemma 2: norms before and after each sublayer, a window in every other layer, and soft caps.
#include <cmath>
#include <cstdint>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kGemma2Sizes{.vocabulary = 256000,
                                    .hidden = 2304,
                                    .inner = 9216,
                                    .layers = 26,
                                    .heads = 8,
                                    .kv_heads = 4,
                                    .head_dim = 256,
                                    .positions = 8192,
                                    .heads_divide_hidden = true};

void read_gemma2_config(Config& config, DecoderSpec& spec) {
  read_gemma_fields(config, kGemma2Sizes, spec);
  // transformers applies this cap: it runs Gemma 2 with eager attention, since sdpa has no caps.
  spec.attention_cap = read_soft_cap(config, "attn_logit_softcapping", 50);
  spec.logit_cap = read_soft_cap(config, "final_logit_softcapping", 30);
  const auto slides = [](int64_t index) { return index % 2 == 0; };
  read_sliding_layers(config, read_window(config, 4096), slides, spec);
  read_rope(config, {.positions = kGemma2Sizes.positions}, spec);
}

}  // namespace

void read_gemma_fields(Config& config, const DefaultSizes& defaults, DecoderSpec& spec) {
  read_llama_fields(config, defaults, /*epsilon=*/1e-6, /*tied=*/true, spec);
  constexpr char kBidirectional[] = "use_bidirectional_attention";
  if (!config.is_null(kBidirectional)) config.expect(kBidirectional, false);
  spec.activation = read_gelu(config, "hidden_activation");
  spec.attention_bias = config.flag("attention_bias", false);
  spec.embedding_scale = static_cast<float>(std::sqrt(static_cast<double>(spec.hidden)));
  const int64_t divisor = config.whole("query_pre_attn_scalar", 256, size_limit::kHidden);
  spec.attention_scale = 1 / std::sqrt(static_cast<double>(divisor));
}

float read_soft_cap(Config& config, const char* key, float otherwise) {
  if (config.contains(key) && config.is_null(key)) return 0;
  return static_cast<float>(config.real(key, otherwise, 1e-6, 1e6));
}

LayerWeights read_gemma2_layer(WeightReader& reader, const DecoderSpec& spec,
                               const LayerSpec& /*layer*/) {
  return {.mixer_norm = reader.norm("input_layernorm"),
          .mlp_norm = reader.norm("pre_feedforward_layernorm"),
          .mixer_out_norm = reader.norm("post_attention_layernorm"),
          .mlp_out_norm = reader.norm("post_feedforward_layernorm"),
          .attention = read_attention(reader, spec),
          .mlp = read_gated_mlp(reader, spec)};
}

constexpr Family kGemma2{.model_type = "gemma2",
                         .read_config = read_gemma2_config,
                         .read_layer = read_gemma2_layer,
                         .norm_offset = 1};

}  // namespace muster::engine
