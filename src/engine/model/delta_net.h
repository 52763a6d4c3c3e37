#pragma once

#include <span>

#include "engine/model/batch.h"
#include "engine/model/cache_layout.h"
#include "engine/model/compute.h"

namespace muster::engine {

// A Gated DeltaNet layer for one block of rows, in three steps, since only the second depends on
// earlier blocks. It runs token by token, so its bits do not depend on where a sequence is cut.
class DeltaNet {
 public:
  DeltaNet(const Compute& compute, const CacheLayout& layout)
      : compute_(compute), layout_(layout) {}

  void project(const DeltaNetWeights& weights, const Panels& x);
  // The states of the rows' parents must be complete for this layer.
  void advance(int64_t layer, const DeltaNetWeights& weights, std::span<const Row> rows);
  void finish(const DeltaNetWeights& weights, Panels& out);

 private:
  void convolve(int64_t layer, const DeltaNetWeights& weights, std::span<const Row> rows,
                int64_t first_channel, int64_t channels);
  void advance_head(int64_t layer, const DeltaNetWeights& weights, std::span<const Row> rows,
                    int64_t head);

  const Compute& compute_;
  const CacheLayout& layout_;
  Panels qkv_, gate_, strength_, decay_, mixed_;
};

}  // namespace muster::engine
