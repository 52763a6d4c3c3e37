// SmolLM3: Llama with some layers that have no RoPE.
#include <cstdint>
#include <iterator>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kSmolLm3Sizes{.vocabulary = 128256,
                                     .hidden = 2048,
                                     .inner = 11008,
                                     .layers = 36,
                                     .heads = 16,
                                     .kv_heads = 4,
                                     .positions = 32768};

// Despite its name, no_rope_layers has a 1 for each layer that rotates.
void read_layers_without_rope(Config& config, DecoderSpec& spec) {
  constexpr char kKey[] = "no_rope_layers";
  const int64_t interval = config.whole("no_rope_layer_interval", 4, size_limit::kLayers);
  const Json& list = config.value(kKey);
  const bool is_listed = list.is_array() && list.size() >= spec.layers.size();
  if (!is_listed) config.expect_null(kKey);
  for (int64_t i = 0; i < std::ssize(spec.layers); ++i) {
    if (is_listed && !list[i].is_number_integer()) config.refuse(kKey);
    const bool rotates = is_listed ? list[i] != 0 : (i + 1) % interval != 0;
    if (!rotates) spec.layers[i].rope = -1;
  }
}

void read_smollm3_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kSmolLm3Sizes, /*epsilon=*/1e-6, /*tied=*/true, spec);
  config.expect("hidden_act", "silu");
  spec.attention_bias = config.flag("attention_bias", false);
  spec.mlp_bias = config.flag("mlp_bias", false);
  read_rope(config, {.theta = 2e6, .positions = kSmolLm3Sizes.positions}, spec);
  read_layers_without_rope(config, spec);
  // use_sliding_window only chooses the default of layer_types.
  const bool has_windows = read_optional_window(config, 0) != 0;
  const auto slides = [&](int64_t index) { return has_windows && spec.layers[index].rope < 0; };
  read_sliding_layers(config, read_window(config, 0), slides, spec);
}

}  // namespace

constexpr Family kSmolLm3{
    .model_type = "smollm3", .read_config = read_smollm3_config, .read_layer = read_llama_layer};

}  // namespace muster::engine
