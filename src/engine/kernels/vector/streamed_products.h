#pragma once

// Products with few rows, whose time is that of reading the weights or keys. Here each lane holds
// another output. A result is the same chain of fused multiply-adds as in products.h.
#include <algorithm>

#include "engine/kernels/vector/lanes.h"
#include "engine/weights/matrix.h"
#if HWY_TARGET != HWY_SCALAR
#include "engine/kernels/vector/streamed_panel.h"
#include "engine/kernels/vector/transposition.h"
#endif

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

inline constexpr int64_t kMaxStreamedRows = HWY_TARGET == HWY_AVX2   ? 6 * kLanes
                                            : HWY_TARGET == HWY_AVX3 ? 3 * kLanes
                                                                     : kLanes;
inline constexpr int64_t kMinBlockRows = HWY_TARGET == HWY_AVX2 ? 2 * kLanes : 6 * kLanes;

#if HWY_TARGET == HWY_SCALAR

inline void stream(const StreamedProduct& p) {
  const int64_t bytes = p.dtype == Dtype::kFloat32 ? 4 : 2;
  for (int64_t o = 0; o < p.weights.count; ++o) {
    const char* weights = p.weights.tokens[o] + p.weights.offset;
    for (int64_t row = 0; row < p.rows; ++row) {
      float& sum = p.out[o * p.out_step + row * p.out_row_step];
      if (!p.accumulate) sum = 0;
      for (int64_t k = 0; k < p.weights.size; ++k) {
        sum = std::fma(widen(weights + k * bytes, p.dtype), p.in[k * p.in_step + row], sum);
      }
    }
  }
}

#else

// kLanes outputs of a product.
struct alignas(64) OutputGroup {
  float sums[kLanes][kLanes];  // [row][output]
  const char* const* weights;
  int64_t offset, depth;
  const float* in;
  // While column k is read, ahead[i] + k x ahead_step is prefetched.
  const char* ahead[kLanes];
  int64_t ahead_step;
};

// Prefetches the `next` vectors. If they are adjacent, it does so in order of address, which the
// CPU's own prefetcher then follows.
inline void plan_prefetches(const char* const* next, Dtype dtype, OutputGroup& group) {
  const int64_t bytes = dtype == Dtype::kFloat32 ? 4 : 2;
  const int64_t tile_bytes = dtype == Dtype::kFloat16 ? 2 * kLanes : 4 * kLanes;
  const auto span =
      reinterpret_cast<intptr_t>(next[kLanes - 1]) - reinterpret_cast<intptr_t>(next[0]);
  const bool are_adjacent = span == (kLanes - 1) * group.depth * bytes;
  group.ahead_step = are_adjacent ? kLanes * bytes : bytes;
  for (int64_t i = 0; i < kLanes; ++i) {
    group.ahead[i] = (are_adjacent ? next[0] + i * tile_bytes : next[i]) + group.offset;
  }
}

// `sums` is [kRows][kLineVectors].
template <Dtype kType, int kRows, int64_t kStep>
HWY_INLINE void add_word(const Vector<uint32_t>* words, const float* in, Floats* sums) {
  constexpr int kColumns = TileShape<kType>::kWordColumns, kVectors = kLineVectors<float>;
  MUSTER_UNROLL for (int c = 0; c < kColumns; ++c) {
    Floats column[kVectors];
    MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) column[v] = column_of<kType>(words[v], c);
    MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
      const Floats factor = splat(in[c * kStep + row]);
      MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
        sums[row * kVectors + v] = fused(column[v], factor, sums[row * kVectors + v]);
      }
    }
  }
}

template <Dtype kType, int kRows, int64_t kStep>
HWY_INLINE void add_quarter(const StagedTile& tile, int64_t quarter, const float* in,
                            Floats* sums) {
  constexpr int kVectors = kLineVectors<float>;
  constexpr int64_t kWordStep = TileShape<kType>::kWordColumns * kStep;
  if constexpr (kVectors == 1) {
    Vector<uint32_t> words[4];
    read_quarter(tile, quarter, 0, words);
    MUSTER_UNROLL for (int w = 0; w < 4; ++w) {
      add_word<kType, kRows, kStep>(&words[w], in + w * kWordStep, sums);
    }
  } else {  // Registers are scarce, so eight rows take two passes.
    constexpr int kPassRows = kRows % 4 == 0 ? 4 : kRows, kSums = kPassRows * kVectors;
    MUSTER_NO_UNROLL for (int row = 0; row < kRows; row += kPassRows, sums += kSums) {
      Floats part[kSums];
      MUSTER_UNROLL for (int n = 0; n < kSums; ++n) part[n] = sums[n];
      MUSTER_NO_UNROLL for (int w = 0; w < 4; ++w) {
        Vector<uint32_t> words[kVectors];
        MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
          words[v] = hn::BitCast(Tag<uint32_t>(), load(tile.words[quarter][w] + v * kWidth<float>));
        }
        add_word<kType, kPassRows, kStep>(words, in + w * kWordStep + row, part);
      }
      MUSTER_UNROLL for (int n = 0; n < kSums; ++n) sums[n] = part[n];
    }
  }
}

