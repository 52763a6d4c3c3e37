#include "engine/model/compute.h"

#include <algorithm>

namespace muster::engine {
namespace {

constexpr int64_t kMaxDepthBlock = 384;  // One panel of so many inputs fits the first-level cache.
static_assert(kMaxDepthBlock <= kWeightStride);

struct WeightBlock {
  int64_t first_row, rows, first_column, columns;
};

// For a matrix that is stored input by input.
void widen_transposed(const Kernels& kernels, const Matrix& weight, const WeightBlock& block,
                      float* out) {
  const bool is_contiguous = weight.row_stride == 1 && weight.group_rows >= weight.rows;
  float column[kOutputBlock];
  for (int64_t k = 0; k < block.columns; ++k) {
    const int64_t index = block.first_column + k;
    if (is_contiguous) {
      kernels.widen(weight.address(block.first_row, index), weight.dtype, block.rows, column);
    } else {
      for (int64_t o = 0; o < block.rows; ++o) column[o] = weight.at(block.first_row + o, index);
    }
    for (int64_t o = 0; o < block.rows; ++o) out[o * kWeightStride + k] = column[o];
  }
}

void widen_block(const Kernels& kernels, const Matrix& weight, const WeightBlock& block,
                 float* out) {
  if (weight.column_stride != 1) {
    widen_transposed(kernels, weight, block, out);
    return;
  }
  constexpr int64_t kRowsAhead = 3;  // The pieces are too short for the hardware's prefetcher.
  for (int64_t o = 0; o < block.rows; ++o) {
    const char* ahead = weight.address(block.first_row + std::min(o + kRowsAhead, block.rows - 1),
                                       block.first_column);
    for (int64_t byte = 0; byte < block.columns * weight.element_bytes(); byte += 64) {
      __builtin_prefetch(ahead + byte);
    }
    kernels.widen(weight.address(block.first_row + o, block.first_column), weight.dtype,
                  block.columns, out + o * kWeightStride);
  }
}

// x = combine(x, other), element by element.
template <typename Combine>
void combine_panels(const Panels& other, Panels& x, Combine combine) {
  const int64_t size = x.columns() * kLanes;
  for (int64_t p = 0; p < x.panels(); ++p) {
    float* to = x.panel(p);
    const float* from = other.panel(p);
    for (int64_t i = 0; i < size; ++i) to[i] = combine(to[i], from[i]);
  }
}

}  // namespace

void Compute::multiply_block(const Matrix& weight, std::span<const float> center, int64_t first,
                             int64_t count, const Panels& in, float* out,
                             int64_t out_stride) const {
  thread_local LaneBuffer<float> buffer;
  progress();
  float* const widened = buffer.reserve(kOutputBlock * kWeightStride / kLanes);
  const int64_t blocks = divide_up(weight.columns, kMaxDepthBlock);
  const int64_t step = divide_up(weight.columns, blocks * kLanes) * kLanes;
  for (int64_t k = 0; k < weight.columns; k += step) {
    const int64_t depth = std::min(step, weight.columns - k);
    widen_block(kernels, weight, {first, count, k, depth}, widened);
    for (int64_t o = 0; !center.empty() && o < count; ++o) {
      kernels.subtract(center.data() + k, depth, widened + o * kWeightStride);
    }
    kernels.multiply({widened, in.panel(0) + k * kLanes, out, in.stride(), out_stride, in.rows(),
                      count, depth, k > 0});
  }
}

void Compute::multiply(const Matrix& weight, const Panels& in, Panels& out,
                       std::span<const float> bias) const {
  out.resize(in.rows(), weight.rows);
  pool.for_each(divide_up(weight.rows, kOutputBlock), [&](int64_t block) {
    const int64_t first = block * kOutputBlock, count = std::min(kOutputBlock, weight.rows - first);
    multiply_block(weight, {}, first, count, in, out.panel(0) + first * kLanes, out.stride());
    for (int64_t p = 0; !bias.empty() && p < out.panels(); ++p) {
      kernels.add_biases(bias.data() + first, count, out.panel(p) + first * kLanes);
    }
  });
}

void Compute::project(const Linear& linear, const Panels& in, Panels& out) const {
  multiply(linear.weight, in, out, linear.bias);
}

void Compute::normalize(const Scales& scales, const Panels& in, Panels& out) const {
  const auto group = static_cast<int64_t>(scales.weight.size());
  if (group == 0 && &in == &out) return;
  out.resize(in.rows(), in.columns());
  const Normalization norm{scales.weight.data(), scales.bias.empty() ? nullptr : scales.bias.data(),
                           group, spec.norm_epsilon, spec.norm == Norm::kLayer};
  for (int64_t p = 0; p < in.panels(); ++p) {
    if (group == 0) std::copy_n(in.panel(p), in.columns() * kLanes, out.panel(p));
    for (int64_t c = 0; group > 0 && c < in.columns(); c += group) {
      kernels.normalize(norm, in.panel(p) + c * kLanes, out.panel(p) + c * kLanes);
    }
  }
  add_noise(out);
}

void Compute::activate(Activation activation, Panels& x) const {
  const auto kernel = activation == Activation::kSilu   ? kernels.silu
                      : activation == Activation::kGelu ? kernels.gelu
                                                        : kernels.gelu_tanh;
  pool.for_each(x.panels(), [&](int64_t p) { kernel(x.panel(p), x.columns()); });
}

void Compute::add(const Panels& addend, Panels& x) const {
  combine_panels(addend, x, std::plus<>());
  add_noise(x);
}

void Compute::scale(const Panels& factor, Panels& x) {
  combine_panels(factor, x, std::multiplies<>());
}

void Compute::add_noise(Panels& x) const {
  for (int64_t p = 0; p < x.panels(); ++p) noise.add_to(x.panel(p), x.columns() * kLanes);
}

void gather_rows(const Panels& in, std::span<const int64_t> rows, Panels& out) {
  out.resize(static_cast<int64_t>(rows.size()), in.columns());
  for (int64_t r = 0; r < out.rows(); ++r) {
    const float* from = in.row(rows[r]);
    float* to = out.row(r);
    for (int64_t c = 0; c < in.columns(); ++c) to[c * kLanes] = from[c * kLanes];
  }
}

}  // namespace muster::engine
