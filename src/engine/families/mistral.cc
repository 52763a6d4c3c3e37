// Mistral: Llama with the same optional window in every layer.
#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kMistralSizes{.vocabulary = 32000,
                                     .hidden = 4096,
                                     .inner = 14336,
                                     .layers = 32,
                                     .heads = 32,
                                     .kv_heads = 8,
                                     .positions = 131072};

void read_mistral_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kMistralSizes, /*epsilon=*/1e-6, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  set_uniform_window(config, read_window(config, 4096), spec);
  read_rope(config, {.positions = kMistralSizes.positions}, spec);
}

}  // namespace

constexpr Family kMistral{
    .model_type = "mistral", .read_config = read_mistral_config, .read_layer = read_llama_layer};

}  // namespace muster::engine
