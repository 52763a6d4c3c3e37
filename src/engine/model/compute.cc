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
  const int64_t size = x.lines() * kLanes;
  for (int64_t p = 0; p < x.panels(); ++p) {
    float* to = x.panel(p);
    const float* from = other.panel(p);
    for (int64_t i = 0; i < size; ++i) to[i] = combine(to[i], from[i]);
  }
}

auto activation_kernel(const Kernels& kernels, Activation activation) {
  return activation == Activation::kSilu   ? kernels.silu
         : activation == Activation::kGelu ? kernels.gelu
                                           : kernels.gelu_tanh;
}

// Sets `addresses` to those of the block's rows that exist, and returns their number.
int64_t find_rows(const Matrix& weight, const WeightBlock& block, const char** addresses) {
  const int64_t count = std::min(block.rows, weight.rows - block.first_row);
  for (int64_t o = 0; o < count; ++o) {
    addresses[o] = weight.address(block.first_row + o, block.first_column);
  }
  return count;
}

// `first_input` is the column of `in` that the block starts at.
void stream_block(const Kernels& kernels, const Matrix& weight, const WeightBlock& block,
                  const Panels& in, int64_t first_input, Panels& out, int64_t column) {
  const char* rows[kOutputBlock + kLanes];
  const int64_t known = find_rows(weight, {block.first_row, block.rows + kLanes, 0, 0}, rows);
  for (int64_t p = 0; p < in.panels(); ++p) {
    kernels.stream({.weights = {rows, block.rows, 0, block.columns},
                    .upcoming = known - block.rows,
                    .dtype = weight.dtype,
                    .in = in.panel(p) + first_input * in.step(),
                    .rows = std::min(kLanes, in.rows() - p * kLanes),
                    .in_step = in.step(),
                    .out = out.panel(p) + column * out.step(),
                    .out_step = out.step(),
                    .out_row_step = 1,
                    .accumulate = first_input > 0});
  }
}

// Calls task(first, count) for blocks of outputs. Streamed blocks are smaller, because the threads
// meet after each product. Each size is a multiple of the outputs of its kernel's tile.
template <typename Task>
void for_each_block(const Compute& compute, int64_t rows, int64_t outputs, const Task& task) {
  const int64_t size = rows <= kFewRows                            ? 2 * kLanes
                       : rows <= compute.kernels.max_streamed_rows ? 3 * kLanes
                                                                   : kOutputBlock;
  compute.pool.for_each_in_runs(divide_up(outputs, size), [&](int64_t block) {
    task(block * size, std::min(size, outputs - block * size));
  });
}

void project_block(const Compute& compute, const Matrix& weight, std::span<const float> bias,
                   int64_t first, int64_t count, const Panels& in, Panels& out, int64_t column) {
  compute.multiply_block(weight, {}, first, count, in, out, column);
  for (int64_t p = 0; !bias.empty() && p < out.panels(); ++p) {
    float* x = out.panel(p) + column * out.step();
    if (out.step() == kLanes) {
      compute.kernels.add_biases(bias.data() + first, count, x);
      continue;
    }
    for (int64_t row = 0; row < out.rows(); ++row) {
      for (int64_t o = 0; o < count; ++o) x[o * out.step() + row] += bias[first + o];
    }
  }
}

}  // namespace

