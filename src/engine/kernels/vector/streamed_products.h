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

// Float32 vectors up to this length, such as keys, are prefetched from a list of their lines.
inline constexpr int64_t kMaxListedColumns = 256;

// kLanes outputs of a product.
struct alignas(64) OutputGroup {
  float sums[kLanes][kLanes];  // [row][output]
  const char* const* weights;
  int64_t offset, depth;
  const float* in;
  // The tile at column k prefetches ahead[k x list_step + i] + k x ahead_step for each lane i.
  const char* ahead[kMaxListedColumns];
  int64_t list_step, ahead_step;

  template <Dtype kType>
  HWY_INLINE void prefetch_for(int64_t column, int64_t lane) const {
    const int64_t list = kType == Dtype::kFloat32 ? column * list_step : 0;
    prefetch(ahead[list + lane] + column * ahead_step);
  }
};

// Prefetches each half of the `next` vectors in order of address, wherever they lie. More runs
// would share a page, in which the CPU's own prefetcher follows only one.
inline void list_prefetches(const char* const* next, OutputGroup& group) {
  constexpr size_t kHalf = kLanes / 2;
  group.list_step = 1;
  group.ahead_step = 0;
  const int64_t offset = group.offset, end = offset + group.depth * 4;
  size_t line = 0;
  for (size_t i = 0; i < kHalf; ++i) {
    const char *const lower = next[i], *const upper = next[i + kHalf];
    for (int64_t byte = offset; byte < end; byte += 64, ++line) {
      // add_tile() takes the lanes 0, 4, 1, 5 and so on of each half.
      const size_t place = line / kHalf * kLanes + line % 2 * 4 + line / 2 % 4;
      group.ahead[place] = lower + byte;
      group.ahead[place + kHalf] = upper + byte;
    }
  }
}

// Prefetches the `next` vectors. If they are adjacent, it does so in four runs in order of address.
// The CPU's own prefetcher follows those, and one run would keep too few reads in flight.
inline void plan_prefetches(const char* const* next, Dtype dtype, OutputGroup& group) {
  constexpr int64_t kRunVectors = kLanes / 4;
  const int64_t bytes = dtype == Dtype::kFloat32 ? 4 : 2;
  const int64_t tile_bytes = dtype == Dtype::kFloat16 ? 2 * kLanes : 4 * kLanes;
  const auto span =
      reinterpret_cast<intptr_t>(next[kLanes - 1]) - reinterpret_cast<intptr_t>(next[0]);
  const bool are_adjacent = span == (kLanes - 1) * group.depth * bytes;
  group.list_step = 0;
  group.ahead_step = are_adjacent ? kRunVectors * bytes : bytes;
  for (int64_t i = 0; i < kLanes; ++i) {
    const int64_t place = are_adjacent ? i % kRunVectors : 0;
    group.ahead[i] = next[i - place] + place * tile_bytes + group.offset;
  }
}

template <Dtype kType, int64_t kStep, int kRows, int kVectors>
HWY_INLINE void add_quarter(const Quarter (&words)[kVectors], const float* in,
                            Floats (&sums)[kRows][kVectors]) {
  MUSTER_UNROLL for (int c = 0; c < TileShape<kType>::kQuarterColumns; ++c) {
    Floats column[kVectors];
    MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) column[v] = column_of<kType>(words[v], c);
    MUSTER_UNROLL for (int row = 0; row < kRows; ++row) {
      const Floats factor = splat(in[c * kStep + row]);
      MUSTER_UNROLL for (int v = 0; v < kVectors; ++v) {
        sums[row][v] = fused(column[v], factor, sums[row][v]);
      }
    }
  }
}

