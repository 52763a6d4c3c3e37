#pragma once

// Matrix products. Each result is one chain of fused multiply-adds, however the work is tiled.
#include <algorithm>

#include "engine/kernels/vector/lanes.h"
#include "engine/weights/matrix.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

// A tile keeps kTileSums sums in registers, for up to kTileVectors vectors of lanes. With AVX-512
// the inputs come from the second-level cache, so three vectors are faster than four.
inline constexpr int kTileVectors = HWY_TARGET == HWY_NEON ? 4 : HWY_TARGET == HWY_AVX3 ? 3 : 2;
inline constexpr int kTileSums = kTileVectors == 2 ? 12 : 24;

// Some vectors of lanes, with their inputs and results.
template <typename Number>
struct Strip {
  const Number* in;
  Number* out;
  int64_t in_step, out_step;  // From one vector to the next.
  int64_t depth;
  bool accumulate;
};

// Fetches the next product's weights, a few rows before each tile of this one.
struct Prefetcher {
  CachedVectors left;
  int64_t rows_per_tile;

  HWY_INLINE void advance() {
    for (int64_t i = 0; i < rows_per_tile && left.count > 0; ++i, --left.count) {
      const char* row = *left.tokens++ + left.offset;
      for (int64_t byte = 0; byte < left.size; byte += 64) prefetch(row + byte);
      prefetch(row + left.size - 1);
    }
  }
};

// Into the first-level cache: those of `count` vectors from `first` on that exist.
template <typename Number>
HWY_INLINE void prefetch_vectors(const CachedVectors& vectors, int64_t first, int64_t count) {
  for (int64_t j = first; j < std::min(first + count, vectors.count); ++j) {
    const auto* vector = reinterpret_cast<const Number*>(vectors.tokens[j] + vectors.offset);
    for (int64_t i = 0; i < vectors.size; i += 64 / sizeof(Number)) __builtin_prefetch(vector + i);
  }
}

// Three sources of the numbers that multiply all lanes. at(first, i, k) is factor k of output
// first + i. look_ahead(first, count) is called before each tile.
struct WidenedWeights {
  const float* data;
  Prefetcher* prefetcher;
  HWY_INLINE void look_ahead(int64_t /*first*/, int /*count*/) const { prefetcher->advance(); }
  [[nodiscard]] HWY_INLINE float at(int64_t first, int i, int64_t k) const {
    return (data + first * kWeightStride + k)[i * kWeightStride];
  }
};
template <typename Number>
struct Keys {
  CachedVectors cached;
  HWY_INLINE void look_ahead(int64_t first, int count) const {
    constexpr int64_t kKeysAhead = 12;
    prefetch_vectors<Number>(cached, first + kKeysAhead, count);
  }
  [[nodiscard]] HWY_INLINE Number at(int64_t first, int i, int64_t k) const {
    return reinterpret_cast<const Number*>(cached.tokens[first + i] + cached.offset)[k];
  }
};
struct Values {
  CachedVectors cached;  // The values after the first `depth` are the next block's.
  int64_t depth, ahead_per_output;
  HWY_INLINE void look_ahead(int64_t first, int count) const {
    prefetch_vectors<float>(cached, depth + first * ahead_per_output, count * ahead_per_output);
  }
  [[nodiscard]] HWY_INLINE float at(int64_t first, int i, int64_t k) const {
    return (reinterpret_cast<const float*>(cached.tokens[k] + cached.offset) + first)[i];
  }
};

template <int kVectors, int kOutputs, typename Number, typename Factors>
HWY_INLINE void multiply_tile(const Strip<Number> strip, const Factors factors, int64_t first) {
  Number* const out = strip.out + first * kLanes;
  Vector<Number> sums[kOutputs][kVectors];
  MUSTER_UNROLL for (int i = 0; i < kOutputs; ++i) {
    MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
      sums[i][v] =
          strip.accumulate ? load(out + i * kLanes + v * strip.out_step) : splat<Number>(0);
    }
  }
  for (int64_t k = 0; k < strip.depth; ++k) {
    // Only the operands of the inner loop stay in registers, so it is the shorter one.
    MUSTER_UNROLL for (int n = 0; n < kOutputs * kVectors; ++n) {
      const int i = kVectors <= kOutputs ? n / kVectors : n % kOutputs;
      const int v = kVectors <= kOutputs ? n % kVectors : n / kOutputs;
      const Vector<Number> in = load(strip.in + k * kLanes + v * strip.in_step);
      sums[i][v] = fused(splat(factors.at(first, i, k)), in, sums[i][v]);
    }
  }
  MUSTER_UNROLL for (int i = 0; i < kOutputs; ++i) {
    MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
      store(sums[i][v], out + i * kLanes + v * strip.out_step);
    }
  }
}