void Compute::multiply_block(const Matrix& weight, std::span<const float> center, int64_t first,
                             int64_t count, const Panels& in, Panels& out, int64_t column) const {
  const bool has_rows = weight.column_stride == 1;
  const bool is_aligned = reinterpret_cast<uintptr_t>(weight.data) % weight.element_bytes() == 0;
  if (in.rows() <= kernels.max_streamed_rows && has_rows && is_aligned && center.empty()) {
    if (first % kOutputBlock == 0) progress();
    stream_block(kernels, weight, {first, count, 0, weight.columns}, in, 0, out, column);
    return;
  }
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
    if (in.step() < kLanes) {
      const Matrix copy{reinterpret_cast<const char*>(widened), Dtype::kFloat32, count, depth,
                        kWeightStride};
      stream_block(kernels, copy, {0, count, 0, depth}, in, k, out, column);
      continue;
    }
    const int64_t next_k = k + step < weight.columns ? k + step : 0;
    const WeightBlock next{next_k > 0 ? first : first + count, has_rows ? count : 0, next_k,
                           std::min(step, weight.columns - next_k)};
    const char* rows[kOutputBlock];
    const CachedVectors upcoming{rows, find_rows(weight, next, rows), 0,
                                 next.columns * weight.element_bytes()};
    kernels.multiply({widened, in.panel(0) + k * kLanes, out.panel(0) + column * kLanes,
                      in.stride(), out.stride(), in.rows(), count, depth, k > 0, upcoming});
  }
}

void Compute::multiply(const Matrix& weight, const Panels& in, Panels& out,
                       std::span<const float> bias) const {
  out.resize(in.rows(), weight.rows);
  for_each_block(*this, in.rows(), weight.rows, [&](int64_t first, int64_t count) {
    project_block(*this, weight, bias, first, count, in, out, first);
  });
}

void Compute::expand(const MlpWeights& mlp, const Panels& in, Panels& out) const {
  const auto activation = activation_kernel(kernels, spec.activation);
  const bool has_gate = !mlp.gate.weight.empty();
  out.resize(in.rows(), mlp.up.weight.rows);
  for_each_block(*this, in.rows(), out.columns(), [&](int64_t first, int64_t count) {
    thread_local Panels gate;
    gate.resize(in.rows(), count);
    project_block(*this, mlp.up.weight, mlp.up.bias, first, count, in, out, first);
    if (has_gate) project_block(*this, mlp.gate.weight, mlp.gate.bias, first, count, in, gate, 0);
    const int64_t lines = gate.lines();
    for (int64_t p = 0; p < out.panels(); ++p) {
      float *up = out.panel(p) + first * out.step(), *factors = gate.panel(p);
      activation(has_gate ? factors : up, lines);
      if (has_gate) std::transform(up, up + lines * kLanes, factors, up, std::multiplies<>());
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
  const Normalization norm{scales.weight.data(),
                           scales.bias.empty() ? nullptr : scales.bias.data(),
                           group,
                           spec.norm_epsilon,
                           spec.norm == Norm::kLayer,
                           in.step()};
  pool.for_each(in.panels(), [&](int64_t p) {
    if (group == 0) std::copy_n(in.panel(p), in.lines() * kLanes, out.panel(p));
    for (int64_t c = 0; group > 0 && c < in.columns(); c += group) {
      kernels.normalize(norm, in.panel(p) + c * in.step(), out.panel(p) + c * in.step());
    }
  });
  add_noise(out);
}

void Compute::activate(Activation activation, Panels& x) const {
  const auto kernel = activation_kernel(kernels, activation);
  pool.for_each(x.panels(), [&](int64_t p) { kernel(x.panel(p), x.lines()); });
}

void Compute::add(const Panels& addend, Panels& x) const {
  combine_panels(addend, x, std::plus<>());
  add_noise(x);
}

void Compute::scale(const Panels& factor, Panels& x) {
  combine_panels(factor, x, std::multiplies<>());
}

void Compute::add_noise(Panels& x) const {
  for (int64_t p = 0; p < x.panels(); ++p) noise.add_to(x.panel(p), x.lines() * kLanes);
}

void gather_rows(const Panels& in, std::span<const int64_t> rows, Panels& out) {
  out.resize(static_cast<int64_t>(rows.size()), in.columns());
  for (int64_t r = 0; r < out.rows(); ++r) {
    const float* from = in.row(rows[r]);
    float* to = out.row(r);
    for (int64_t c = 0; c < in.columns(); ++c) to[c * out.step()] = from[c * in.step()];
  }
}

}  // namespace muster::engine
