#pragma once

#include <cstdint>
#include <vector>

#include "engine/families/decoder_spec.h"

namespace muster::engine {

// The cosines and sines of a model's rotary embeddings, for the positions that are in use.
class Rotations {
 public:
  explicit Rotations(const DecoderSpec& spec) : spec_(spec), tables_(2 * spec.ropes.size()) {}

  // Makes the positions below `positions` available. `is_long` selects LongRoPE's frequencies.
  void extend(int64_t positions, bool is_long);

  // Rotates one head, whose dimensions are `stride` apart.
  template <typename Number>
  void rotate(int rope, bool is_long, int64_t position, Number* head, int64_t stride) const {
    if (rope < 0) return;
    const auto pairs = static_cast<int64_t>(spec_.ropes[rope].frequencies.size());
    const Turn* turns = tables_[2 * rope + (is_long ? 1 : 0)].data() + position * pairs;
    for (int64_t i = 0; i < pairs; ++i) {
      const Number a = head[i * stride], b = head[(i + pairs) * stride];
      head[i * stride] = a * turns[i].cosine - b * turns[i].sine;
      head[(i + pairs) * stride] = b * turns[i].cosine + a * turns[i].sine;
    }
  }

 private:
  struct Turn {
    float cosine, sine;
  };
  const DecoderSpec& spec_;
  std::vector<std::vector<Turn>> tables_;  // [rope][is_long], each [position][pair].
};

}  // namespace muster::engine
