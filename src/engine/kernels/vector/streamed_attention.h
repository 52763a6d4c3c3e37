#pragma once

// Softmax and mixing for few queries. The lanes are keys in the first and dimensions in the second.
// The results have the bits of soften() and mix().
#include <algorithm>

#include "engine/kernels/vector/exponentials.h"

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

// Some tokens, for the queries from `row` on.
struct MixBlock {
  int64_t begin, end, row;
};

// Mixes kVectors vectors of dimensions at a time, from `dimension` on. Returns the first one left.
template <int kRows, int kVectors, typename LaneTag>
HWY_INLINE int64_t mix_dimensions(LaneTag tag, const RowMix& m, MixBlock block, int64_t dimension) {
  constexpr int64_t kStep = hn::MaxLanes(LaneTag()), kTokensAhead = 24;
  const CachedVectors values = m.values;
  const float* const weights = m.weights + block.row * m.stride;
  for (; dimension + kVectors * kStep <= values.size; dimension += kVectors * kStep) {
    float* const out = m.out + block.row * values.size + dimension;
    const int64_t offset = values.offset + dimension * 4;
    hn::Vec<LaneTag> sums[kRows][kVectors];
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      const int row = n / kVectors, v = n % kVectors;
      sums[row][v] = hn::LoadU(tag, out + row * values.size + v * kStep);
    }
    for (int64_t j = block.begin; j < block.end; ++j) {
      const auto* value = reinterpret_cast<const float*>(values.tokens[j] + offset);
      const char* ahead = values.tokens[std::min(j + kTokensAhead, values.count - 1)] + offset;
      MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
        if (v * kStep % kLanes == 0) prefetch(ahead + v * kStep * 4);
        const auto part = hn::LoadU(tag, value + v * kStep);
        MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
          sums[row][v] = fused(part, hn::Set(tag, weights[row * m.stride + j]), sums[row][v]);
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

template <int kRows>
void mix_block(const RowMix& m, MixBlock block) {
  for (; block.row + kRows <= m.rows; block.row += kRows) {
    int64_t done = mix_dimensions<kRows, 4>(Tag<float>(), m, block, 0);
    done = mix_dimensions<kRows, 1>(Tag<float>(), m, block, done);
    mix_dimensions<kRows, 1>(hn::CappedTag<float, 1>(), m, block, done);
    float sums[kRows];
    MUSTER_UNROLL for (int row = 0; row < kRows; ++row) sums[row] = m.sums[block.row + row];
    for (int64_t j = block.begin; j < block.end; ++j) {
      MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
        sums[row] += m.weights[(block.row + row) * m.stride + j];
      }
    }
    MUSTER_UNROLL for (int row = 0; row < kRows; ++row) m.sums[block.row + row] = sums[row];
  }
  if constexpr (kRows > 1) {
    if (block.row < m.rows) mix_block<kRows - 1>(m, block);
  }
}

inline void mix_rows(const RowMix& m) {
  constexpr int64_t kBlock = 16;  // Tokens whose values stay in the first-level cache.
  constexpr int kRows = HWY_TARGET == HWY_AVX3 || HWY_TARGET == HWY_NEON ? 4 : 3;
  std::fill_n(m.out, m.rows * m.values.size, 0.0F);
  std::fill_n(m.sums, m.rows, 0.0F);
  for (int64_t begin = 0; begin < m.values.count; begin += kBlock) {
    mix_block<kRows>(m, {begin, std::min(begin + kBlock, m.values.count), 0});
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
