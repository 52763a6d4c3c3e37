#include "engine/model/cpu_forward.h"

#include <ATen/Parallel.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/linear.h>
#include <ATen/ops/mm.h>

#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/check.h"
#include "engine/model/kernels.h"

namespace muster::engine {
namespace {

// The rows a segment sees, oldest first: its ancestors' ranges, then its own.
std::vector<std::pair<int64_t, int64_t>> visible_ranges(const TokenTree& tree, int64_t segment) {
  std::vector<std::pair<int64_t, int64_t>> ranges;
  for (int64_t s = segment; s >= 0; s = tree.segments()[s].parent) {
    ranges.emplace_back(tree.segments()[s].begin, tree.segments()[s].end);
  }
  std::reverse(ranges.begin(), ranges.end());
  return ranges;
}

}  // namespace

// Query, key or value of every row, and its bias, which is not added yet.
class CpuForward::Heads {
 public:
  // In a row of `products`, and in `bias`, head h begins at offset + h x stride.
  Heads(at::Tensor products, const at::Tensor& bias, int64_t offset, int64_t stride)
      : products_(std::move(products)),
        data_(products_.const_data_ptr<float>() + offset),
        bias_(bias.defined() ? bias.const_data_ptr<float>() + offset : nullptr),
        width_(products_.size(1)),
        stride_(stride) {}

  // With the bias, added as Numbers.
  template <typename Number>
  void copy(int64_t row, int64_t head, int64_t size, Number* out) const {
    std::copy_n(data_ + row * width_ + head * stride_, size, out);
    for (int64_t i = 0; bias_ != nullptr && i < size; ++i) out[i] += bias_[head * stride_ + i];
  }

