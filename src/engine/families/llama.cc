// Llama 1 to 3, and the many models that use its class, such as SmolLM2 and TinyLlama.
#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kLlamaSizes{.vocabulary = 32000,
                                   .hidden = 4096,
                                   .inner = 11008,
                                   .layers = 32,
                                   .heads = 32,
                                   .positions = 2048,
                                   .heads_divide_hidden = true};

constexpr JsonType kIntegerOrNull{"a whole number or null", [](const Json& value) {
                                    return value.is_null() || value.is_number_integer();
                                  }};
constexpr JsonField kUnusedByLlama[] = {{"pretraining_tp", kIntegerOrNull, false},
                                        {"attention_dropout", json_type::kNumberOrNull, false}};

void read_llama_config(Config& config, DecoderSpec& spec) {
  config.expect_types(kUnusedByLlama);
  read_llama_fields(config, kLlamaSizes, /*epsilon=*/1e-6, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  spec.mlp_bias = config.flag("mlp_bias", false);
  read_rope(config, {.positions = kLlamaSizes.positions}, spec);
}

}  // namespace

LayerWeights read_llama_layer(WeightReader& reader, const DecoderSpec& spec,
                              const LayerSpec& /*layer*/) {
  LayerWeights weights = read_input_norms(reader);
  weights.attention = read_attention(reader, spec);
  weights.mlp = read_gated_mlp(reader, spec);
  return weights;
}

constexpr Family kLlama{.model_type = "llama",
                        .read_config = read_llama_config,
                        .read_layer = read_llama_layer,
                        .digests_only_used = true};

}  // namespace muster::engine
