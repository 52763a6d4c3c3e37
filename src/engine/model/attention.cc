#include "engine/model/attention.h"

#include <algorithm>
#include <limits>
#include <type_traits>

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

// The queries of a tile, and the keys and values that any of them sees.
struct TileView {
  int64_t lanes = 0;
  Visible visible[kLanes] = {};  // As indices of `keys`.
  CachedVectors keys = {}, values = {};
};

// A hidden key gets the weight 0, which leaves every sum as it is.
template <typename Number>
void hide_keys(const Visible& visible, int64_t count, Number* scores, int64_t step) {
  constexpr Number kHidden = -std::numeric_limits<Number>::infinity();
  for (int64_t j = 0; j < visible.first; ++j) scores[j * step] = kHidden;
  for (int64_t j = visible.last + 1; j < count; ++j) scores[j * step] = kHidden;
}

// Returns the scale that remains to be applied.
float cap_scores(const Compute& compute, float* scores, int64_t lines) {
  const auto scale = static_cast<float>(compute.spec.attention_scale);
  if (compute.spec.attention_cap <= 0) return scale;
  compute.kernels.soft_cap(scores, lines, scale, compute.spec.attention_cap);
  return 1;
}

// With one query per lane. `queries` and `mixed` are [dimension][kLanes].
template <typename Number>
void attend_in_lanes(const Compute& compute, const TileView& view, const Number* queries,
                     TileBuffers<Number>& buffers, float* mixed, float* sums) {
  const Kernels& kernels = compute.kernels;
  const int64_t count = view.keys.count;
  Number* scores = buffers.scores.reserve(count);
  auto scale = static_cast<Number>(compute.spec.attention_scale);
  if constexpr (std::is_same_v<Number, double>) {
    kernels.score64(queries, view.lanes, view.keys, scores);
  } else {
    kernels.score(queries, view.lanes, view.keys, scores);
    scale = cap_scores(compute, scores, count);
  }
  compute.noise.add_to(scores, count * kLanes);
  for (int64_t lane = 0; lane < view.lanes; ++lane) {
    hide_keys(view.visible[lane], count, scores + lane, kLanes);
  }
  float* weights = nullptr;
  if constexpr (std::is_same_v<Number, double>) {
    weights = buffers.weights.reserve(count);
    kernels.soften64(scores, view.lanes, count, scale, weights, sums);
  } else {
    weights = scores;
    kernels.soften(scores, view.lanes, count, scale, weights, sums);
  }
  kernels.mix(weights, view.lanes, view.values, mixed);
}

// The kernels prefetch only the vectors that follow the ones which they read.
void prefetch_start(const CachedVectors& vectors) {
  for (int64_t j = 0; j < std::min(2 * kLanes, vectors.count); ++j) {
    const auto* vector = reinterpret_cast<const float*>(vectors.tokens[j] + vectors.offset);
    for (int64_t i = 0; i < vectors.size; i += kLanes) __builtin_prefetch(vector + i, 0, 2);
  }
}

// For few queries. `queries` is [dimension][query], and `mixed` is [query][dimension].
void attend_streamed(const Compute& compute, const TileView& view, const float* queries,
                     TileBuffers<float>& buffers, float* mixed, float* sums) {
  const int64_t lines = divide_up(view.keys.count, kLanes), stride = lines * kLanes;
  float* scores = buffers.scores.reserve(view.lanes * lines);
  prefetch_start(view.keys);
  prefetch_start(view.values);
  compute.kernels.stream({.weights = view.keys,
                          .upcoming = 0,
                          .dtype = Dtype::kFloat32,
                          .in = queries,
                          .rows = view.lanes,
                          .in_step = view.lanes,
                          .out = scores,
                          .out_step = 1,
                          .out_row_step = stride,
                          .accumulate = false});
  const float scale = cap_scores(compute, scores, view.lanes * lines);
  compute.noise.add_to(scores, view.lanes * stride);
  for (int64_t query = 0; query < view.lanes; ++query) {
    hide_keys(view.visible[query], stride, scores + query * stride, 1);
    compute.kernels.soften_row(scores + query * stride, lines, scale);
  }
  compute.kernels.mix_rows({scores, view.lanes, stride, view.values, mixed, sums});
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
  const int64_t size = compute_.spec.head_dim, step = from.step();
  const float* in = from.row(row) + head * size * step;
  if (std::is_same_v<Number, double> && !linear.bias.empty()) {
    const float* bias = linear.bias.data() + head * size;
    for (int64_t i = 0; i < size; ++i) out[i * stride] = Number{in[i * step]} + bias[i];
  } else {
    for (int64_t i = 0; i < size; ++i) out[i * stride] = in[i * step];
  }
  const Row& token = input.rows[row];
  rotations_.rotate(compute_.spec.layers[input.layer].rope, token.is_long, token.position, out,
                    stride);
}

