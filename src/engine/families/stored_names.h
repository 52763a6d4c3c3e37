#pragma once

#include <string>

#include "engine/families/decoder_spec.h"
#include "engine/families/weight_names.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

// What the checkpoint calls a weight. As transformers reads it, the family's prefix may be missing
// or stand once more, and a head may have its older name; of several that are there the first in
// the order of names counts. Where none is there, the weight's own name.
std::string stored_name(const Checkpoint& weights, const WeightNames& names,
                        const std::string& weight);

// What a person should know who compares the scores of a model that config.json ties while the
// checkpoint has a head of its own; empty: it is none. Cost: reads both tables where they are
// equal.
std::string note_on_head(const DecoderSpec& spec, const Checkpoint& weights);

}  // namespace muster::engine
