#pragma once

// Biases and normalization. They use no fused multiply-add, so every instruction set agrees.
#include "engine/kernels/vector/lanes.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

inline void add_biases(const float* biases, int64_t lines, float* x) {
  for (int64_t line = 0; line < lines; ++line, x += kLanes) {
    const Floats bias = splat(biases[line]);
    MUSTER_UNROLL for (int64_t lane = 0; lane < kLanes; lane += kWidth<float>) {
      store(hn::Add(load(x + lane), bias), x + lane);
    }
  }
}

inline void subtract(const float* other, int64_t count, float* x) {
  const Tag<float> tag;
  int64_t i = 0;
  for (; i + kWidth<float> <= count; i += kWidth<float>) {
    hn::StoreU(hn::Sub(hn::LoadU(tag, x + i), hn::LoadU(tag, other + i)), tag, x + i);
  }
  for (; i < count; ++i) x[i] -= other[i];
}

// Each lane's sum of (x - center), or of its square. The sums are float64, since a few columns can
// be thousands of times larger than the rest.
template <bool kSquares>
HWY_INLINE void sum_lines(const float* x, int64_t lines, int64_t step, const float* centers,
                          double* out) {
  const hn::Rebind<float, Tag<double>> narrow;
  Vector<double> sums[kLineVectors<double>];
  MUSTER_UNROLL for (int v = 0; v < kLineVectors<double>; ++v) sums[v] = splat(0.0);
  for (int64_t line = 0; line < lines; ++line, x += step) {
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<double>; ++v) {
      const int64_t lane = v * kWidth<double>;
      const Vector<double> value = hn::PromoteTo(
          Tag<double>(), hn::Sub(hn::LoadU(narrow, x + lane), hn::Load(narrow, centers + lane)));
      sums[v] = hn::Add(sums[v], kSquares ? hn::Mul(value, value) : value);
    }
  }
  MUSTER_UNROLL for (int v = 0; v < kLineVectors<double>; ++v) {
    store(sums[v], out + v * kWidth<double>);
  }
}

inline void normalize(const Normalization& norm, const float* in, float* out) {
  alignas(64) float means[kLanes] = {}, factors[kLanes];
  alignas(64) double sums[kLanes];
  const auto size = static_cast<double>(norm.size);
  if (norm.subtracts_mean) {
    sum_lines<false>(in, norm.size, norm.step, means, sums);
    for (int64_t lane = 0; lane < kLanes; ++lane) {
      means[lane] = static_cast<float>(sums[lane] / size);
    }
  }
  sum_lines<true>(in, norm.size, norm.step, means, sums);
  for (int64_t lane = 0; lane < kLanes; ++lane) {
    factors[lane] = static_cast<float>(1 / std::sqrt(sums[lane] / size + norm.epsilon));
  }
  if (norm.step < kLanes) {
    for (int64_t row = 0; row < norm.step; ++row) {
      for (int64_t c = 0, i = row; c < norm.size; ++c, i += norm.step) {
        const float bias = norm.biases == nullptr ? 0.0F : norm.biases[c];
        out[i] = (in[i] - means[row]) * factors[row] * norm.weights[c] + bias;
      }
    }
    return;
  }
  for (int64_t line = 0; line < norm.size; ++line, in += kLanes, out += kLanes) {
    const Floats weight = splat(norm.weights[line]);
    const Floats bias = splat(norm.biases == nullptr ? 0.0F : norm.biases[line]);
    MUSTER_UNROLL for (int64_t lane = 0; lane < kLanes; lane += kWidth<float>) {
      const Floats unit =
          hn::Mul(hn::Sub(load(in + lane), load(means + lane)), load(factors + lane));
      store(hn::Add(hn::Mul(unit, weight), bias), out + lane);
    }
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
