#pragma once

#include "engine/model/compute.h"

namespace muster::engine {

// The second half of a layer: one MLP or a mixture of experts. Owns its intermediate results.
class FeedForward {
 public:
  explicit FeedForward(const Compute& compute) : compute_(compute) {}

  void run(const LayerWeights& layer, const Panels& in, Panels& out);

 private:
  void run_mlp(const MlpWeights& mlp, const Panels& in, Panels& out);
  void run_experts(const LayerWeights& layer, const Panels& in, Panels& out);

  const Compute& compute_;
  Panels gate_, up_, expert_in_, expert_out_;
};

}  // namespace muster::engine
