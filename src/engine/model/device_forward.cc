#include "engine/model/device_forward.h"

#include <ATen/ops/bmm.h>
#include <ATen/ops/cat.h>
#include <ATen/ops/gelu.h>
#include <ATen/ops/layer_norm.h>
#include <ATen/ops/linear.h>
#include <ATen/ops/silu.h>
#include <ATen/ops/tensor.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include "engine/model/rotations.h"

namespace muster::engine {

at::Tensor DeviceForward::on_device(std::span<const int64_t> numbers) const {
  return at::tensor(at::IntArrayRef(numbers.data(), numbers.size()), at::kLong)
      .to(weights_.head.device());
}

DeviceForward::Places DeviceForward::places_of(const TokenTree& tree) const {
  const auto by_row = [&](const std::vector<float>& table) {
    const at::Tensor rows =
        at::tensor(table, at::kFloat).view({tree.rows(), 1, spec_.rotary_dims / 2});
    return rows.to(at::kDouble).to(weights_.head.device());
  };
  const Rotations rotations = rotations_at(spec_, tree.positions());
  std::vector<int64_t> rows(static_cast<size_t>(tree.rows()));
  std::iota(rows.begin(), rows.end(), 0);
  return {.cosines = by_row(rotations.cosines),
          .sines = by_row(rotations.sines),
          .rows = on_device(rows),
          .ends = on_device(tree.subtree_ends())};
}

at::Tensor DeviceForward::normalized(const at::Tensor& x,
                                     const DecoderWeights::Scales& norm) const {
  if (spec_.norm == Norm::kLayer) {
    return at::layer_norm(x, {spec_.hidden}, norm.weight, norm.bias, spec_.norm_epsilon);
  }
  const at::Tensor scale = x.square().mean(-1, /*keepdim=*/true).add(spec_.norm_epsilon).rsqrt();
  return x.mul(scale).mul(norm.weight);
}

DeviceForward::Projected DeviceForward::project(const at::Tensor& x, const Layer& layer) const {
  const auto by_head = [&](const DecoderWeights::Linear& linear, int64_t heads) {
    const at::Tensor products = at::linear(x, linear.weight).to(at::kDouble);
    if (linear.bias.defined()) products.add_(linear.bias);
    return products.view({x.size(0), heads, -1});
  };
  if (spec_.fused_qkv) {
    const std::vector<at::Tensor> parts = by_head(layer.fused_qkv, spec_.heads).chunk(3, 2);
    return {parts[0], parts[1], parts[2]};
  }
  return {by_head(layer.query, spec_.heads), by_head(layer.key, spec_.kv_heads),
          by_head(layer.value, spec_.kv_heads)};
}

at::Tensor DeviceForward::rotated(const at::Tensor& heads, const Places& places) const {
  const int64_t half = spec_.rotary_dims / 2;
  const at::Tensor a = heads.narrow(2, 0, half), b = heads.narrow(2, half, half);
  return at::cat({a.mul(places.cosines).sub(b.mul(places.sines)),
                  b.mul(places.cosines).add(a.mul(places.sines)), heads.slice(2, 2 * half)},
                 2);
}

// [rows, heads x head_dim]. Queries go in blocks, each against the keys up to its own last row.
// Heads that share a key are one product.
at::Tensor DeviceForward::attend(const Projected& all, const Places& places) const {
  const int64_t rows = all.query.size(0), d = spec_.head_dim;
  const int64_t at_once = std::max<int64_t>(1, scores_at_once_ / (spec_.heads * rows));
  const at::Tensor queries = all.query.transpose(0, 1);                // [heads, rows, d]
  const at::Tensor keys = all.key.permute({1, 2, 0});                  // [kv_heads, d, rows]
  const at::Tensor values = all.value.to(at::kFloat).transpose(0, 1);  // [kv_heads, rows, d]
  std::vector<at::Tensor> blocks;
  for (int64_t begin = 0; begin < rows; begin += at_once) {
    const int64_t count = std::min(at_once, rows - begin), seen = begin + count;
    const at::Tensor asking = places.rows.narrow(0, begin, count).unsqueeze(1);
    const at::Tensor unseen = asking.lt(places.rows.narrow(0, 0, seen))
                                  .logical_or(asking.ge(places.ends.narrow(0, 0, seen)));
    const at::Tensor block = queries.narrow(1, begin, count).reshape({spec_.kv_heads, -1, d});
    at::Tensor scores = at::bmm(block, keys.narrow(2, 0, seen)).view({spec_.heads, count, seen});
    scores.mul_(1.0 / std::sqrt(static_cast<double>(d))).masked_fill_(unseen, -INFINITY);
    const at::Tensor shares = scores.softmax(-1).to(at::kFloat).view({spec_.kv_heads, -1, seen});
    blocks.push_back(at::bmm(shares, values.narrow(1, 0, seen)).view({spec_.heads, count, d}));
  }
  return at::cat(blocks, 1).transpose(0, 1).reshape({rows, spec_.heads * d});
}

at::Tensor DeviceForward::attention(const at::Tensor& x, const Layer& layer,
                                    const Places& places) const {
  const auto [query, key, value] = project(x, layer);
  return layer.attention_out(attend({rotated(query, places), rotated(key, places), value}, places));
}

at::Tensor DeviceForward::mlp(const at::Tensor& x, const Layer& layer) const {
  const auto activated = [this](const at::Tensor& y) {
    return spec_.activation == Activation::kSilu ? at::silu(y) : at::gelu(y);
  };
  const at::Tensor up = layer.up(x);
  return layer.down(spec_.gated_mlp ? activated(layer.gate(x)).mul(up) : activated(up));
}

at::Tensor DeviceForward::hidden_states(const TokenTree& tree,
                                        const std::function<void()>& progress) const {
  const Places places = places_of(tree);
  const std::vector<int64_t> tokens(tree.tokens().begin(), tree.tokens().end());
  at::Tensor x = weights_.embedding.index_select(0, on_device(tokens));
  for (const Layer& layer : weights_.layers) {
    const at::Tensor attended =
        x.add(attention(normalized(x, layer.attention_norm), layer, places));
    const at::Tensor& fed = spec_.parallel_residual ? x : attended;
    x = attended.add(mlp(normalized(fed, layer.mlp_norm), layer));
    progress();
  }
  return normalized(x, weights_.final_norm);
}

at::Tensor DeviceForward::logits(const at::Tensor& hidden, std::span<const int64_t> rows) const {
  return at::linear(hidden.index_select(0, on_device(rows)), weights_.head).cpu().contiguous();
}

}  // namespace muster::engine
