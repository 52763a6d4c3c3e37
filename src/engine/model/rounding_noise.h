#pragma once

#include <bit>
#include <cstdint>

namespace muster::engine {

// Imitates the rounding of a less precise computation: each value is multiplied by 1 + r, where r
// is pseudo-random in [-unit_roundoff, unit_roundoff] and depends only on the value.
struct RoundingNoise {
  double unit_roundoff = 0;  // 2^-24 for float32, 2^-11 for float16, 2^-8 for bfloat16. 0: none.

  // The error of rounding `value`.
  [[nodiscard]] double error_of(double value) const {
    const uint64_t hash = std::bit_cast<uint64_t>(value) * 0x9E3779B97F4A7C15U;
    const uint64_t mixed = (hash ^ (hash >> 32)) * 0xD6E8FEB86659FD93U;
    return value * unit_roundoff * (static_cast<double>(mixed >> 11) * 0x1p-52 - 1);
  }

  template <typename Number>
  void add_to(Number* values, int64_t size) const {
    if (unit_roundoff == 0) return;
    for (int64_t i = 0; i < size; ++i) values[i] += static_cast<Number>(error_of(values[i]));
  }
};

}  // namespace muster::engine