// Adds whole tiles from column `first` on. Each is staged while its predecessor is multiplied.
template <Dtype kType, int kRows, int64_t kStep>
HWY_NOINLINE void add_tiles(OutputGroup& group, int64_t first, int64_t tiles) {
  using Shape = TileShape<kType>;
  const char* const* const weights = group.weights;
  const float* in = group.in + first * kStep;
  int64_t offset = group.offset + first * Shape::kElementBytes;
  int64_t ahead = first * group.ahead_step;
  const int64_t last = offset + (tiles - 1) * Shape::kBytes;
  StagedTile staged[2], *current = &staged[0], *next = &staged[1];
  stage_tile<kType>(weights, offset, *current);
  Floats sums[kRows * kLineVectors<float>];
  MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<float>; ++v) {
      sums[row * kLineVectors<float> + v] = load(group.sums[row] + v * kWidth<float>);
    }
  }
  for (; offset <= last; offset += Shape::kBytes, std::swap(current, next)) {
    MUSTER_NO_UNROLL for (int64_t quarter = 0; quarter < 4; ++quarter) {
      if (offset < last) stage_vectors<kType>(weights, offset + Shape::kBytes, quarter, *next);
      MUSTER_UNROLL for (int i = 0; i < 4; ++i) prefetch(group.ahead[4 * quarter + i] + ahead);
      add_quarter<kType, kRows, kStep>(*current, quarter, in, sums);
      in += Shape::kQuarterColumns * kStep;
    }
    ahead += Shape::kColumns * group.ahead_step;
  }
  MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
    MUSTER_UNROLL for (int v = 0; v < kLineVectors<float>; ++v) {
      store(sums[row * kLineVectors<float> + v], group.sums[row] + v * kWidth<float>);
    }
  }
}

// Transposes less than a tile into `buffer`, without reading outside the vectors. Returns the line
// of column `first`.
template <Dtype kType>
HWY_NOINLINE const float* read_edge(const OutputGroup& group, int64_t first, float* buffer) {
  using Shape = TileShape<kType>;
  const int64_t start = std::min(first, group.depth - Shape::kColumns);
  for (const char* ahead : group.ahead) prefetch(ahead + first * group.ahead_step);
  if (start >= 0) {
    transpose_tile<kType>(group.weights, group.offset + start * Shape::kElementBytes, buffer);
    return buffer + (first - start) * kLanes;
  }
  alignas(64) char padded[kLanes][Shape::kBytes] = {};
  const char* vectors[kLanes];
  for (int64_t i = 0; i < kLanes; ++i) {
    std::copy_n(group.weights[i] + group.offset, group.depth * Shape::kElementBytes, padded[i]);
    vectors[i] = padded[i];
  }
  transpose_tile<kType>(vectors, 0, buffer);
  return buffer + first * kLanes;
}

template <int kRows, int64_t kStep>
HWY_NOINLINE void add_edge(OutputGroup& group, const float* columns, int64_t first, int64_t end) {
  // As many sums as the registers hold, because each waits for its previous addition.
  constexpr int kVectors = kRows * kLineVectors<float> <= kTileSums ? kLineVectors<float> : 1;
  for (int64_t lane = 0; lane < kLanes; lane += kVectors * kWidth<float>) {
    const auto place = [&](int n) { return lane + n % kVectors * kWidth<float>; };
    Floats sums[kRows * kVectors];
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      sums[n] = load(group.sums[n / kVectors] + place(n));
    }
    for (int64_t k = first; k < end; ++k) {
      MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
        const Floats column = load(columns + (k - first) * kLanes + place(n));
        sums[n] = fused(column, splat(group.in[k * kStep + n / kVectors]), sums[n]);
      }
    }
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      store(sums[n], group.sums[n / kVectors] + place(n));
    }
  }
}

