#pragma once

#include <atomic>
#include <span>
#include <vector>

#include "engine/model/attention.h"
#include "engine/model/batch.h"
#include "engine/model/compute.h"
#include "engine/model/delta_net.h"
#include "engine/model/feed_forward.h"
#include "engine/model/output_head.h"

namespace muster::engine {

// A batch, cut into blocks of rows. Each block goes through all layers on its own, and waits only
// for the blocks that hold its ancestors, so the threads never meet at a barrier.
struct Pipeline {
  const Batch& batch;
  int64_t block_rows;
  OutputHead::Call call;
  std::vector<std::atomic<int64_t>> layers_stored;  // Per block, for its descendants.
  std::atomic<int64_t> next_block = 0;
  std::atomic<bool> has_failed = false;
};

// Runs one block at a time through the model, and owns the memory for it.
class BlockRunner {
 public:
  BlockRunner(const Compute& compute, const DecoderWeights& weights, const CacheLayout& layout,
              const Rotations& rotations, std::span<const float> head_center);

  // About how much a runner takes with blocks of so many rows.
  static int64_t bytes_for(const DecoderSpec& spec, int64_t rows);

  // Claims blocks until none is left.
  void run(Pipeline& pipeline);

 private:
  void run_block(Pipeline& pipeline);
  void trace_paths(const Pipeline& pipeline);
  void embed();
  void run_mixer(Pipeline& pipeline, int64_t layer);
  void run_feed_forward(const LayerWeights& weights);
  void keep_wanted_rows(Panels& other);
  void wait_for_ancestors(const Pipeline& pipeline, int64_t layer) const;
  void announce(Pipeline& pipeline, int64_t layers_stored) const;

  const Compute& compute_;
  const DecoderWeights& weights_;
  Attention attention_;
  DeltaNet delta_net_;
  FeedForward feed_forward_;
  OutputHead head_;

  int64_t block_ = 0;
  std::vector<Row> rows_;
  Paths paths_;
  std::vector<int64_t> ancestor_blocks_;
  Panels residual_, normalized_, mixed_, fed_;
};

}  // namespace muster::engine
