#pragma once

// Reads the rotary position embeddings from config.json: rope_parameters of transformers 5, or
// rope_scaling and the top-level fields of earlier versions. Call after the sizes are known.

#include <cstdint>

#include "engine/families/config.h"
#include "engine/families/decoder_spec.h"

namespace muster::engine {

// What applies where the RoPE's own object has no value.
struct RopeDefaults {
  const char* theta_key = "rope_theta";  // A top-level field; null if there is none.
  double theta = 10000;
  const char* share_key = "partial_rotary_factor";
  double share = 0;       // Of a head's dimensions that rotate. 0: the family rotates whole heads.
  int64_t positions = 0;  // The default of max_position_embeddings.
  // Not 0: the family has LongRoPE instead of the other scalings, and this is its default of
  // original_max_position_embeddings.
  int64_t long_rope_after = 0;
  bool is_multimodal = false;  // mrope_section may be present. It has no effect on text.
};

// One RoPE for all layers.
void read_rope(Config& config, const RopeDefaults& defaults, DecoderSpec& spec);

// One RoPE for the layers with full attention and one for those with a window. rope_scaling
// applies only to the first. Call after the windows are set.
void read_ropes_by_layer_type(Config& config, const RopeDefaults& full, const RopeDefaults& sliding,
                              DecoderSpec& spec);

}  // namespace muster::engine
