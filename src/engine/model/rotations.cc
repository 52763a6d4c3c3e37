#include "engine/model/rotations.h"

#include <cmath>

namespace muster::engine {

Rotations rotations_at(const DecoderSpec& spec, std::span<const int64_t> positions) {
  const std::vector<float> frequencies = rope_frequencies(spec);
  Rotations rotations;
  for (const int64_t position : positions) {
    for (const float frequency : frequencies) {
      const double angle = static_cast<float>(position) * frequency;
      rotations.cosines.push_back(static_cast<float>(std::cos(angle)));
      rotations.sines.push_back(static_cast<float>(std::sin(angle)));
    }
  }
  return rotations;
}

}  // namespace muster::engine
