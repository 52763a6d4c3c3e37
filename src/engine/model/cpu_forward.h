#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <span>

#include "engine/model/decoder_spec.h"
#include "engine/model/decoder_weights.h"
#include "engine/model/rotations.h"
#include "engine/model/rounding_noise.h"
#include "engine/model/token_tree.h"

namespace muster::engine {

// The forward pass of a decoder in float32: LibTorch's matrix products, and our own kernels for
// everything else (kernels.h). Several threads may call it at once. Calls throw what LibTorch does.
class CpuForward {
 public:
  static constexpr int64_t kQueryBlock = 64;  // Rows of attention whose scores stay in cache.

  CpuForward(DecoderSpec spec, DecoderWeights weights)
      : spec_(std::move(spec)), weights_(std::move(weights)) {}

  // Runs the layers over every row of the tree at once: [rows, hidden], after the final norm.
  // `progress` is called after each layer. Cost: 2 FLOP per weight and row, and attention.
  [[nodiscard]] at::Tensor hidden_states(const TokenTree& tree,
                                         const std::function<void()>& progress) const;
  // The logits after some of those rows: [rows.size(), vocabulary], contiguous.
  [[nodiscard]] at::Tensor logits(const at::Tensor& hidden, std::span<const int64_t> rows) const;

  // A pass over the same weights that adds this noise wherever a plain computation rounds.
  [[nodiscard]] CpuForward with_noise(RoundingNoise noise) const;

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
  RoundingNoise noise_;
};

}  // namespace muster::engine
