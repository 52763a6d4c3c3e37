#pragma once

#include <ATen/core/Tensor.h>

#include <map>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "engine/model/decoder_spec.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

// What a decoder has learnt, in float32. What its family does not have is undefined.
struct DecoderWeights {
  struct Linear {
    at::Tensor weight;  // [out, in]
    at::Tensor bias;    // [out], or undefined.
    // [rows, in] to [rows, out].
    [[nodiscard]] at::Tensor operator()(const at::Tensor& x) const;
  };
  struct Scales {
    at::Tensor weight, bias;  // [hidden]; bias undefined for RMS norm.
  };
  struct Layer {
    Scales attention_norm, mlp_norm;
    Linear query, key, value, fused_qkv, attention_out;
    Linear gate, up, down;
  };

  // [vocabulary, hidden]; as a rule the same when tied. The head may be without a vector that all
  // its rows have in common: only differences of logits are the model's.
  at::Tensor embedding, head;
  at::Tensor head_center;  // [1, hidden]: the vector that was taken out of the head, or zeros.
  Scales final_norm;
  std::vector<Layer> layers;
};

using TensorsByName = std::map<std::string, const TensorView*>;

// On the CPU. Those that are float32 on disk are used where they are mapped, so `checkpoint`
// outlives them; others are widened once. `used` gets the tensors that they come from.
// kUnsupported or kDataLoss name a tensor.
Result<DecoderWeights> read_weights(const DecoderSpec& spec, const Checkpoint& checkpoint,
                                    TensorsByName& used);

// Of their names, types, shapes and bytes, whatever files they are in. Cost: SHA-256 of all of
// them, on all threads; 1.3 GB/s a core.
Digest digest_of(const TensorsByName& tensors);

}  // namespace muster::engine
