#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <span>

#include "engine/model/decoder_weights.h"
#include "engine/model/token_tree.h"

namespace muster::engine {

// The forward pass of a decoder in float32, where its weights are. Calls throw what LibTorch does.
class Forward {
 public:
  virtual ~Forward() = default;

  // Runs the layers over every row of the tree at once: [rows, hidden], after the final norm.
  // `progress` is called after each layer. Cost: 2 FLOP per weight and row, and attention.
  [[nodiscard]] virtual at::Tensor hidden_states(const TokenTree& tree,
                                                 const std::function<void()>& progress) const = 0;
  // After some rows of those: [rows.size(), vocabulary], contiguous, in the CPU's memory.
  [[nodiscard]] virtual at::Tensor logits(const at::Tensor& hidden,
                                          std::span<const int64_t> rows) const = 0;

  [[nodiscard]] virtual const DecoderWeights& weights() const = 0;
};

}  // namespace muster::engine
