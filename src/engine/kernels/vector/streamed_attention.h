#pragma once

// Softmax and mixing for few queries. The lanes are keys in the first and dimensions in the second.
// The results have the bits of soften() and mix().
#include <algorithm>

#include "engine/kernels/vector/exponentials.h"
#include "engine/kernels/vector/products.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

inline void soften_row(float* scores, int64_t lines, float scale) {
  Floats tops[kLineVectors<float>];
  find_largest(scores, lines, tops);
  Floats top = tops[0];
  for (const Floats other : tops) top = hn::Max(top, other);
  top = hn::MaxOfLanes(Tag<float>(), top);
  for (int64_t i = 0; i < lines * kLanes; i += kWidth<float>) {
    store(exp(hn::Mul(hn::Sub(load(scores + i), top), splat(scale))), scores + i);
  }
}

// Prefetches some values in order of address, which the CPU's own prefetcher can follow. Mixing
// reads them in another order.
struct ValuePrefetcher {
  const char *const *token, *const *end;
  int64_t byte;  // Of the value of `token`.

  template <int64_t kBytes>
  HWY_INLINE void advance(const CachedVectors& values) {
    if (token == end) return;
    MUSTER_UNROLL for (int64_t i = 0; i < kBytes; i += 64) {
      prefetch(*token + values.offset + byte + i);
    }
    byte += kBytes;
    if (byte < values.size * 4) return;
    byte = 0;
    ++token;
  }
};

// Some tokens.
struct MixBlock {
  int64_t begin, end;
  ValuePrefetcher ahead;
};

// Mixes kVectors vectors of dimensions at a time, from `dimension` on. Returns the first one left.
template <int kRows, int kPasses, int kVectors, typename LaneTag>
HWY_INLINE int64_t mix_dimensions(LaneTag tag, const RowMix& m, MixBlock& block,
                                  int64_t dimension) {
  constexpr int64_t kStep = hn::MaxLanes(LaneTag());
  const CachedVectors values = m.values;
  for (; dimension + kVectors * kStep <= values.size; dimension += kVectors * kStep) {
    float* const out = m.out + dimension;
    const int64_t offset = values.offset + dimension * 4;
    hn::Vec<LaneTag> sums[kRows][kVectors];
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      const int row = n / kVectors, v = n % kVectors;
      sums[row][v] = hn::LoadU(tag, out + row * values.size + v * kStep);
    }
    for (int64_t j = block.begin; j < block.end; ++j) {
      const auto* value = reinterpret_cast<const float*>(values.tokens[j] + offset);
      block.ahead.advance<kVectors * kStep * 4 / kPasses>(values);
      MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
        const auto part = hn::LoadU(tag, value + v * kStep);
        MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
          sums[row][v] = fused(part, hn::Set(tag, m.weights[row * m.stride + j]), sums[row][v]);
        }
      }
    }
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      const int row = n / kVectors, v = n % kVectors;
      hn::StoreU(sums[row][v], tag, out + row * values.size + v * kStep);
    }
  }
  return dimension;
}

// Each of the kPasses over a block issues an equal share of its prefetches.
template <int kRows, int kPasses>
HWY_NOINLINE void mix_pass(const RowMix& m, MixBlock& shared) {
  constexpr int kVectors = 4 * kRows <= kTileSums ? 4 : 2;
  MixBlock block = shared;  // A copy stays in registers.
  int64_t done = mix_dimensions<kRows, kPasses, kVectors>(Tag<float>(), m, block, 0);
  done = mix_dimensions<kRows, kPasses, 1>(Tag<float>(), m, block, done);
  mix_dimensions<kRows, kPasses, 1>(hn::CappedTag<float, 1>(), m, block, done);
  shared = block;
  float sums[kRows];
  MUSTER_UNROLL for (int row = 0; row < kRows; ++row) sums[row] = m.sums[row];
  for (int64_t j = block.begin; j < block.end; ++j) {
    MUSTER_UNROLL for (int row = 0; row < kRows; ++row) sums[row] += m.weights[row * m.stride + j];
  }
  MUSTER_UNROLL for (int row = 0; row < kRows; ++row) m.sums[row] = sums[row];
}

template <int kRows>
void mix_block(const RowMix& m, MixBlock& block) {
  if constexpr (2 * kRows <= kTileSums) {
    mix_pass<kRows, 1>(m, block);
  } else {
    constexpr int kHalf = kFewRows / 2;
    mix_pass<kHalf, 2>(m, block);
    mix_pass<kRows - kHalf, 2>({m.weights + kHalf * m.stride, kRows - kHalf, m.stride, m.values,
                                m.out + kHalf * m.values.size, m.sums + kHalf},
                               block);
  }
}

inline void mix_rows(const RowMix& m) {
  constexpr int64_t kBlock = 16;  // Tokens whose values stay in the first-level cache.
  using BlockKernel = void (*)(const RowMix&, MixBlock&);
  constexpr BlockKernel kByRows[kFewRows] = {mix_block<1>, mix_block<2>, mix_block<3>,
                                             mix_block<4>, mix_block<5>, mix_block<6>,
                                             mix_block<7>, mix_block<8>};
  std::fill_n(m.out, m.rows * m.values.size, 0.0F);
  std::fill_n(m.sums, m.rows, 0.0F);
  for (int64_t begin = 0; begin < m.values.count; begin += kBlock) {
    const auto after = [&](int64_t blocks) {
      return std::min(begin + blocks * kBlock, m.values.count);
    };
    MixBlock block{begin, after(1), {m.values.tokens + after(2), m.values.tokens + after(3), 0}};
    kByRows[m.rows - 1](m, block);
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
