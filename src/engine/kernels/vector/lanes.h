#pragma once

#include <hwy/highway.h>

#include <cmath>
#include <cstdint>

#include "engine/kernels/kernels.h"

#define MUSTER_NO_UNROLL _Pragma("GCC unroll 1")
// Unrolls a short loop fully, so that the arrays which it indexes stay in registers. With a
// sanitizer's checks, the unrolled code would take minutes to compile.
#if HWY_IS_ASAN || HWY_IS_TSAN
#define MUSTER_UNROLL MUSTER_NO_UNROLL
#else
#define MUSTER_UNROLL _Pragma("GCC unroll 24")
#endif

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

namespace hn = hwy::HWY_NAMESPACE;

template <typename Number>
using Tag = hn::ScalableTag<Number>;
template <typename Number>
using Vector = hn::Vec<Tag<Number>>;
template <typename Number>
inline constexpr int64_t kWidth = hn::MaxLanes(Tag<Number>());
template <typename Number>
inline constexpr int kLineVectors = kLanes / kWidth<Number>;

using Floats = Vector<float>;

// Highway's emulation of float16 turns infinities and NaN into finite numbers.
inline constexpr bool kHasFloat16 =
    HWY_TARGET == HWY_AVX3 || HWY_TARGET == HWY_AVX2 || HWY_TARGET == HWY_NEON;

// Into the second-level cache.
HWY_INLINE void prefetch(const char* address) { __builtin_prefetch(address, 0, 2); }

template <typename Number>
HWY_INLINE Vector<Number> splat(Number value) {
  return hn::Set(Tag<Number>(), value);
}
template <typename Number>
HWY_INLINE Vector<Number> load(const Number* from) {
  return hn::Load(Tag<Number>(), from);
}
template <typename Number>
HWY_INLINE void store(Vector<Number> value, Number* to) {
  hn::Store(value, Tag<Number>(), to);
}

// a x b + c, rounded once. Only SSE4 rounds twice.
template <typename V>
HWY_INLINE V fused(V a, V b, V c) {
#if HWY_TARGET == HWY_SCALAR
  return V(std::fma(a.raw, b.raw, c.raw));
#else
  return hn::MulAdd(a, b, c);
#endif
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
