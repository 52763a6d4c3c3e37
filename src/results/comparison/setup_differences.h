#pragma once

#include <string>

#include "wire/pb.h"

namespace muster::results {

// What differs between two finished runs besides their weights and can change a score, as in "the
// chat template and the end tokens (2 instead of 0, 2)". What either run does not record is
// skipped. Empty if nothing is known to differ. `has_other_inputs`: equal prompts got other tokens.
std::string setup_differences(const pb::JobRow& baseline, const pb::JobRow& run,
                              bool has_other_inputs = false);

// Whether it is a GGUF file, or has a config.json that names a quantization method.
bool has_quantized_weights(const pb::ModelPin& model);

// Whether both choose their tokens by the same method and within the same limit.
bool generates_alike(const pb::Generation& a, const pb::Generation& b);

}  // namespace muster::results
