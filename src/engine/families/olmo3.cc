// OLMo 3: OLMo 2 with a window in three of four layers, and a RoPE for each type of layer.
#include <cstdint>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kOlmo3Sizes{.vocabulary = 50304,
                                   .hidden = 4096,
                                   .inner = 11008,
                                   .layers = 32,
                                   .heads = 32,
                                   .positions = 2048};

void read_olmo3_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kOlmo3Sizes, /*epsilon=*/1e-5, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  const auto slides = [](int64_t index) { return (index + 1) % 4 != 0; };
  read_sliding_layers(config, read_window(config, 4096), slides, spec);
  // transformers applies a top-level rope_theta only to the layers with full attention.
  read_ropes_by_layer_type(config, {.theta = 5e5, .positions = kOlmo3Sizes.positions},
                           {.theta_key = nullptr, .theta = 5e5, .positions = kOlmo3Sizes.positions},
                           spec);
}

}  // namespace

constexpr Family kOlmo3{
    .model_type = "olmo3", .read_config = read_olmo3_config, .read_layer = read_olmo2_layer};

}  // namespace muster::engine
