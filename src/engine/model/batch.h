#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "engine/model/prediction.h"
#include "engine/model/prefix_cache.h"

namespace muster::engine {

// One token that goes through the layers.
struct Row {
  NodeId node = 0;
  TokenId token = 0;
  int32_t position = 0;
  int32_t chain = 0;       // Rows of one chain are adjacent, and each is the parent of the next.
  int32_t last_want = -1;  // Index into Batch::wants(). -1: nobody needs its logits.
  bool is_long = false;    // It uses LongRoPE's long frequencies.
  bool is_new = false;     // Its keys and values are not in the cache yet.

  // For recurrent layers. The first row of a chain fills `state` from `resume`, or with zeros.
  bool starts_chain = false;
  const float* resume = nullptr;
  float* state = nullptr;
  float* save = nullptr;  // Unless null, gets a copy of the state after this row.
};

// An output of a sequence, in a list of those that share a row.
struct Want {
  size_t sequence = 0, output = 0;
  int32_t previous = -1;
};

inline bool uses_long_rope(const DecoderSpec& spec, const Sequence& sequence) {
  return spec.long_rope_after > 0 && std::ssize(sequence.tokens) > spec.long_rope_after;
}

// The rows that some sequences need, given what the cache holds. A parent precedes its children.
// Adding sequences in lexicographic order gives the longest chains.
class Batch {
 public:
  Batch(const DecoderSpec& spec, const CacheLayout& layout, PrefixCache& cache);

  // False if the cache has no room for the sequence beside the earlier ones.
  bool add(const Sequence& sequence, size_t index);
  // After the rows were computed: updates the cache's snapshots.
  void finish();

  [[nodiscard]] std::span<const Row> rows() const { return rows_; }
  [[nodiscard]] std::span<const Want> wants() const { return wants_; }
  [[nodiscard]] const PrefixCache& cache() const { return cache_; }
  // -1 if the node is not computed in this batch.
  [[nodiscard]] int32_t row_of(NodeId node) const {
    return node >= 0 && static_cast<size_t>(node) < row_of_.size() ? row_of_[node] : -1;
  }

 private:
  [[nodiscard]] int64_t first_to_compute(int64_t first_unknown) const;
  void keep_restart(NodeId node, bool may_add);
  void add_row(Row row);
  void attach_state(Row& row, NodeId parent);
  std::shared_ptr<Snapshot> new_snapshot();
  const float* snapshot_after(NodeId node);

  const DecoderSpec& spec_;
  const CacheLayout& layout_;
  PrefixCache& cache_;
  std::vector<Row> rows_;
  std::vector<Want> wants_;
  std::vector<int32_t> row_of_;
  std::vector<NodeId> path_;                       // Of the sequence that is being added.
  std::vector<std::shared_ptr<Snapshot>> states_;  // One per chain.
  std::vector<std::shared_ptr<Snapshot>> in_use_;  // The cache does not evict these.
  std::vector<NodeId> resumed_;                    // Nodes whose snapshots the batch reads.
  std::vector<NodeId> restarts_;                   // Nodes whose snapshots outlast the batch.
  std::vector<int32_t> open_ends_;                 // Last rows of sequences that may grow.
};

}  // namespace muster::engine
