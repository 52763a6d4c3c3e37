#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/families/decoder_spec.h"
#include "engine/weights/checkpoint.h"
#include "engine/weights/matrix.h"

namespace muster::engine {

struct Linear {
  Matrix weight;
  std::vector<float> bias;  // Empty, or one value per output.
};

// The weights of a norm. A family that stores w for the factor 1 + w has the 1 added here.
struct Scales {
  std::vector<float> weight;  // Empty: there is no norm at this place.
  std::vector<float> bias;    // Only for Norm::kLayer.
};

struct AttentionWeights {
  Linear query, key, value, out;
  Linear gate;  // Optional: its sigmoid multiplies the heads' results before `out`.
  // Applied before the rotation: to each head if it has head_dim values, else to all heads at once.
  Scales query_norm, key_norm;
};

// down(activation(gate x) * up x), or down(activation(up x)) without a gate.
struct MlpWeights {
  Linear gate, up, down;
};

struct DeltaNetWeights {
  Linear qkv;                      // All query heads, then all key heads, then all value heads.
  Linear gate;                     // z
  Linear strength, decay;          // b and a: one output per value head.
  std::vector<float> convolution;  // [outputs of qkv][width], oldest token first.
  std::vector<float> decay_bias;   // dt_bias
  std::vector<float> decay_log;    // A_log
  Scales norm;                     // Of one value head.
  Linear out;
};

struct LayerWeights {
  Scales mixer_norm, mlp_norm;          // Of a sublayer's input.
  Scales mixer_out_norm, mlp_out_norm;  // Of a sublayer's output, before it is added.
  AttentionWeights attention;
  DeltaNetWeights delta_net;
  MlpWeights mlp;
  Linear router;
  std::vector<MlpWeights> experts;
};

// The matrices point into the checkpoint, which must outlive them. Parts that a family does not
// have are empty.
struct DecoderWeights {
  Matrix embedding, head;  // [vocabulary, hidden]
  Matrix positions;        // Learned position embeddings: [at least max_positions, hidden].
  Scales final_norm;
  std::vector<LayerWeights> layers;
  std::vector<std::string> unused;  // The names of the checkpoint's other tensors, sorted.
};

using TensorsByName = std::map<std::string, const TensorView*>;

// Checks names, types and shapes, and reads only the small tensors. `digested` gets the tensors
// that enter the model digest (docs/internals/engine-protocol.md). kUnsupported and kDataLoss name
// a tensor.
Result<DecoderWeights> read_weights(const DecoderSpec& spec, const Checkpoint& checkpoint,
                                    TensorsByName& digested);

}  // namespace muster::engine
