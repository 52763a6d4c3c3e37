#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::engine {

enum class Norm { kRms, kLayer };
enum class Activation { kSilu, kGelu, kGeluTanh };
enum class Mixer { kAttention, kDeltaNet };

// A rotary position embedding. Dimension i of a head is paired with i + frequencies.size(); the
// dimensions after the pairs do not rotate.
struct Rope {
  std::vector<float> frequencies;  // Radians per position, as transformers has them in float32.
  // LongRoPE: used for all positions of a sequence that is longer than
  // DecoderSpec::long_rope_after.
  std::vector<float> long_frequencies;
  float scale = 1;  // Multiplies sines and cosines (YaRN, LongRoPE).
};

struct LayerSpec {
  Mixer mixer = Mixer::kAttention;
  int64_t window = 0;  // A token sees this many tokens, itself included. 0: all before it.
  int rope = -1;       // Index into DecoderSpec::ropes. -1: no rotation.
  bool has_experts = false;
};

// Softmax over all experts, then the `active` most likely ones.
struct ExpertsSpec {
  int64_t count = 0, active = 0, inner = 0;
  bool normalize = false;  // The weights of the active experts sum to 1.
};

struct DeltaNetSpec {
  int64_t key_heads = 0, value_heads = 0;  // value_heads is a multiple of key_heads.
  int64_t key_dim = 0, value_dim = 0;      // Of one head.
  int64_t convolution = 0;                 // Width in tokens.
};

// What config.json says, in the same terms for every family. Which norms, biases and gates a layer
// has follows from its weights (decoder_weights.h).
struct DecoderSpec {
  std::string family;  // config.json's model_type.
  int64_t hidden = 0, inner = 0, vocabulary = 0;
  int64_t heads = 0, kv_heads = 0, head_dim = 0;  // heads is a multiple of kv_heads.
  int64_t max_positions = 0;                      // Where lm-eval cuts a sequence.
  std::vector<LayerSpec> layers;

  Norm norm = Norm::kRms;
  double norm_epsilon = 0;
  Activation activation = Activation::kSilu;
  bool parallel_residual = false;  // x + attention(norm1 x) + mlp(norm2 x), rather than in turn.
  float embedding_scale = 1;

  std::vector<Rope> ropes;
  int64_t long_rope_after = 0;  // 0: the model has no LongRoPE.
  double attention_scale = 0;   // Multiplies query x key; usually 1 / sqrt(head_dim).
  // Queries and keys are biased, rotated and multiplied in float64. Excludes query and key norms.
  bool float64_attention = false;
  float attention_cap = 0, logit_cap = 0;  // x becomes cap x tanh(x / cap). 0: no cap.

  ExpertsSpec experts;
  DeltaNetSpec delta_net;

  bool tied_head = false;  // Unless the checkpoint has a head of its own.

  // For the families' own use: whether the checkpoint must have these biases.
  bool attention_bias = false, mlp_bias = false;

  // Of a spec that was read: fields are bounded so that this stays below 2^58. A tied head and the
  // vision part of a multimodal model do not count.
  [[nodiscard]] int64_t parameters() const;
};

// Reads config.json of a model directory. kNotFound when there is none; kUnsupported names the
// field that this engine does not know, since a guess would give wrong numbers, or whose value no
// model can have.
Result<DecoderSpec> read_decoder_spec(const Path& directory);
Result<DecoderSpec> decoder_spec_from(const Json& config);

}  // namespace muster::engine
