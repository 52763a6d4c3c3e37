#pragma once

// Turns a tile of kLanes stored vectors into columns, so that each lane holds another vector.
#include <iterator>

#include "engine/kernels/vector/lanes.h"
#include "engine/weights/matrix.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

// A tile has kLanes words of each vector. A word is a float32, a widened float16 or two bfloat16.
template <Dtype kType>
struct TileShape {
  static constexpr int64_t kElementBytes = kType == Dtype::kFloat32 ? 4 : 2;
  static constexpr int64_t kWordColumns = kType == Dtype::kBFloat16 ? 2 : 1;
  static constexpr int64_t kWordBytes = kWordColumns * kElementBytes;
  static constexpr int64_t kColumns = kLanes * kWordColumns, kBytes = kLanes * kWordBytes;
  static constexpr int64_t kQuarterColumns = kColumns / 4;
};

// With AVX-512, half of the transposition is done: words[q][i] holds quarter q of the vectors i,
// i + 4, i + 8 and i + 12, so the other half needs only shuffles within 128 bits. Otherwise
// words[q][i] is word 4 q + i of all vectors.
struct alignas(64) StagedTile {
  float words[4][4][kLanes];
};

template <Dtype kType, typename WordTag>
HWY_INLINE auto load_words(WordTag tag, const char* from) {
  if constexpr (kType == Dtype::kFloat16 && !kHasFloat16) {
    float words[hn::MaxLanes(WordTag())];
    for (size_t i = 0; i < std::size(words); ++i) words[i] = widen(from + 2 * i, kType);
    return hn::LoadU(tag, words);
  } else if constexpr (kType == Dtype::kFloat16) {
    const hn::Rebind<hwy::float16_t, WordTag> narrow;
    return hn::PromoteTo(tag, hn::LoadU(narrow, reinterpret_cast<const hwy::float16_t*>(from)));
  } else {
    return hn::LoadU(tag, reinterpret_cast<const float*>(from));
  }
}

// Transposes each block of 128 bits of four vectors.
HWY_INLINE void transpose_blocks(Vector<uint32_t> (&words)[4]) {
  const Tag<uint32_t> singles;
  const Tag<uint64_t> doubles;
  Vector<uint64_t> pairs[2][2];
  MUSTER_UNROLL for (int64_t i = 0; i < 2; ++i) {
    const auto even = words[2 * i], odd = words[2 * i + 1];
    pairs[0][i] = hn::BitCast(doubles, hn::InterleaveLower(singles, even, odd));
    pairs[1][i] = hn::BitCast(doubles, hn::InterleaveUpper(singles, even, odd));
  }
  MUSTER_UNROLL for (int64_t i = 0; i < 2; ++i) {
    words[2 * i] = hn::BitCast(singles, hn::InterleaveLower(doubles, pairs[i][0], pairs[i][1]));
    words[2 * i + 1] = hn::BitCast(singles, hn::InterleaveUpper(doubles, pairs[i][0], pairs[i][1]));
  }
}

// Stages four vectors, which are part i of four. It reads each vector's words at once, because the
// rows of a matrix often share one cache set and evict each other.
template <Dtype kType>
HWY_INLINE void stage_vectors(const char* const* vectors, int64_t offset, int64_t i,
                              StagedTile& tile) {
  constexpr int64_t kWordBytes = TileShape<kType>::kWordBytes;
  const Tag<float> tag;
#if HWY_TARGET == HWY_AVX3
  const hn::Half<Tag<float>> half;
  vectors += i;
  MUSTER_UNROLL for (int q = 0; q < 4; q += 2) {
    const int64_t at = offset + kWordBytes * 4 * q;
    const Floats low = hn::Combine(tag, load_words<kType>(half, vectors[4] + at),
                                   load_words<kType>(half, vectors[0] + at));
    const Floats high = hn::Combine(tag, load_words<kType>(half, vectors[12] + at),
                                    load_words<kType>(half, vectors[8] + at));
    // The even and the odd blocks of 128 bits. Highway 1.0 has no such operation.
    store(Floats{_mm512_maskz_shuffle_f32x4(0xFFFF, low.raw, high.raw, 0x88)}, tile.words[q][i]);
    store(Floats{_mm512_maskz_shuffle_f32x4(0xFFFF, low.raw, high.raw, 0xDD)},
          tile.words[q + 1][i]);
  }
#else
  const char* const from[4] = {vectors[4 * i] + offset, vectors[4 * i + 1] + offset,
                               vectors[4 * i + 2] + offset, vectors[4 * i + 3] + offset};
  MUSTER_UNROLL for (int64_t q = 0; q < 4; q += kWidth<float> / 4) {
    Vector<uint32_t> words[4];
    MUSTER_UNROLL for (int v = 0; v < 4; ++v) {
      words[v] = hn::BitCast(Tag<uint32_t>(), load_words<kType>(tag, from[v] + 4 * q * kWordBytes));
    }
    transpose_blocks(words);
    MUSTER_UNROLL for (int w = 0; w < 4; ++w) {
      const Floats word = hn::BitCast(tag, words[w]);
#if HWY_TARGET == HWY_AVX2
      const hn::Half<Tag<float>> half;
      hn::Store(hn::LowerHalf(half, word), half, tile.words[q][w] + 4 * i);
      hn::Store(hn::UpperHalf(half, word), half, tile.words[q + 1][w] + 4 * i);
#else
      store(word, tile.words[q][w] + 4 * i);
#endif
    }
  }
#endif
}

template <Dtype kType>
HWY_NOINLINE void stage_tile(const char* const* vectors, int64_t offset, StagedTile& tile) {
  for (int64_t i = 0; i < 4; ++i) stage_vectors<kType>(vectors, offset, i, tile);
}

// The four words of one quarter, for the vectors from `lane` on.
HWY_INLINE void read_quarter(const StagedTile& tile, int64_t quarter, int64_t lane,
                             Vector<uint32_t> (&words)[4]) {
  MUSTER_UNROLL for (int w = 0; w < 4; ++w) {
    words[w] = hn::BitCast(Tag<uint32_t>(), load(tile.words[quarter][w] + lane));
  }
  if constexpr (HWY_TARGET == HWY_AVX3) transpose_blocks(words);
}

template <Dtype kType>
HWY_INLINE Floats column_of(Vector<uint32_t> word, int64_t column) {
  if constexpr (kType != Dtype::kBFloat16) return hn::BitCast(Tag<float>(), word);
  return hn::BitCast(Tag<float>(),
                     column % 2 == 0 ? hn::ShiftLeft<16>(word) : hn::And(word, splat(0xFFFF0000U)));
}

// Writes the tile's columns as lines.
template <Dtype kType>
HWY_NOINLINE void transpose_tile(const char* const* vectors, int64_t offset, float* out) {
  constexpr int64_t kColumns = TileShape<kType>::kQuarterColumns;
  StagedTile tile;
  stage_tile<kType>(vectors, offset, tile);
  for (int64_t quarter = 0; quarter < 4; ++quarter) {
    for (int64_t lane = 0; lane < kLanes; lane += kWidth<float>) {
      Vector<uint32_t> words[4];
      read_quarter(tile, quarter, lane, words);
      MUSTER_UNROLL for (int64_t c = 0; c < kColumns; ++c) {
        store(column_of<kType>(words[c * 4 / kColumns], c),
              out + (quarter * kColumns + c) * kLanes + lane);
      }
    }
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
