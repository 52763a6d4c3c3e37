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
  static constexpr int64_t kQuarterColumns = kColumns / 4, kQuarterBytes = kBytes / 4;
};

// Four consecutive words of kWidth<float> vectors, each of which has a lane.
using Quarter = Vector<uint32_t>[4];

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

template <Dtype kType, typename WordTag>
HWY_INLINE auto load_halves(WordTag tag, const char* lower, const char* upper) {
  const hn::Half<WordTag> half;
  return hn::Combine(tag, load_words<kType>(half, upper), load_words<kType>(half, lower));
}

// Transposes each block of 128 bits of four vectors.
HWY_INLINE void transpose_blocks(Quarter& words) {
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

// Reads `count` quarters, which must be even with AVX-512. Block b of 128 bits in quarters[q][i]
// comes from vector 4 b + i, so transpose_blocks() completes each quarter.
template <Dtype kType>
HWY_INLINE void read_blocks(const char* const* vectors, int64_t offset, int count,
                            Quarter* quarters) {
  const Tag<float> tag;
  const Tag<uint32_t> bits;
  MUSTER_UNROLL for (int i = 0; i < 4; ++i) {
    MUSTER_UNROLL for (int q = 0; q < count; q += HWY_TARGET == HWY_AVX3 ? 2 : 1) {
      const int64_t at = offset + q * TileShape<kType>::kQuarterBytes;
#if HWY_TARGET == HWY_AVX3
      const auto low = load_halves<kType>(tag, vectors[i] + at, vectors[i + 4] + at).raw;
      const auto high = load_halves<kType>(tag, vectors[i + 8] + at, vectors[i + 12] + at).raw;
      // The even and the odd blocks of 128 bits. Highway 1.0 has no such operation.
      const Floats blocks{_mm512_maskz_shuffle_f32x4(0xFFFF, low, high, 0x88)};
      const Floats odd_blocks{_mm512_maskz_shuffle_f32x4(0xFFFF, low, high, 0xDD)};
      quarters[q + 1][i] = hn::BitCast(bits, odd_blocks);
#elif HWY_TARGET == HWY_AVX2
      const Floats blocks = load_halves<kType>(tag, vectors[i] + at, vectors[i + 4] + at);
#else
      const Floats blocks = load_words<kType>(tag, vectors[i] + at);
#endif
      quarters[q][i] = hn::BitCast(bits, blocks);
    }
  }
}

// Reads a tile of kParts x kWidth<float> vectors, one quarter at a time.
//
// The rows of a matrix often share one cache set. As many as it holds go straight into registers.
// The others would be evicted between two quarters, so they are copied first.
template <Dtype kType, int kParts>
class TileReader {
 public:
  HWY_INLINE TileReader(const char* const* vectors, int64_t offset)
      : vectors_(vectors), offset_(offset) {
    MUSTER_UNROLL for (int part = 0; part < kCopiedParts; ++part) {
      read_blocks<kType>(vectors + part * kWidth<float>, offset, 4, copies_[part]);
    }
  }

  HWY_INLINE void read(int64_t quarter, Quarter (&words)[kParts]) const {
    const int64_t at = offset_ + quarter * TileShape<kType>::kQuarterBytes;
    MUSTER_UNROLL for (int part = 0; part < kParts; ++part) {
      if (part < kCopiedParts) {
        MUSTER_UNROLL for (int w = 0; w < 4; ++w) words[part][w] = copies_[part][quarter][w];
      } else {
        read_blocks<kType>(vectors_ + part * kWidth<float>, at, 1, &words[part]);
      }
      transpose_blocks(words[part]);
    }
  }

 private:
  static constexpr int kCacheWays = 8, kCopiedParts = kParts - kCacheWays / kWidth<float>;

  Quarter copies_[kParts][4];
  const char* const* vectors_;
  int64_t offset_;
};

template <Dtype kType>
HWY_INLINE Floats column_of(const Quarter& quarter, int64_t column) {
  const Vector<uint32_t> word = quarter[column / TileShape<kType>::kWordColumns];
  if constexpr (kType != Dtype::kBFloat16) return hn::BitCast(Tag<float>(), word);
  return hn::BitCast(Tag<float>(),
                     column % 2 == 0 ? hn::ShiftLeft<16>(word) : hn::And(word, splat(0xFFFF0000U)));
}

// Writes the tile's columns as lines.
template <Dtype kType>
HWY_NOINLINE void transpose_tile(const char* const* vectors, int64_t offset, float* out) {
  constexpr int64_t kColumns = TileShape<kType>::kQuarterColumns;
  for (int64_t lane = 0; lane < kLanes; lane += kWidth<float>) {
    TileReader<kType, 1> tile(vectors + lane, offset);
    MUSTER_UNROLL for (int64_t q = 0; q < 4; ++q) {
      Quarter words[1];
      tile.read(q, words);
      MUSTER_UNROLL for (int64_t c = 0; c < kColumns; ++c) {
        store(column_of<kType>(words[0], c), out + (q * kColumns + c) * kLanes + lane);
      }
    }
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
