#include "engine/model/attention.h"

#include <algorithm>
#include <limits>
#include <type_traits>
#include <utility>

namespace muster::engine {
namespace {

// The positions that one query sees.
struct Visible {
  int64_t first, last;
};

Visible visible_from(int64_t position, int64_t window) {
  return {window == 0 ? 0 : std::max<int64_t>(0, position - window + 1), position};
}

// One thread's intermediate results. They grow linearly with the context.
template <typename Number>
struct TileBuffers {
  LaneBuffer<Number> queries, scores;
  LaneBuffer<float> weights, sums, mixed;
};

// A hidden key gets the weight 0, which leaves every sum as it is.
template <typename Number>
void hide_keys(const Visible& own, const Visible& all, Number* lane_scores) {
  constexpr Number kHidden = -std::numeric_limits<Number>::infinity();
  for (int64_t j = all.first; j < own.first; ++j) lane_scores[(j - all.first) * kLanes] = kHidden;
  for (int64_t j = all.last; j > own.last; --j) lane_scores[(j - all.first) * kLanes] = kHidden;
}

}  // namespace

// Up to kLanes queries of one chain that share a key head. With g query heads per key head, query
// number n belongs to row n / g and is head n % g of its group.
struct Attention::Tile {
  int64_t first_query, lanes;
};

// In float64, read_head adds the bias: most of a key of pythia-70m is its bias.
void Attention::project_heads(const Linear& linear, const Scales& norm, const Panels& x,
                              Panels& out) const {
  if (compute_.spec.float64_attention) {
    compute_.multiply(linear.weight, x, out);
    return;
  }
  compute_.project(linear, x, out);
  compute_.normalize(norm, out, out);
}

template <typename Number>
void Attention::read_head(const Input& input, const Panels& from, const Linear& linear, int64_t row,
                          int64_t head, Number* out, int64_t stride) const {
  const int64_t size = compute_.spec.head_dim;
  const float* in = from.row(row) + head * size * kLanes;
  if (std::is_same_v<Number, double> && !linear.bias.empty()) {
    const float* bias = linear.bias.data() + head * size;
    for (int64_t i = 0; i < size; ++i) out[i * stride] = Number{in[i * kLanes]} + bias[i];
  } else {
    for (int64_t i = 0; i < size; ++i) out[i * stride] = in[i * kLanes];
  }
  const Row& token = input.rows[row];
  rotations_.rotate(compute_.spec.layers[input.layer].rope, token.is_long, token.position, out,
                    stride);
}

void Attention::store(const Input& input) {
  project_heads(input.weights.key, input.weights.key_norm, input.x, projected_);
  compute_.project(input.weights.value, input.x, values_);
  if (compute_.spec.float64_attention) {
    store_rows<double>(input);
  } else {
    store_rows<float>(input);
  }
}

template <typename Number>
void Attention::store_rows(const Input& input) {
  const int64_t size = compute_.spec.head_dim;
  for (int64_t head = 0; head < compute_.spec.kv_heads; ++head) {
    for (int64_t r = 0; r < input.x.rows(); ++r) {
      const Row& row = input.rows[r];
      if (!row.is_new) continue;
      char* token = input.paths.of(row)[row.position];
      auto* key = reinterpret_cast<Number*>(token + layout_.key_offset(input.layer, head));
      read_head(input, projected_, input.weights.key, r, head, key, 1);
      compute_.noise.add_to(key, size);
      auto* value = reinterpret_cast<float*>(token + layout_.value_offset(input.layer, head));
      const float* from = values_.row(r) + head * size * kLanes;
      for (int64_t i = 0; i < size; ++i) value[i] = from[i * kLanes];
    }
  }
}

std::vector<Attention::Tile> Attention::tiles_of(std::span<const Row> rows) const {
  const int64_t group = compute_.spec.heads / compute_.spec.kv_heads;
  const auto count = static_cast<int64_t>(rows.size());
  std::vector<Tile> tiles;
  for (int64_t begin = 0, end = 0; begin < count; begin = end) {
    while (end < count && rows[end].chain == rows[begin].chain) ++end;
    for (int64_t query = begin * group; query < end * group; query += kLanes) {
      tiles.push_back({query, std::min(kLanes, end * group - query)});
    }
  }
  return tiles;
}

void Attention::attend(const Input& input, Panels& out) {
  const DecoderSpec& spec = compute_.spec;
  project_heads(input.weights.query, input.weights.query_norm, input.x, projected_);
  mixed_.resize(input.x.rows(), spec.heads * spec.head_dim);
  const std::vector<Tile> tiles = tiles_of(input.rows);
  const auto count = static_cast<int64_t>(tiles.size());
  compute_.pool.for_each(spec.kv_heads * count, [&](int64_t task) {
    if (task % 16 == 0) compute_.progress();
    if (spec.float64_attention) {
      attend_tile<double>(input, tiles[task % count], task / count);
    } else {
      attend_tile<float>(input, tiles[task % count], task / count);
    }
  });
  if (!input.weights.gate.weight.empty()) {
    compute_.project(input.weights.gate, input.x, projected_);
    for (int64_t p = 0; p < projected_.panels(); ++p) {
      compute_.kernels.sigmoid(projected_.panel(p), projected_.columns());
    }
    Compute::scale(projected_, mixed_);
  }
  compute_.project(input.weights.out, mixed_, out);
}

template <typename Number>
void Attention::attend_tile(const Input& input, const Tile& tile, int64_t kv_head) {
  thread_local TileBuffers<Number> buffers;
  const DecoderSpec& spec = compute_.spec;
  const Kernels& kernels = compute_.kernels;
  const int64_t size = spec.head_dim, group = spec.heads / spec.kv_heads;
  int64_t rows[kLanes] = {}, heads[kLanes] = {};
  Visible visible[kLanes] = {};
  Number* queries = buffers.queries.reserve(size);
  for (int64_t lane = 0; lane < tile.lanes; ++lane) {
    rows[lane] = (tile.first_query + lane) / group;
    heads[lane] = kv_head * group + (tile.first_query + lane) % group;
    visible[lane] = visible_from(input.rows[rows[lane]].position, spec.layers[input.layer].window);
    read_head(input, projected_, input.weights.query, rows[lane], heads[lane], queries + lane,
              kLanes);
  }
  compute_.noise.add_to(queries, size * kLanes);

  const Visible all{visible[0].first, visible[tile.lanes - 1].last};
  const int64_t count = all.last - all.first + 1;
  CachedVectors cached{input.paths.of(input.rows[rows[0]]).data() + all.first, count,
                       layout_.key_offset(input.layer, kv_head), size};
  Number* scores = buffers.scores.reserve(count);
  auto scale = static_cast<Number>(spec.attention_scale);
  if constexpr (std::is_same_v<Number, double>) {
    kernels.score64(queries, tile.lanes, cached, scores);
  } else {
    kernels.score(queries, tile.lanes, cached, scores);
    if (spec.attention_cap > 0) {
      kernels.soft_cap(scores, count, std::exchange(scale, 1), spec.attention_cap);
    }
  }
  compute_.noise.add_to(scores, count * kLanes);
  for (int64_t lane = 0; lane < tile.lanes; ++lane) hide_keys(visible[lane], all, scores + lane);

  float *sums = buffers.sums.reserve(1), *mixed = buffers.mixed.reserve(size), *weights = nullptr;
  if constexpr (std::is_same_v<Number, double>) {
    weights = buffers.weights.reserve(count);
    kernels.soften64(scores, tile.lanes, count, scale, weights, sums);
  } else {
    weights = scores;
    kernels.soften(scores, tile.lanes, count, scale, weights, sums);
  }
  cached.offset = layout_.value_offset(input.layer, kv_head);
  kernels.mix(weights, tile.lanes, cached, mixed);
  for (int64_t lane = 0; lane < tile.lanes; ++lane) {
    float* to = mixed_.row(rows[lane]) + heads[lane] * size * kLanes;
    const float inverse = 1 / sums[lane];
    for (int64_t i = 0; i < size; ++i) to[i * kLanes] = mixed[i * kLanes + lane] * inverse;
  }
}

}  // namespace muster::engine