void Attention::store(const Input& input) {
  project_heads(input.weights.key, input.weights.key_norm, input.x, projected_);
  compute_.project(input.weights.value, input.x, values_);
  compute_.pool.for_each_in_runs(input.x.panels(), [&](int64_t panel) {
    if (compute_.spec.float64_attention) {
      store_rows<double>(input, panel);
    } else {
      store_rows<float>(input, panel);
    }
  });
}

template <typename Number>
void Attention::store_rows(const Input& input, int64_t panel) {
  const int64_t size = compute_.spec.head_dim;
  for (int64_t head = 0; head < compute_.spec.kv_heads; ++head) {
    for (int64_t r = panel * kLanes; r < std::min(input.x.rows(), (panel + 1) * kLanes); ++r) {
      const Row& row = input.rows[r];
      if (!row.is_new) continue;
      char* token = input.paths.of(row)[row.position];
      auto* key = reinterpret_cast<Number*>(token + layout_.key_offset(input.layer, head));
      read_head(input, projected_, input.weights.key, r, head, key, 1);
      compute_.noise.add_to(key, size);
      auto* value = reinterpret_cast<float*>(token + layout_.value_offset(input.layer, head));
      const float* from = values_.row(r) + head * size * values_.step();
      for (int64_t i = 0; i < size; ++i) value[i] = from[i * values_.step()];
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
  compute_.pool.for_each_in_runs(spec.kv_heads * count, [&](int64_t task) {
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
      compute_.kernels.sigmoid(projected_.panel(p), projected_.lines());
    }
    Compute::scale(projected_, mixed_);
  }
  compute_.project(input.weights.out, mixed_, out);
}

template <typename Number>
void Attention::attend_tile(const Input& input, const Tile& tile, int64_t kv_head) {
  thread_local TileBuffers<Number> buffers;
  const DecoderSpec& spec = compute_.spec;
  const int64_t size = spec.head_dim, group = spec.heads / spec.kv_heads;
  const int64_t window = spec.layers[input.layer].window, step = mixed_.step();
  const bool is_streamed = std::is_same_v<Number, float> && tile.lanes <= kFewRows;
  const Row& first_row = input.rows[tile.first_query / group];
  const int64_t first_key = visible_from(first_row.position, window).first;
  TileView view{.lanes = tile.lanes};
  float* results[kLanes] = {};
  Number* queries = buffers.queries.reserve(size);
  for (int64_t lane = 0; lane < tile.lanes; ++lane) {
    const int64_t row = (tile.first_query + lane) / group;
    const int64_t head = kv_head * group + (tile.first_query + lane) % group;
    const Visible visible = visible_from(input.rows[row].position, window);
    view.visible[lane] = {visible.first - first_key, visible.last - first_key};
    results[lane] = mixed_.row(row) + head * size * step;
    read_head(input, projected_, input.weights.query, row, head, queries + lane,
              is_streamed ? tile.lanes : kLanes);
  }
  compute_.noise.add_to(queries, size * kLanes);
  view.values = view.keys = {input.paths.of(first_row).data() + first_key,
                             view.visible[tile.lanes - 1].last + 1,
                             layout_.key_offset(input.layer, kv_head), size};
  view.values.offset = layout_.value_offset(input.layer, kv_head);

  float *sums = buffers.sums.reserve(1), *mixed = buffers.mixed.reserve(size);
  if (!is_streamed) {
    attend_in_lanes(compute_, view, queries, buffers, mixed, sums);
  } else if constexpr (std::is_same_v<Number, float>) {
    attend_streamed(compute_, view, queries, buffers, mixed, sums);
  }
  const int64_t lane_step = is_streamed ? size : 1, dimension_step = is_streamed ? 1 : kLanes;
  for (int64_t lane = 0; lane < tile.lanes; ++lane) {
    const float *from = mixed + lane * lane_step, inverse = 1 / sums[lane];
    for (int64_t i = 0; i < size; ++i) results[lane][i * step] = from[i * dimension_step] * inverse;
  }
}

}  // namespace muster::engine