 private:
  at::Tensor products_;
  const float *data_, *bias_;
  int64_t width_, stride_;
};

struct CpuForward::Projected {
  Heads query, key, value;
};

CpuForward CpuForward::with_noise(RoundingNoise noise) const {
  CpuForward noisy = *this;
  noisy.noise_ = noise;
  return noisy;
}

at::Tensor CpuForward::embed(const TokenTree& tree) const {
  at::Tensor out = at::empty({tree.rows(), spec_.hidden}, at::kFloat);
  const auto* from = weights_.embedding.const_data_ptr<float>();
  auto* to = out.mutable_data_ptr<float>();
  for (int64_t row = 0; row < tree.rows(); ++row) {
    std::memcpy(to + row * spec_.hidden, from + tree.tokens()[row] * spec_.hidden,
                static_cast<size_t>(spec_.hidden) * sizeof(float));
  }
  return out;
}

at::Tensor CpuForward::normalized(const at::Tensor& x, const Scales& norm) const {
  at::Tensor out = at::empty(x.sizes(), at::kFloat);
  const auto* from = x.const_data_ptr<float>();
  auto* to = out.mutable_data_ptr<float>();
  const auto* weight = norm.weight.const_data_ptr<float>();
  const auto* bias = norm.bias.defined() ? norm.bias.const_data_ptr<float>() : nullptr;
  const auto epsilon = static_cast<float>(spec_.norm_epsilon);
  at::parallel_for(0, x.size(0), 16, [&](int64_t begin, int64_t end) {
    for (int64_t row = begin; row < end; ++row) {
      const float* in = from + row * spec_.hidden;
      float* result = to + row * spec_.hidden;
      if (spec_.norm == Norm::kRms) {
        rms_norm(in, weight, epsilon, spec_.hidden, result);
      } else {
        layer_norm(in, weight, bias, epsilon, spec_.hidden, result);
      }
    }
  });
  noise_.add_to(to, out.numel());
  return out;
}

CpuForward::Projected CpuForward::project(const at::Tensor& x, const Layer& layer) const {
  const int64_t d = spec_.head_dim;
  if (spec_.fused_qkv) {
    const at::Tensor all = at::linear(x, layer.fused_qkv.weight);
    const auto part = [&](int64_t offset) {
      return Heads(all, layer.fused_qkv.bias, offset, 3 * d);
    };
    return {part(0), part(d), part(2 * d)};
  }
  const auto whole = [&](const DecoderWeights::Linear& linear) {
    return Heads(at::linear(x, linear.weight), linear.bias, 0, d);
  };
  return {whole(layer.query), whole(layer.key), whole(layer.value)};
}

void CpuForward::rotated(const Heads& heads, int64_t row, int64_t head, const Rotations& rotations,
                         double* out) const {
  const int64_t half = spec_.rotary_dims / 2;
  heads.copy(row, head, spec_.head_dim, out);
  rotate(out, rotations.cosines.data() + row * half, rotations.sines.data() + row * half, half);
  noise_.add_to(out, spec_.head_dim);
}

// One head of one segment: its queries in blocks, against all the keys it sees, gathered once.
//
// What a query and a key come to is reckoned in float64. pythia-14m has such products of 81,000,
// which a float32 rounds by 0.004, and softmax takes differences: its answers were then up to five
// times as far from the exact ones as two machines may differ, as those of transformers are. So are
// their biases and their rotation: most of a key of pythia-70m's is its bias.
void CpuForward::attend(const Projected& projected, const TokenTree& tree,
                        const Rotations& rotations, int64_t segment, int64_t head,
                        at::Tensor& out) const {
  const int64_t d = spec_.head_dim;
  const int64_t kv_head = head / (spec_.heads / spec_.kv_heads);
  const auto [begin, end, parent] = tree.segments()[segment];
  const auto ranges = visible_ranges(tree, segment);
  int64_t visible = 0;
  for (const auto& [from, to] : ranges) visible += to - from;
  const int64_t before = visible - (end - begin);  // Keys of the ancestors.

  at::Tensor keys = at::empty({visible, d}, at::kDouble);
  at::Tensor values = at::empty({visible, d}, at::kFloat);
  auto* key_rows = keys.mutable_data_ptr<double>();
  auto* value_rows = values.mutable_data_ptr<float>();
  for (const auto& [from, to] : ranges) {
    for (int64_t row = from; row < to; ++row, key_rows += d, value_rows += d) {
      rotated(projected.key, row, kv_head, rotations, key_rows);
      projected.value.copy(row, kv_head, d, value_rows);
    }
  }

  const double scale = 1.0 / std::sqrt(static_cast<double>(d));
  at::Tensor queries = at::empty({kQueryBlock, d}, at::kDouble);
  at::Tensor scores = at::empty({kQueryBlock * visible}, at::kDouble);
  at::Tensor shares = at::empty({kQueryBlock * visible}, at::kFloat);
  auto* score_data = scores.mutable_data_ptr<double>();
  auto* share_data = shares.mutable_data_ptr<float>();
  for (int64_t row = begin; row < end; row += kQueryBlock) {
    const int64_t count = std::min(kQueryBlock, end - row);
    const int64_t seen = before + (row + count - begin);  // By the last query of the block.
    auto* query_rows = queries.mutable_data_ptr<double>();
    for (int64_t i = 0; i < count; ++i) {
      rotated(projected.query, row + i, head, rotations, query_rows + i * d);
    }
    at::Tensor block = at::from_blob(score_data, {count, seen}, at::kDouble);
    at::mm_out(block, queries.narrow(0, 0, count), keys.narrow(0, 0, seen).t());
    for (int64_t i = 0; i < count; ++i) {
      const int64_t own = before + (row + i - begin) + 1;
      noise_.add_to(score_data + i * seen, own);
      softmax(score_data + i * seen, scale, own, share_data + i * seen);
      std::fill(share_data + i * seen + own, share_data + (i + 1) * seen, 0.0f);
    }
    at::Tensor target = out.narrow(0, row, count).narrow(1, head * d, d);
    at::mm_out(target, at::from_blob(share_data, {count, seen}, at::kFloat),
               values.narrow(0, 0, seen));
  }
}

at::Tensor CpuForward::attention(const at::Tensor& x, const Layer& layer, const TokenTree& tree,
                                 const Rotations& rotations) const {
  const Projected projected = project(x, layer);
  at::Tensor mixed = at::empty({tree.rows(), spec_.heads * spec_.head_dim}, at::kFloat);
  const auto pieces = static_cast<int64_t>(tree.segments().size()) * spec_.heads;
  at::parallel_for(0, pieces, 1, [&](int64_t begin, int64_t end) {
    for (int64_t piece = begin; piece < end; ++piece) {
      attend(projected, tree, rotations, piece / spec_.heads, piece % spec_.heads, mixed);
    }
  });
  return layer.attention_out(mixed);
}

at::Tensor CpuForward::mlp(const at::Tensor& x, const Layer& layer) const {
  at::Tensor up = layer.up(x);
  at::Tensor inner = spec_.gated_mlp ? layer.gate(x) : up;
  auto* inner_data = inner.mutable_data_ptr<float>();
  const auto* up_data = up.const_data_ptr<float>();
  MUSTER_CHECK(spec_.gated_mlp == (spec_.activation == Activation::kSilu));
  at::parallel_for(0, x.size(0), 4, [&](int64_t begin, int64_t end) {
    const int64_t offset = begin * spec_.inner, size = (end - begin) * spec_.inner;
    if (spec_.gated_mlp) {
      silu_times(inner_data + offset, up_data + offset, size);
    } else {
      gelu(inner_data + offset, size);
    }
  });
  noise_.add_to(inner_data, inner.numel());
  return layer.down(inner);
}

at::Tensor CpuForward::hidden_states(const TokenTree& tree,
                                     const std::function<void()>& progress) const {
  const Rotations rotations = rotations_at(spec_, tree.positions());
  at::Tensor x = embed(tree);
  auto* rows = x.mutable_data_ptr<float>();
  auto add_to_rows = [&](const at::Tensor& y) {
    add(rows, y.const_data_ptr<float>(), x.numel());
    noise_.add_to(rows, x.numel());
  };
  for (const Layer& layer : weights_.layers) {
    const at::Tensor attended =
        attention(normalized(x, layer.attention_norm), layer, tree, rotations);
    if (spec_.parallel_residual) {
      const at::Tensor fed = mlp(normalized(x, layer.mlp_norm), layer);
      add_to_rows(attended);
      add_to_rows(fed);
    } else {
      add_to_rows(attended);
      add_to_rows(mlp(normalized(x, layer.mlp_norm), layer));
    }
    progress();
  }
  return normalized(x, weights_.final_norm);
}

at::Tensor CpuForward::logits(const at::Tensor& hidden, std::span<const int64_t> rows) const {
  const auto count = static_cast<int64_t>(rows.size());
  at::Tensor picked = at::empty({count, spec_.hidden}, at::kFloat);
  for (int64_t i = 0; i < count; ++i) {
    std::memcpy(picked.mutable_data_ptr<float>() + i * spec_.hidden,
                hidden.const_data_ptr<float>() + rows[i] * spec_.hidden,
                static_cast<size_t>(spec_.hidden) * sizeof(float));
  }
  at::Tensor logits = at::linear(picked, weights_.head);
  if (noise_.unit_roundoff == 0) return logits;
  // A plain computation rounds the logits of the head as it is stored, before centering.
  const at::Tensor offsets = at::linear(picked, weights_.head_center);
  for (int64_t row = 0; row < count; ++row) {
    const double offset = offsets.const_data_ptr<float>()[row];
    float* values = logits.mutable_data_ptr<float>() + row * spec_.vocabulary;
    for (int64_t i = 0; i < spec_.vocabulary; ++i) {
      values[i] += static_cast<float>(noise_.error_of(values[i] + offset));
    }
  }
  return logits;
}

}  // namespace muster::engine
