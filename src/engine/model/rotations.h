#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "engine/model/decoder_spec.h"

namespace muster::engine {

// By how much rotary embeddings turn the pairs of a head, for each row of a tree.
struct Rotations {
  std::vector<float> cosines, sines;  // [rows, rotary_dims / 2]
};

// Angles are float32, as transformers has them whatever a model computes in.
Rotations rotations_at(const DecoderSpec& spec, std::span<const int64_t> positions);

}  // namespace muster::engine
