#pragma once

#include <cstdint>
#include <set>
#include <vector>

namespace muster::engine {

using NodeId = int32_t;

// Which nodes of a PrefixCache are unused. They lie in chunks of CacheLayout::kChunkTokens.
class FreeNodes {
 public:
  [[nodiscard]] int64_t count() const { return count_; }
  [[nodiscard]] bool has_empty_chunk() const { return !empty_.empty(); }
  // Whether the next node is free and in the same chunk. `node` may be negative.
  [[nodiscard]] bool is_free_after(NodeId node) const;
  // The first node of an empty chunk, or the first free one of a partly used chunk. If there is no
  // chunk of the preferred kind, the other kind serves. Requires count() > 0.
  [[nodiscard]] NodeId first(bool prefers_empty_chunk) const;

  void add_chunk();
  void take(NodeId node) { flip(node, -1); }
  void release(NodeId node) { flip(node, 1); }

 private:
  void flip(NodeId node, int64_t change);

  std::vector<uint32_t> masks_;  // By chunk. A set bit is a free node.
  std::set<int64_t> empty_, partly_used_;
  int64_t count_ = 0;
};

}  // namespace muster::engine
