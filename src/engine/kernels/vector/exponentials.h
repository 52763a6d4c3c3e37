#pragma once

// Activations, softmax and log-sum-exp, all built on one exponential. NaN passes through each.
#include <limits>

#include "engine/kernels/vector/lanes.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

// Results below exp(-kExpRange) become 0. They could not change a sum that contains 1, and their
// products would be subnormal, which many CPUs compute slowly.
inline constexpr float kExpRange = 60;
inline constexpr float kMinusInfinity = -std::numeric_limits<float>::infinity();

// For x <= kExpRange, within 2 units in the last place. Each operation needs the previous one's
// result, so several vectors take turns.
template <int kCount>
HWY_INLINE void exp_each(Floats (&x)[kCount]) {
  constexpr float kTerms[] = {8.3687101e-3F, 4.1668389e-2F, 1.6666521e-1F, 4.9999994e-1F, 1, 1};
  const Floats rounder = splat(0x1.8p23F + 127);  // Adding it leaves the biased exponent's bits.
  Floats shifted[kCount], rest[kCount], sum[kCount];
  MUSTER_UNROLL for (int n = 0; n < kCount; ++n) {
    shifted[n] = fused(x[n], splat(1.44269504F), rounder);
    const Floats exponent = hn::Sub(shifted[n], rounder);
    rest[n] = fused(exponent, splat(2.12194440e-4F), fused(exponent, splat(-0.693359375F), x[n]));
    sum[n] = splat(1.3814613e-3F);
  }
  MUSTER_UNROLL for (const float term : kTerms) {
    MUSTER_UNROLL for (int n = 0; n < kCount; ++n) sum[n] = fused(sum[n], rest[n], splat(term));
  }
  MUSTER_UNROLL for (int n = 0; n < kCount; ++n) {
    const Floats power =
        hn::BitCast(Tag<float>(), hn::ShiftLeft<23>(hn::BitCast(Tag<uint32_t>(), shifted[n])));
    x[n] = hn::IfThenZeroElse(hn::Lt(x[n], splat(-kExpRange)), hn::Mul(sum[n], power));
  }
}

HWY_INLINE Floats exp(Floats x) {
  Floats one[] = {x};
  exp_each(one);
  return one[0];
}

// 1 + exp(-x)
HWY_INLINE Floats inverse_sigmoid(Floats x) {
  const Floats low = splat(-kExpRange);
  return hn::Add(splat(1.0F), exp(hn::Neg(hn::IfThenElse(hn::Lt(x, low), low, x))));
}

HWY_INLINE Floats silu_of(Floats x) { return hn::Div(x, inverse_sigmoid(x)); }
HWY_INLINE Floats sigmoid_of(Floats x) { return hn::Div(splat(1.0F), inverse_sigmoid(x)); }

// (1 + tanh(u)) / 2 is the sigmoid of 2 u.
HWY_INLINE Floats gelu_tanh_of(Floats x) {
  constexpr float kSlope = 1.5957691216F;  // 2 sqrt(2 / pi)
  const Floats factor = fused(hn::Mul(x, x), splat(0.044715F * kSlope), splat(kSlope));
  return hn::Div(x, inverse_sigmoid(hn::Mul(x, factor)));
}

// The normal distribution's tail is formula 7.1.26 of Abramowitz and Stegun, with an error of 1e-7.
HWY_INLINE Floats gelu_of(Floats x) {
  const Floats one = splat(1.0F);
  const Floats t = hn::Div(one, fused(hn::Abs(x), splat(0.3275911F * 0.70710678F), one));
  Floats sum = splat(1.061405429F / 2);
  sum = fused(sum, t, splat(-1.453152027F / 2));
  sum = fused(sum, t, splat(1.421413741F / 2));
  sum = fused(sum, t, splat(-0.284496736F / 2));
  sum = fused(sum, t, splat(0.254829592F / 2));
  const Floats tail = hn::Mul(hn::Mul(sum, t), exp(hn::Mul(hn::Mul(x, x), splat(-0.5F))));
  return hn::Mul(x, hn::IfThenElse(hn::Lt(x, splat(0.0F)), tail, hn::Sub(one, tail)));
}

template <Floats (*kFunction)(Floats)>
void apply(float* x, int64_t lines) {
  for (int64_t i = 0; i < lines * kLanes; i += kWidth<float>) store(kFunction(load(x + i)), x + i);
}

inline void soft_cap(float* x, int64_t lines, float scale, float cap) {
  const Floats slope = splat(2 * scale / cap), one = splat(1.0F);
  for (int64_t i = 0; i < lines * kLanes; i += kWidth<float>) {
    const Floats value = load(x + i);
    const Floats small = exp(hn::Neg(hn::Mul(hn::Abs(value), slope)));
    const Floats tanh = hn::Div(hn::Sub(one, small), hn::Add(one, small));
    // An infinite input becomes NaN, so that the cap cannot hide an overflow.
    const Floats capped = hn::CopySign(hn::Mul(tanh, splat(cap)), value);
    store(hn::Add(capped, hn::Sub(value, value)), x + i);
  }
}

