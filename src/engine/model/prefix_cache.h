#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "engine/kernels/panels.h"
#include "engine/model/cache_layout.h"
#include "engine/model/free_nodes.h"
#include "engine/model/prediction.h"

namespace muster::engine {

// The recurrent layers' state after one token.
struct Snapshot {
  LaneBuffer<float> buffer;
  float* data = nullptr;
};

// A tree with one node per token, which holds that token's keys and values. When it is full, the
// least recently used leaves go. Nodes that the current batch uses stay.
//
// A growing text gets chunks of its own while there is room. Otherwise the tokens of texts that
// grow together would alternate in memory, and attention would read them much more slowly.
class PrefixCache {
 public:
  // It keeps `bytes`, until grow() raises that towards `max_bytes`. Of a model with recurrent
  // layers, half of each is for snapshots.
  PrefixCache(const CacheLayout& layout, int64_t bytes, int64_t max_bytes);

  // The size at which a cache holds one sequence of so many tokens.
  static int64_t bytes_for(const CacheLayout& layout, int64_t tokens);
  // These two are about the cache at its largest.
  [[nodiscard]] bool can_hold(int64_t sequences, int64_t tokens) const {
    return largest_.holds(sequences, tokens);
  }
  [[nodiscard]] int64_t max_tokens() const { return largest_.tokens; }
  // Makes it keep these sequences and a quarter more, as far as it may.
  void grow(int64_t sequences, int64_t tokens);
  void limit_tokens(int64_t tokens) { kept_.tokens = std::min(kept_.tokens, tokens); }

  // The length of the longest beginning of `tokens` after which a batch can continue.
  [[nodiscard]] int64_t resumable_tokens(std::span<const TokenId> tokens, bool is_long) const;
  // Between batches: makes the cached beginning of `tokens` the most recently used.
  void refresh(std::span<const TokenId> tokens, bool is_long);

  void begin_batch();
  // Adds a sequence to the batch, and sets `nodes` to the node of each token. Returns how many of
  // them existed, or -1 if the batch has no room. Its first sequence always has room.
  int64_t add(const Sequence& sequence, bool is_long, std::vector<NodeId>& nodes);

  // Negative for a first token.
  [[nodiscard]] NodeId parent(NodeId node) const { return nodes_[node].parent; }
  [[nodiscard]] bool is_branch(NodeId node) const { return nodes_[node].children > 1; }
  [[nodiscard]] char* address(NodeId node) const;

  // Null if the node has none. A snapshot is not evicted while the caller holds it.
  [[nodiscard]] std::shared_ptr<Snapshot> snapshot(NodeId node) const;
  void keep_snapshot(NodeId node, std::shared_ptr<Snapshot> snapshot);
  void drop_snapshot(NodeId node) { snapshots_.erase(node); }
  [[nodiscard]] int64_t snapshots() const { return std::ssize(snapshots_); }

  void clear();

 private:
  static constexpr NodeId kNoNode = -1;
  struct Capacity {
    Capacity(const CacheLayout& layout, int64_t bytes);
    [[nodiscard]] bool holds(int64_t sequences, int64_t distinct_tokens) const;
    int64_t tokens, snapshots;
  };
  struct Node {
    NodeId parent = kNoNode;
    TokenId token = 0;
    int32_t position = 0, children = 0;
    NodeId last_child = kNoNode;  // Saves most look-ups in children_.
    NodeId newer = kNoNode, older = kNoNode;
    uint64_t batch = 0;  // The last one that used it.
  };

  // Sets `nodes` to those of the longest cached beginning of `tokens`.
  void find(std::span<const TokenId> tokens, bool is_long, std::vector<NodeId>& nodes) const;
  void add_slab();
  void add_chunk();
  NodeId free_node_after(NodeId parent, bool may_grow);
  NodeId create(NodeId parent, TokenId token, bool may_grow);
  void mark_used(std::span<const NodeId> path);
  void unlink(NodeId id);
  void evict_oldest();
  void make_room_for_snapshots();

  const CacheLayout& layout_;
  Capacity kept_, largest_;
  std::vector<Node> nodes_;
  FreeNodes free_;
  int64_t max_free_ = 0;  // How many nodes may stay unused, so that whole chunks become empty.
  std::vector<std::unique_ptr<char[]>> slabs_;
  std::vector<char*> chunks_;                      // Parts of the slabs.
  std::unordered_map<uint64_t, NodeId> children_;  // By parent and token.
  std::unordered_map<NodeId, std::shared_ptr<Snapshot>> snapshots_;
  // A parent is always newer than its children, so the oldest node is a leaf.
  NodeId newest_ = kNoNode, oldest_ = kNoNode;
  uint64_t batch_ = 1;
  int64_t batch_tokens_ = 0, batch_sequences_ = 0;
};

}  // namespace muster::engine
