#include "engine/weights/matrix.h"

#include <bit>
#include <cstring>

namespace muster::engine {
namespace {

template <typename Value>
Value load_unaligned(const char* bytes) {
  Value value;
  std::memcpy(&value, bytes, sizeof value);
  return value;
}

float widen_float16(uint32_t bits) {
  const uint32_t exponent = (bits >> 10) & 31, mantissa = bits & 1023;
  const uint32_t wide_exponent = exponent == 31 ? 255 : exponent + 112;
  const float magnitude = exponent == 0
                              ? static_cast<float>(mantissa) * 0x1p-24F
                              : std::bit_cast<float>(wide_exponent << 23 | mantissa << 13);
  return (bits & 0x8000) != 0 ? -magnitude : magnitude;
}

}  // namespace

float widen(const char* bytes, Dtype dtype) {
  if (dtype == Dtype::kFloat32) return load_unaligned<float>(bytes);
  const uint32_t bits = load_unaligned<uint16_t>(bytes);
  return dtype == Dtype::kBFloat16 ? std::bit_cast<float>(bits << 16) : widen_float16(bits);
}

float Matrix::at(int64_t row, int64_t column) const { return widen(address(row, column), dtype); }

}  // namespace muster::engine