template <Dtype kType, int kRows, int64_t kStep>
void add_columns(OutputGroup& group) {
  using Shape = TileShape<kType>;
  // Vectors whose length is a multiple of this share their cache sets. Their tiles are aligned,
  // since a cache line that two tiles need would be fetched twice.
  constexpr int64_t kConflictBytes = 2048;
  const auto address = reinterpret_cast<uintptr_t>(group.weights[0] + group.offset);
  const int64_t begin = group.depth * Shape::kElementBytes % kConflictBytes == 0
                            ? static_cast<int64_t>(-address % Shape::kBytes) / Shape::kElementBytes
                            : 0;
  const int64_t tiles = (group.depth - begin) / Shape::kColumns;
  const int64_t end = begin + tiles * Shape::kColumns;
  alignas(64) float buffer[Shape::kColumns * kLanes];
  if (begin > 0) add_edge<kRows, kStep>(group, read_edge<kType>(group, 0, buffer), 0, begin);
  if (tiles > 0) add_tiles<kType, kRows, kStep>(group, begin, tiles);
  if (end < group.depth) {
    add_edge<kRows, kStep>(group, read_edge<kType>(group, end, buffer), end, group.depth);
  }
}

using GroupKernel = void (*)(OutputGroup&);

// Some kernels compute more rows than are used.
template <Dtype kType>
GroupKernel group_kernel(int64_t rows, int64_t step) {
  constexpr GroupKernel kFew[kFewRows] = {add_columns<kType, 1, 1>, add_columns<kType, 2, 2>,
                                          add_columns<kType, 3, 3>, add_columns<kType, 4, 4>,
                                          add_columns<kType, 5, 5>, add_columns<kType, 6, 6>,
                                          add_columns<kType, 8, 7>, add_columns<kType, 8, 8>};
  if (step < kLanes) return kFew[step - 1];
  if constexpr (kWidth<float> == kLanes) {
    if (rows > 12) return add_columns<kType, 16, kLanes>;
    if (rows > kFewRows) return add_columns<kType, 12, kLanes>;
  }
  return rows > 4 ? add_columns<kType, 8, kLanes> : add_columns<kType, 4, kLanes>;
}

inline void stream(const StreamedProduct& product) {
  // Unless a line is one vector, the sums of so many rows would not fit into the registers.
  if (kWidth<float> < kLanes && product.rows > kFewRows) return stream_panel(product);
  const StreamedProduct p = product;
  const GroupKernel kernel =
      p.dtype == Dtype::kBFloat16  ? group_kernel<Dtype::kBFloat16>(p.rows, p.in_step)
      : p.dtype == Dtype::kFloat16 ? group_kernel<Dtype::kFloat16>(p.rows, p.in_step)
                                   : group_kernel<Dtype::kFloat32>(p.rows, p.in_step);
  OutputGroup group;  // Its arrays are filled before each use.
  group.offset = p.weights.offset;
  group.depth = p.weights.size;
  group.in = p.in;
  const char* padded[2 * kLanes];
  for (int64_t first = 0; first < p.weights.count; first += kLanes) {
    const int64_t count = std::min(kLanes, p.weights.count - first);
    const int64_t known = p.weights.count + p.upcoming - first;
    group.weights = p.weights.tokens + first;
    if (known < 2 * kLanes) {
      for (int64_t i = 0; i < 2 * kLanes; ++i) padded[i] = group.weights[std::min(i, known - 1)];
      group.weights = padded;
    }
    plan_prefetches(group.weights + kLanes, p.dtype, group);
    float* const out = p.out + first * p.out_step;
    for (int64_t row = 0; row < p.rows; ++row) {
      for (int64_t o = 0; o < kLanes; o += kWidth<float>) store(splat(0.0F), group.sums[row] + o);
      for (int64_t o = 0; p.accumulate && o < count; ++o) {
        group.sums[row][o] = out[o * p.out_step + row * p.out_row_step];
      }
    }
    kernel(group);
    for (int64_t row = 0; row < p.rows; ++row) {
      float* const to = out + row * p.out_row_step;
      if (p.out_step == 1 && count == kLanes) {
        __builtin_memcpy(to, group.sums[row], sizeof group.sums[row]);
      } else {
        for (int64_t o = 0; o < count; ++o) to[o * p.out_step] = group.sums[row][o];
      }
    }
  }
}

#endif

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
