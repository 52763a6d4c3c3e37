#pragma once

#include "engine/model/decoder_spec.h"
#include "engine/model/forward.h"

namespace muster::engine {

// On whatever device the weights are, a GPU above all: LibTorch's operations alone, none of which
// looks into a tensor from outside. The same arithmetic as CpuForward's, attention's scores in
// float64 among it, in another order.
//
// Attention takes the whole tree at once, under a mask: few large operations, at the price of
// scores between branches that nobody needs.
class DeviceForward final : public Forward {
 public:
  static constexpr int64_t kScoresAtOnce = 16 << 20;
  static constexpr int64_t kAttentionBytes =
      3 * sizeof(double) * kScoresAtOnce;  // With their copies.

  DeviceForward(DecoderSpec spec, DecoderWeights weights, int64_t scores_at_once = kScoresAtOnce)
      : spec_(std::move(spec)), weights_(std::move(weights)), scores_at_once_(scores_at_once) {}

  [[nodiscard]] at::Tensor hidden_states(const TokenTree& tree,
                                         const std::function<void()>& progress) const override;
  [[nodiscard]] at::Tensor logits(const at::Tensor& hidden,
                                  std::span<const int64_t> rows) const override;
  [[nodiscard]] const DecoderWeights& weights() const override { return weights_; }

 private:
  using Layer = DecoderWeights::Layer;
  // What all layers need of a tree, on the device.
  struct Places {
    at::Tensor cosines, sines;  // [rows, 1, rotary_dims / 2]
    at::Tensor rows, ends;      // [rows]: each is seen by the rows from itself up to its end.
  };
  struct Projected {
    at::Tensor query, key, value;  // [rows, heads or kv_heads, head_dim], float64
  };

  [[nodiscard]] at::Tensor on_device(std::span<const int64_t> numbers) const;
  [[nodiscard]] Places places_of(const TokenTree& tree) const;
  [[nodiscard]] at::Tensor normalized(const at::Tensor& x,
                                      const DecoderWeights::Scales& norm) const;
  [[nodiscard]] Projected project(const at::Tensor& x, const Layer& layer) const;
  [[nodiscard]] at::Tensor rotated(const at::Tensor& heads, const Places& places) const;
  [[nodiscard]] at::Tensor attend(const Projected& all, const Places& places) const;
  [[nodiscard]] at::Tensor attention(const at::Tensor& x, const Layer& layer,
                                     const Places& places) const;
  [[nodiscard]] at::Tensor mlp(const at::Tensor& x, const Layer& layer) const;

  DecoderSpec spec_;
  DecoderWeights weights_;
  int64_t scores_at_once_;
};

}  // namespace muster::engine