template <int kVectors, typename Number, typename Factors>
HWY_NOINLINE void multiply_strip(const Strip<Number>& strip, const Factors& factors,
                                 int64_t outputs) {
  constexpr int kOutputs = std::min(8, kTileSums / kVectors);
  int64_t done = 0;
  // A tile of two outputs is slow, so six and two are computed as four and four.
  for (; done + kOutputs <= outputs && (kOutputs != 6 || done + 8 != outputs); done += kOutputs) {
    factors.look_ahead(done, kOutputs);
    multiply_tile<kVectors, kOutputs>(strip, factors, done);
  }
  for (; kOutputs > 4 && done + 4 <= outputs; done += 4) {
    factors.look_ahead(done, 4);
    multiply_tile<kVectors, 4>(strip, factors, done);
  }
  if (done + 2 <= outputs) {
    multiply_tile<kVectors, 2>(strip, factors, done);
    done += 2;
  }
  if (done < outputs) multiply_tile<kVectors, 1>(strip, factors, done);
}

// `strip` describes the first of `vectors` vectors.
template <int kVectors, typename Number, typename Factors>
HWY_INLINE void multiply_vectors(Strip<Number> strip, int64_t vectors, const Factors& factors,
                                 int64_t outputs) {
  // A strip of one vector is slow, so four vectors are two strips of two.
  for (; vectors >= kVectors && (kVectors != 3 || vectors != 4); vectors -= kVectors) {
    multiply_strip<kVectors>(strip, factors, outputs);
    if (vectors == kVectors) return;
    strip.in += kVectors * strip.in_step;
    strip.out += kVectors * strip.out_step;
  }
  if constexpr (kVectors > 1) {
    multiply_vectors<(kVectors + 1) / 2>(strip, vectors, factors, outputs);
  }
}

template <typename Number, typename Factors>
HWY_INLINE void multiply_panel(const Number* in, int64_t lanes, int64_t depth,
                               const Factors& factors, int64_t outputs, bool accumulate,
                               Number* out) {
  constexpr int64_t kStep = kWidth<Number>;
  multiply_vectors<std::min<int>(4, kLanes / kStep)>(
      Strip<Number>{in, out, kStep, kStep, depth, accumulate}, divide_up(lanes, kStep), factors,
      outputs);
}

inline void multiply(const Product& p) {
  const int64_t tiles = divide_up(p.rows * p.outputs, kTileSums * kWidth<float>);
  Prefetcher prefetcher{p.upcoming, divide_up(p.upcoming.count, std::max<int64_t>(1, tiles))};
  const WidenedWeights weights{p.weights, &prefetcher};
  if constexpr (kWidth<float> == kLanes) {  // A vector is a panel, so a tile spans several.
    multiply_vectors<kTileVectors>(
        Strip<float>{p.in, p.out, p.in_stride, p.out_stride, p.depth, p.accumulate},
        divide_up(p.rows, kLanes), weights, p.outputs);
  } else {
    for (int64_t panel = 0; panel * kLanes < p.rows; ++panel) {
      multiply_panel(p.in + panel * p.in_stride, std::min(kLanes, p.rows - panel * kLanes), p.depth,
                     weights, p.outputs, p.accumulate, p.out + panel * p.out_stride);
    }
  }
}

template <typename Number>
void score(const Number* queries, int64_t lanes, const CachedVectors& keys, Number* scores) {
  multiply_panel(queries, lanes, keys.size, Keys<Number>{keys}, keys.count, false, scores);
}

inline void mix(const float* weights, int64_t lanes, const CachedVectors& values, float* out) {
  constexpr int64_t kBlock = 64;  // Tokens whose values stay in the first-level cache.
  const int64_t ahead_per_output = divide_up(kBlock, values.size);
  for (int64_t done = 0; done < values.count; done += kBlock) {
    const CachedVectors rest{values.tokens + done, values.count - done, values.offset, values.size};
    const Values block{rest, std::min(kBlock, rest.count), ahead_per_output};
    multiply_panel(weights + done * kLanes, lanes, block.depth, block, values.size, done > 0, out);
  }
}

template <typename Narrow>
HWY_INLINE int64_t widen_vectors(const char* in, int64_t count, float* out) {
  const hn::Rebind<Narrow, Tag<float>> narrow;
  int64_t done = 0;
  for (; done + kWidth<float> <= count; done += kWidth<float>) {
    const auto* from = reinterpret_cast<const Narrow*>(in) + done;
    hn::StoreU(hn::PromoteTo(Tag<float>(), hn::LoadU(narrow, from)), Tag<float>(), out + done);
  }
  return done;
}

inline void widen_row(const char* in, Dtype dtype, int64_t count, float* out) {
  if (dtype == Dtype::kFloat32) {
    __builtin_memcpy(out, in, static_cast<size_t>(count) * sizeof(float));
    return;
  }
  int64_t done = 0;
  // With gcc 14, Highway's scalar conversion changes the bits of a signalling NaN.
  if (HWY_TARGET != HWY_SCALAR && reinterpret_cast<uintptr_t>(in) % 2 == 0) {
    if (dtype == Dtype::kBFloat16) done = widen_vectors<hwy::bfloat16_t>(in, count, out);
    if (dtype == Dtype::kFloat16 && kHasFloat16) {
      done = widen_vectors<hwy::float16_t>(in, count, out);
    }
  }
  for (; done < count; ++done) out[done] = widen(in + 2 * done, dtype);
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
