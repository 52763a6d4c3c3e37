#pragma once

// Fields of config.json that several families share.

#include <cstdint>
#include <functional>
#include <vector>

#include "engine/families/config.h"
#include "engine/families/decoder_spec.h"

namespace muster::engine {

// About ten times what the largest open models have.
namespace size_limit {
constexpr int64_t kLayers = 1 << 12, kHidden = 1 << 18, kInner = 1 << 20, kVocabulary = 1 << 24;
constexpr int64_t kHeads = 1 << 12, kHeadDim = 1 << 12, kPositions = int64_t{1} << 40;
constexpr int64_t kExperts = 1 << 12, kInnerOfAllExperts = 1 << 24;
}  // namespace size_limit

// The defaults of a family's configuration class.
struct DefaultSizes {
  int64_t vocabulary, hidden, inner, layers, heads;
  int64_t kv_heads = 0;  // 0: the number of heads, also if the field is null.
  int64_t head_dim = 0;  // 0: hidden / heads, also if the field is null.
  int64_t positions;
  bool heads_divide_hidden = false;  // The class requires it.
};

// Refuses fields that make any model differ from its family's class, and fields without an effect
// on scores whose type transformers would refuse.
void check_general_fields(Config& config);

// The reader of a multimodal model's text_config, which must have this model_type or none.
Config text_config(Config& config, const char* model_type);

// Reads the sizes except num_key_value_heads and head_dim. Every layer gets full attention.
void read_sizes(Config& config, const DefaultSizes& defaults, DecoderSpec& spec);
// Sets head_dim and the usual attention scale.
void set_head_dim(Config& config, int64_t head_dim, DecoderSpec& spec);

// Reads all sizes, the tie and the norm's epsilon of a model with Llama's field names.
void read_llama_fields(Config& config, const DefaultSizes& defaults, double epsilon, bool tied,
                       DecoderSpec& spec);

// One of the forms of GELU.
Activation read_gelu(Config& config, const char* key);

// sliding_window; 0 if it is null.
int64_t read_window(Config& config, int64_t otherwise);
// The same if use_sliding_window is true, else 0.
int64_t read_optional_window(Config& config, int64_t otherwise);

// Gives all layers the same window. The family must not have layer_types.
void set_uniform_window(Config& config, int64_t window, DecoderSpec& spec);

using LayerRule = std::function<bool(int64_t index)>;
// For each layer, whether layer_types says `type` rather than "full_attention". `otherwise`
// decides if there is no such list.
std::vector<bool> layers_of_type(Config& config, const DecoderSpec& spec, const char* type,
                                 const LayerRule& otherwise);
// Gives `window` to the layers of the type "sliding_attention".
void read_sliding_layers(Config& config, int64_t window, const LayerRule& otherwise,
                         DecoderSpec& spec);

// Reads num_experts_per_tok, and the number of experts from the field `count_key`.
ExpertsSpec read_experts(Config& config, const char* count_key, const ExpertsSpec& defaults);

// Parts that later versions of a family reuse. Each is defined in the file of the first version.
void read_qwen_windows(Config& config, DecoderSpec& spec);
void read_gemma_fields(Config& config, const DefaultSizes& defaults, DecoderSpec& spec);
float read_soft_cap(Config& config, const char* key, float otherwise);  // 0 if it is null.

}  // namespace muster::engine