// Each lane's maximum over `count` lines.
template <typename Number>
HWY_INLINE void find_largest(const Number* x, int64_t count,
                             Vector<Number> (&top)[kLineVectors<Number>]) {
  MUSTER_UNROLL for (int v = 0; v < kLineVectors<Number>; ++v) top[v] =
      load(x + v * kWidth<Number>);
  for (int64_t j = 1; j < count; ++j) {
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<Number>; ++v) {
      top[v] = hn::Max(top[v], load(x + j * kLanes + v * kWidth<Number>));
    }
  }
}

// For one vector of lanes in kLines lines. Adds the weights to `sum`.
template <int kLines>
HWY_INLINE void exponentiate_lines(const float* scores, Floats top, float scale, float* weights,
                                   Floats& sum) {
  Floats x[kLines];
  MUSTER_UNROLL for (int64_t n = 0; n < kLines; ++n) {
    x[n] = hn::Mul(hn::Sub(load(scores + n * kLanes), top), splat(scale));
  }
  exp_each(x);
  MUSTER_UNROLL for (int64_t n = 0; n < kLines; ++n) {
    store(x[n], weights + n * kLanes);
    sum = hn::Add(sum, x[n]);
  }
}

// For one vector of lanes. Returns the sum of the weights.
HWY_INLINE Floats exponentiate(const float* scores, int64_t count, Floats top, float scale,
                               float* weights) {
  constexpr int kLines = 4;
  Floats sum = splat(0.0F);
  int64_t j = 0;
  for (; j + kLines <= count; j += kLines) {
    exponentiate_lines<kLines>(scores + j * kLanes, top, scale, weights + j * kLanes, sum);
  }
  for (; j < count; ++j) {
    exponentiate_lines<1>(scores + j * kLanes, top, scale, weights + j * kLanes, sum);
  }
  return sum;
}

inline void soften(const float* scores, int64_t lanes, int64_t count, float scale, float* weights,
                   float* sums) {
  Floats top[kLineVectors<float>];
  find_largest(scores, count, top);
  for (int64_t lane = 0; lane < lanes; lane += kWidth<float>) {
    store(exponentiate(scores + lane, count, top[lane / kWidth<float>], scale, weights + lane),
          sums + lane);
  }
}

// The differences from the largest score are small enough for float32.
inline void soften64(const double* scores, int64_t lanes, int64_t count, double scale,
                     float* weights, float* sums) {
  const hn::Rebind<float, Tag<double>> narrow;
  Vector<double> top[kLineVectors<double>];
  find_largest(scores, count, top);
  for (int64_t j = 0; j < count; ++j) {
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<double>; ++v) {
      const int64_t i = j * kLanes + v * kWidth<double>;
      hn::Store(hn::DemoteTo(narrow, hn::Sub(load(scores + i), top[v])), narrow, weights + i);
    }
  }
  for (int64_t lane = 0; lane < lanes; lane += kWidth<float>) {
    store(
        exponentiate(weights + lane, count, splat(0.0F), static_cast<float>(scale), weights + lane),
        sums + lane);
  }
}

inline void summarize(const float* logits, int64_t count, int32_t first_token, bool is_first,
                      LogitSummary& summary) {
  for (int64_t lane = 0; lane < kLanes; lane += kWidth<float>) {
    const Floats old_top = is_first ? splat(kMinusInfinity) : load(summary.top + lane);
    Floats top = old_top, second = is_first ? old_top : load(summary.second + lane);
    Vector<int32_t> token = splat(first_token);
    Vector<int32_t> top_token = is_first ? token : load(summary.top_index + lane);
    for (int64_t i = lane; i < count * kLanes; i += kLanes) {
      const Floats logit = load(logits + i);
      const auto is_new_top = hn::RebindMask(Tag<int32_t>(), hn::Gt(logit, top));
      top_token = hn::IfThenElse(is_new_top, token, top_token);
      token = hn::Add(token, splat(1));
      second = hn::Max(second, hn::Min(top, logit));
      top = hn::Max(top, logit);
    }
    Floats sum = splat(0.0F);
    for (int64_t i = lane; i < count * kLanes; i += kLanes) {
      sum = hn::Add(sum, exp(hn::Sub(load(logits + i), top)));
    }
    if (!is_first) sum = fused(load(summary.sum + lane), exp(hn::Sub(old_top, top)), sum);
    // Adding 0 turns -0 into +0. Instruction sets differ in which of the two is the maximum.
    store(hn::Add(top, splat(0.0F)), summary.top + lane);
    store(hn::Add(second, splat(0.0F)), summary.second + lane);
    store(top_token, summary.top_index + lane);
    store(sum, summary.sum + lane);
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
