#pragma once

#include <span>
#include <string>
#include <string_view>

#include "engine/families/decoder_spec.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

// Some checkpoints have `stored` where a weight's name has `part`.
struct NameAlias {
  std::string_view part, stored;
};

// The names of a family's weights outside its layers. The defaults are Llama's.
struct WeightNames {
  std::string_view base = "model.";  // The prefix of all names but the head's.
  std::string_view embedding = "model.embed_tokens.weight";
  std::string_view head = "lm_head.weight";
  std::string_view positions;  // Empty: no learned positions.
  std::string_view final_norm = "model.norm";
  std::string_view layers = "model.layers.";  // Followed by the layer's index.
  std::span<const NameAlias> aliases;
};

// The name under which the checkpoint stores a weight. As in transformers, the base prefix may be
// missing or doubled. If several candidates exist, the first in sorted order counts. If none
// exists, the result is `weight`.
std::string stored_name(const Checkpoint& checkpoint, const WeightNames& names,
                        std::string_view weight);

// A note for users if config.json ties the head although the checkpoint has a different one, and
// otherwise empty. Reads both tables if they are equal.
std::string note_on_head(const DecoderSpec& spec, const Checkpoint& checkpoint);

}  // namespace muster::engine
