#pragma once

#include "engine/model/decoder_spec.h"
#include "engine/model/forward.h"
#include "engine/model/rotations.h"

namespace muster::engine {

// On the CPU: LibTorch's products, and kernels of our own for all else (kernels.h). Several threads
// may call it at a time.
class CpuForward final : public Forward {
 public:
  static constexpr int64_t kQueryBlock = 64;  // Rows of attention whose scores stay in cache.

  CpuForward(DecoderSpec spec, DecoderWeights weights)
      : spec_(std::move(spec)), weights_(std::move(weights)) {}

  [[nodiscard]] at::Tensor hidden_states(const TokenTree& tree,
                                         const std::function<void()>& progress) const override;
  [[nodiscard]] at::Tensor logits(const at::Tensor& hidden,
                                  std::span<const int64_t> rows) const override;
  [[nodiscard]] const DecoderWeights& weights() const override { return weights_; }

 private:
  using Layer = DecoderWeights::Layer;
  using Scales = DecoderWeights::Scales;
  class Heads;
  struct Projected;

  [[nodiscard]] at::Tensor embed(const TokenTree& tree) const;
  [[nodiscard]] at::Tensor normalized(const at::Tensor& x, const Scales& norm) const;
  [[nodiscard]] Projected project(const at::Tensor& x, const Layer& layer) const;
  // One head of one row, [head_dim].
  void rotated(const Heads& heads, int64_t row, int64_t head, const Rotations& rotations,
               double* out) const;
  [[nodiscard]] at::Tensor attention(const at::Tensor& x, const Layer& layer, const TokenTree& tree,
                                     const Rotations& rotations) const;
  void attend(const Projected& projected, const TokenTree& tree, const Rotations& rotations,
              int64_t segment, int64_t head, at::Tensor& out) const;
  [[nodiscard]] at::Tensor mlp(const at::Tensor& x, const Layer& layer) const;

  DecoderSpec spec_;
  DecoderWeights weights_;
};

}  // namespace muster::engine
