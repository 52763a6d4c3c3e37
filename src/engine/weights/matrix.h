#pragma once

#include <cstdint>
#include <limits>

#include "engine/weights/safetensors.h"

namespace muster::engine {

// A matrix of weights where it lies in a mapped file, in the file's type and at any alignment. It
// may be a part of a tensor. Strides count elements.
struct Matrix {
  const char* data = nullptr;  // Null: the model has no such matrix.
  Dtype dtype = Dtype::kFloat32;
  int64_t rows = 0, columns = 0;  // Outputs and inputs.
  // [out, in] tensors have the strides (in, 1); GPT-2's [in, out] tensors have (1, out).
  int64_t row_stride = 0, column_stride = 1;
  // For projections that are interleaved head by head: after `group_rows` rows, the next group
  // starts `group_stride` elements after the start of the previous one.
  int64_t group_rows = std::numeric_limits<int64_t>::max(), group_stride = 0;

  [[nodiscard]] bool empty() const { return data == nullptr; }
  [[nodiscard]] int64_t element_bytes() const { return dtype == Dtype::kFloat32 ? 4 : 2; }
  [[nodiscard]] const char* address(int64_t row, int64_t column) const {
    const int64_t start = row < group_rows
                              ? row * row_stride
                              : row / group_rows * group_stride + row % group_rows * row_stride;
    return data + (start + column * column_stride) * element_bytes();
  }
  [[nodiscard]] float at(int64_t row, int64_t column) const;
};

// The element at `bytes` as a float32, which holds every value of the three types exactly.
float widen(const char* bytes, Dtype dtype);

}  // namespace muster::engine