// Adds the tile that starts at column `first`, for the outputs from `lane` on.
template <Dtype kType, int64_t kStep, int kRows, int kVectors>
HWY_INLINE void add_tile(const OutputGroup& group, int64_t lane, int64_t first,
                         Floats (&sums)[kRows][kVectors]) {
  using Shape = TileShape<kType>;
  const float* const in = group.in + first * kStep;
  TileReader<kType, kVectors> tile(group.weights + lane,
                                   group.offset + first * Shape::kElementBytes);
  const auto add = [&](int64_t q) HWY_ATTR __attribute__((always_inline)) {
    Quarter words[kVectors];
    tile.read(q, words);
    MUSTER_UNROLL for (int i = 0; i < kVectors * kWidth<float>; i += 4) {
      group.prefetch_for<kType>(first, lane + i + q);
    }
    add_quarter<kType, kStep>(words, in + q * Shape::kQuarterColumns * kStep, sums);
  };
  // With more rows, the loop's overhead is small and the unrolled code is large.
  if constexpr (kRows == 1) {  // NOLINT(bugprone-branch-clone): the pragmas differ.
    MUSTER_UNROLL for (int64_t q = 0; q < 4; ++q) add(q);
  } else {
    MUSTER_NO_UNROLL for (int64_t q = 0; q < 4; ++q) add(q);
  }
}

// Adds the columns from `first` to `end`, which are whole tiles.
template <Dtype kType, int kRows, int64_t kStep>
HWY_NOINLINE void add_tiles(OutputGroup& group, int64_t first, int64_t end) {
  // If the registers cannot hold all sums beside a quarter, the outputs take several passes.
  constexpr int kVectors = kRows * kLineVectors<float> <= kTileSums - 4 ? kLineVectors<float> : 1;
  MUSTER_NO_UNROLL for (int64_t lane = 0; lane < kLanes; lane += kVectors * kWidth<float>) {
    Floats sums[kRows][kVectors];
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      const int row = n / kVectors, v = n % kVectors;
      sums[row][v] = load(group.sums[row] + lane + v * kWidth<float>);
    }
    for (int64_t k = first; k < end; k += TileShape<kType>::kColumns) {
      add_tile<kType, kStep>(group, lane, k, sums);
    }
    MUSTER_UNROLL for (int n = 0; n < kRows * kVectors; ++n) {
      const int row = n / kVectors, v = n % kVectors;
      store(sums[row][v], group.sums[row] + lane + v * kWidth<float>);
    }
  }
}

// Transposes less than a tile into `buffer`, without reading outside the vectors. Returns the line
// of column `first`.
template <Dtype kType>
HWY_NOINLINE const float* read_edge(const OutputGroup& group, int64_t first, float* buffer) {
  using Shape = TileShape<kType>;
  const int64_t start = std::min(first, group.depth - Shape::kColumns);
  for (int64_t lane = 0; lane < kLanes; ++lane) group.prefetch_for<kType>(first, lane);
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
  const int64_t end = group.depth - (group.depth - begin) % Shape::kColumns;
  alignas(64) float buffer[Shape::kColumns * kLanes];
  if (begin > 0) add_edge<kRows, kStep>(group, read_edge<kType>(group, 0, buffer), 0, begin);
  if (begin < end) add_tiles<kType, kRows, kStep>(group, begin, end);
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
  const bool is_listed =
      p.dtype == Dtype::kFloat32 && group.depth <= kMaxListedColumns && group.depth % kLanes == 0;
  // A group of short vectors takes so little time that the next one would arrive late.
  const int64_t ahead = is_listed ? 2 * kLanes : kLanes;
  const char* padded[3 * kLanes];
  for (int64_t first = 0; first < p.weights.count; first += kLanes) {
    const int64_t count = std::min(kLanes, p.weights.count - first);
    const int64_t known = p.weights.count + p.upcoming - first;
    group.weights = p.weights.tokens + first;
    if (known < ahead + kLanes) {
      for (int64_t i = 0; i < ahead + kLanes; ++i)
        padded[i] = group.weights[std::min(i, known - 1)];
      group.weights = padded;
    }
    if (is_listed) {
      list_prefetches(group.weights + ahead, group);
    } else {
      plan_prefetches(group.weights + ahead, p.dtype, group);
    }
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
