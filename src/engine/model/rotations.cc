#include "engine/model/rotations.h"

#include "engine/math/portable_math.h"

namespace muster::engine {

void Rotations::extend(int64_t positions, bool is_long) {
  for (size_t index = 0; index < spec_.ropes.size(); ++index) {
    const Rope& rope = spec_.ropes[index];
    const std::vector<float>& frequencies = is_long ? rope.long_frequencies : rope.frequencies;
    std::vector<Turn>& table = tables_[2 * index + (is_long ? 1 : 0)];
    const size_t pairs = frequencies.size();
    for (size_t i = table.size(); i < static_cast<size_t>(positions) * pairs; ++i) {
      const size_t position = i / pairs;
      // transformers rounds the angle to float32, and the models were trained that way.
      const float angle = static_cast<float>(position) * frequencies[i % pairs];
      const portable::SineCosine exact = portable::sin_cos(angle);
      table.push_back({static_cast<float>(exact.cosine) * rope.scale,
                       static_cast<float>(exact.sine) * rope.scale});
    }
  }
}

}  // namespace muster::engine
