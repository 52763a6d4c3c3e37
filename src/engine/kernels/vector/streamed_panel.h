#pragma once

// The product of one full panel with weights that are read where they are stored. Each lane holds a
// row, as in products.h. The weights are widened between the multiply-adds, a few columns at a
// time, so that reading memory and computing overlap.
#include <algorithm>

#include "engine/kernels/vector/products.h"
#include "engine/kernels/vector/transposition.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

inline constexpr int kPanelOutputs = std::min(8, kTileSums / kLineVectors<float>);
inline constexpr int64_t kPieceColumns = 16;

// Some columns of kPanelOutputs rows of weights. bfloat16 has the even columns first.
struct alignas(64) WeightPiece {
  float rows[kPanelOutputs][kPieceColumns];
};

template <Dtype kType>
constexpr int64_t place_in_piece(int64_t column) {
  return kType == Dtype::kBFloat16 ? column % 2 * (kPieceColumns / 2) + column / 2 : column;
}

template <Dtype kType>
HWY_INLINE void widen_piece(const char* from, float* to) {
  using Shape = TileShape<kType>;
  constexpr int64_t kWords = kPieceColumns / Shape::kWordColumns;
  const hn::CappedTag<float, kWords> tag;
  const hn::RebindToUnsigned<decltype(tag)> bits;
  MUSTER_UNROLL for (int64_t word = 0; word < kWords; word += hn::MaxLanes(tag)) {
    const auto words = load_words<kType>(tag, from + word * Shape::kWordBytes);
    if constexpr (kType == Dtype::kBFloat16) {
      const auto pairs = hn::BitCast(bits, words);
      hn::Store(hn::BitCast(tag, hn::ShiftLeft<16>(pairs)), tag, to + word);
      hn::Store(hn::BitCast(tag, hn::And(pairs, hn::Set(bits, 0xFFFF0000U))), tag,
                to + kWords + word);
    } else {
      hn::Store(words, tag, to + word);
    }
  }
}

using PanelSums = Floats[kPanelOutputs][kLineVectors<float>];

// `factors` is a column of a WeightPiece.
HWY_INLINE void add_column(const float* factors, const float* in, PanelSums& sums) {
  Floats rows[kLineVectors<float>];
  MUSTER_UNROLL for (int v = 0; v < kLineVectors<float>; ++v) rows[v] =
      load(in + v * kWidth<float>);
  MUSTER_UNROLL for (int i = 0; i < kPanelOutputs; ++i) {
    const Floats factor = splat(factors[i * kPieceColumns]);
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<float>; ++v) {
      sums[i][v] = fused(factor, rows[v], sums[i][v]);
    }
  }
}

// Computes the kPanelOutputs lines of `out` over whole pieces. `weights` has their rows, and then
// the next one. The rows from that one on are usually adjacent, and are prefetched in that order.
template <Dtype kType>
HWY_NOINLINE void add_pieces(const StreamedProduct& p, const char* const* weights, float* out) {
  const float* in = p.in;
  int64_t offset = p.weights.offset;
  constexpr int64_t kPieceBytes = kPieceColumns * TileShape<kType>::kElementBytes;
  const int64_t last = offset + (p.weights.size / kPieceColumns - 1) * kPieceBytes;
  WeightPiece both[2], *current = &both[0], *next = &both[1];
  const char* upcoming = weights[kPanelOutputs] + offset;
  PanelSums sums;
  MUSTER_UNROLL for (int i = 0; i < kPanelOutputs; ++i) {
    widen_piece<kType>(weights[i] + offset, current->rows[i]);
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<float>; ++v) {
      sums[i][v] = p.accumulate ? load(out + i * kLanes + v * kWidth<float>) : splat(0.0F);
    }
  }
  for (; offset <= last; offset += kPieceBytes, std::swap(current, next)) {
    const int64_t ahead = std::min(offset + kPieceBytes, last);
    MUSTER_UNROLL for (int k = 0; k < kPieceColumns; ++k, in += kLanes) {
      if (const int i = k / 2; k % 2 == 0 && i < kPanelOutputs) {
        if (i * kPieceBytes % 64 == 0) prefetch(upcoming);
        upcoming += kPieceBytes;
        widen_piece<kType>(weights[i] + ahead, next->rows[i]);
      }
      add_column(current->rows[0] + place_in_piece<kType>(k), in, sums);
    }
  }
  MUSTER_UNROLL for (int i = 0; i < kPanelOutputs; ++i) {
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<float>; ++v) {
      store(sums[i][v], out + i * kLanes + v * kWidth<float>);
    }
  }
}

// For any number of outputs up to kPanelOutputs, and any depth.
template <Dtype kType>
HWY_NOINLINE void add_uneven(const StreamedProduct& p, int64_t first, float* out) {
  const int64_t count = std::min<int64_t>(kPanelOutputs, p.weights.count - first);
  const char* weights[kPanelOutputs + 1];
  for (int64_t i = 0; i <= kPanelOutputs; ++i) {
    weights[i] = p.weights.tokens[std::min(first + i, p.weights.count + p.upcoming - 1)];
  }
  alignas(64) float sums[kPanelOutputs * kLanes] = {};
  if (p.accumulate) std::copy_n(out, count * kLanes, sums);
  if (p.weights.size >= kPieceColumns) add_pieces<kType>(p, weights, sums);
  for (int64_t k = p.weights.size / kPieceColumns * kPieceColumns; k < p.weights.size; ++k) {
    const int64_t offset = p.weights.offset + k * TileShape<kType>::kElementBytes;
    for (int64_t i = 0; i < count * kLanes; i += kWidth<float>) {
      const Floats factor = splat(widen(weights[i / kLanes] + offset, kType));
      store(fused(factor, load(p.in + k * kLanes + i % kLanes), load(sums + i)), sums + i);
    }
  }
  std::copy_n(sums, count * kLanes, out);
}

template <Dtype kType>
void add_outputs(const StreamedProduct& p) {
  for (int64_t first = 0; first < p.weights.count; first += kPanelOutputs) {
    const int64_t left = p.weights.count - first;
    if (p.weights.size % kPieceColumns == 0 && left >= kPanelOutputs &&
        left + p.upcoming > kPanelOutputs) {
      add_pieces<kType>(p, p.weights.tokens + first, p.out + first * kLanes);
    } else {
      add_uneven<kType>(p, first, p.out + first * kLanes);
    }
  }
}

inline void stream_panel(const StreamedProduct& p) {
  if (p.dtype == Dtype::kBFloat16) return add_outputs<Dtype::kBFloat16>(p);
  if (p.dtype == Dtype::kFloat16) return add_outputs<Dtype::kFloat16>(p);
  add_outputs<Dtype::kFloat32>(p);
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
