#include "engine/model/prefix_cache.h"

#include <sys/mman.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::engine {
namespace {

constexpr int64_t kNodeBytes = 160;  // The tree and a batch's rows, per token.
// A sequence in a batch starts from one snapshot, works on another and may branch off at a third.
constexpr int64_t kSnapshotsPerSequence = 3;
constexpr int64_t kMaxNodes = int64_t{1} << 30;
constexpr int64_t kSlabBytes = int64_t{32} << 20;
constexpr size_t kHugePageBytes = size_t{2} << 20, kCacheLineBytes = 64;

uint64_t child_key(NodeId parent, TokenId token) {
  return uint64_t{static_cast<uint32_t>(parent)} << 32 | static_cast<uint32_t>(token);
}

// The parent of a first token. LongRoPE's two kinds of sequences share nothing.
NodeId root_of(bool is_long) { return is_long ? -2 : -1; }

int64_t snapshot_bytes(const CacheLayout& layout) { return layout.state_size() * 4; }

// Huge pages save most page faults, and most TLB misses in attention. The kernel may decline.
void ask_for_huge_pages(void* memory, size_t bytes) {
  if (std::align(kHugePageBytes, kHugePageBytes, memory, bytes) == nullptr) return;
  ::madvise(memory, bytes / kHugePageBytes * kHugePageBytes, MADV_HUGEPAGE);
}

}  // namespace

PrefixCache::Capacity::Capacity(const CacheLayout& layout, int64_t bytes) {
  const bool is_recurrent = layout.state_size() > 0;
  const int64_t share = is_recurrent ? bytes / 2 : bytes;
  tokens = std::min(kMaxNodes, share / (layout.token_bytes() + kNodeBytes));
  snapshots = is_recurrent ? share / snapshot_bytes(layout) : INT64_MAX;
}

bool PrefixCache::Capacity::holds(int64_t sequences, int64_t distinct_tokens) const {
  return distinct_tokens <= tokens && sequences * kSnapshotsPerSequence <= snapshots;
}

PrefixCache::PrefixCache(const CacheLayout& layout, int64_t bytes, int64_t max_bytes)
    : layout_(layout), kept_(layout, bytes), largest_(layout, std::max(bytes, max_bytes)) {}

int64_t PrefixCache::bytes_for(const CacheLayout& layout, int64_t tokens) {
  int64_t bytes = 0;
  if (__builtin_mul_overflow(tokens, 2 * (layout.token_bytes() + kNodeBytes), &bytes)) {
    return INT64_MAX;
  }
  if (layout.state_size() == 0) return bytes / 2;
  return std::max(bytes, 2 * kSnapshotsPerSequence * snapshot_bytes(layout));
}

// The extra quarter keeps the texts that pause between two segments. They lose at most a quarter
// of that room to unused nodes.
void PrefixCache::grow(int64_t sequences, int64_t tokens) {
  const int64_t snapshots = sequences * kSnapshotsPerSequence;
  kept_.tokens = std::clamp(tokens + tokens / 4, kept_.tokens, largest_.tokens);
  kept_.snapshots = std::clamp(snapshots + snapshots / 4, kept_.snapshots, largest_.snapshots);
  max_free_ = (kept_.tokens - tokens) / 4;
}

int64_t PrefixCache::resumable_tokens(std::span<const TokenId> tokens, bool is_long) const {
  std::vector<NodeId> nodes;
  find(tokens, is_long, nodes);
  while (layout_.state_size() > 0 && !nodes.empty() && !snapshots_.contains(nodes.back()))
    nodes.pop_back();
  return std::ssize(nodes);
}

void PrefixCache::refresh(std::span<const TokenId> tokens, bool is_long) {
  std::vector<NodeId> nodes;
  find(tokens, is_long, nodes);
  mark_used(nodes);
}

void PrefixCache::begin_batch() {
  ++batch_;
  batch_tokens_ = batch_sequences_ = 0;
}

int64_t PrefixCache::add(const Sequence& sequence, bool is_long, std::vector<NodeId>& nodes) {
  const std::span<const TokenId> tokens = sequence.tokens;
  find(tokens, is_long, nodes);
  const auto is_in_batch = [&](NodeId node) { return nodes_[node].batch == batch_; };
  const int64_t in_batch =
      batch_tokens_ + std::ssize(tokens) - std::count_if(nodes.begin(), nodes.end(), is_in_batch);
  if (batch_sequences_ > 0 && !kept_.holds(batch_sequences_ + 1, in_batch)) return -1;
  batch_tokens_ = in_batch;
  ++batch_sequences_;

  const size_t existing = nodes.size();
  mark_used(nodes);
  const auto missing = static_cast<int64_t>(tokens.size() - existing);
  while (static_cast<int64_t>(children_.size()) + missing > std::max(kept_.tokens, in_batch)) {
    evict_oldest();
  }
  make_room_for_snapshots();
  NodeId last = nodes.empty() ? root_of(is_long) : nodes.back();
  for (const TokenId token : tokens.subspan(existing))
    nodes.push_back(last = create(last, token, sequence.may_grow));
  if (missing > 0) mark_used(nodes);
  return static_cast<int64_t>(existing);
}

char* PrefixCache::address(NodeId node) const {
  return chunks_[node / CacheLayout::kChunkTokens] +
         node % CacheLayout::kChunkTokens * layout_.token_step();
}

std::shared_ptr<Snapshot> PrefixCache::snapshot(NodeId node) const {
  const auto found = snapshots_.find(node);
  return found == snapshots_.end() ? nullptr : found->second;
}

void PrefixCache::keep_snapshot(NodeId node, std::shared_ptr<Snapshot> snapshot) {
  snapshots_[node] = std::move(snapshot);
}

void PrefixCache::clear() {
  nodes_.clear();
  free_ = {};
  chunks_.clear();
  slabs_.clear();
  children_.clear();
  snapshots_.clear();
  newest_ = oldest_ = kNoNode;
}

void PrefixCache::find(std::span<const TokenId> tokens, bool is_long,
                       std::vector<NodeId>& nodes) const {
  nodes.clear();
  for (const TokenId token : tokens) {
    const NodeId likely = nodes.empty() ? kNoNode : nodes_[nodes.back()].last_child;
    if (likely != kNoNode && nodes_[likely].token == token) {
      nodes.push_back(likely);
      continue;
    }
    const auto found =
        children_.find(child_key(nodes.empty() ? root_of(is_long) : nodes.back(), token));
    if (found == children_.end()) return;
    nodes.push_back(found->second);
  }
}

// Each slab doubles the number of chunks, up to kSlabBytes and the cache's bound. Its pages take
// memory only when they are written.
void PrefixCache::add_slab() {
  const int64_t chunk_bytes = CacheLayout::kChunkTokens * layout_.token_bytes();
  const int64_t allowed = kept_.tokens / CacheLayout::kChunkTokens - std::ssize(chunks_);
  const int64_t fitting = kSlabBytes / std::max<int64_t>(1, chunk_bytes);
  const int64_t count = std::max<int64_t>(1, std::min({std::ssize(chunks_), fitting, allowed}));
  const auto bytes = static_cast<size_t>(count * chunk_bytes);
  char* slab =
      slabs_.emplace_back(std::make_unique_for_overwrite<char[]>(bytes + kCacheLineBytes)).get();
  slab += -reinterpret_cast<uintptr_t>(slab) % kCacheLineBytes;
  ask_for_huge_pages(slab, bytes);
  for (int64_t i = 0; i < count; ++i) chunks_.push_back(slab + i * chunk_bytes);
}

void PrefixCache::add_chunk() {
  if (std::ssize(nodes_) / CacheLayout::kChunkTokens == std::ssize(chunks_)) add_slab();
  nodes_.resize(nodes_.size() + CacheLayout::kChunkTokens);
  free_.add_chunk();
}

// The nodes of this call and of the previous step are never evicted for the sake of a chunk.
NodeId PrefixCache::free_node_after(NodeId parent, bool may_grow) {
  if (free_.is_free_after(parent)) return parent + 1;
  const auto lacks_chunk = [&] { return may_grow && !free_.has_empty_chunk(); };
  if (lacks_chunk() && std::ssize(nodes_) + CacheLayout::kChunkTokens <= kept_.tokens) add_chunk();
  while (lacks_chunk() && free_.count() < max_free_ && oldest_ != kNoNode &&
         nodes_[oldest_].batch + 1 < batch_) {
    evict_oldest();
  }
  if (free_.count() == 0) add_chunk();
  return free_.first(may_grow);
}

NodeId PrefixCache::create(NodeId parent, TokenId token, bool may_grow) {
  const NodeId id = free_node_after(parent, may_grow);
  free_.take(id);
  nodes_[id] = {.parent = parent, .token = token};
  if (parent >= 0) {
    nodes_[id].position = nodes_[parent].position + 1;
    ++nodes_[parent].children;
    nodes_[parent].last_child = id;
  }
  children_.emplace(child_key(parent, token), id);
  return id;
}

void PrefixCache::mark_used(std::span<const NodeId> path) {
  for (auto id = path.rbegin(); id != path.rend(); ++id) {
    Node& node = nodes_[*id];
    if (node.batch != 0) unlink(*id);
    node.batch = batch_;
    node.newer = kNoNode;
    node.older = newest_;
    (newest_ == kNoNode ? oldest_ : nodes_[newest_].newer) = *id;
    newest_ = *id;
  }
}

void PrefixCache::unlink(NodeId id) {
  const Node& node = nodes_[id];
  (node.newer == kNoNode ? newest_ : nodes_[node.newer].older) = node.older;
  (node.older == kNoNode ? oldest_ : nodes_[node.older].newer) = node.newer;
}

void PrefixCache::evict_oldest() {
  const NodeId id = oldest_;
  const Node& node = nodes_[id];
  unlink(id);
  children_.erase(child_key(node.parent, node.token));
  snapshots_.erase(id);
  if (node.parent >= 0) {
    Node& parent = nodes_[node.parent];
    --parent.children;
    if (parent.last_child == id) parent.last_child = kNoNode;
  }
  free_.release(id);
}

// Leaves room for what the batch's sequences may add. Of equally old snapshots, those late in a
// text save the most work.
void PrefixCache::make_room_for_snapshots() {
  const auto worth = [&](const auto& entry) {
    const Node& node = nodes_[entry.first];
    return std::tuple(entry.second.use_count() > 1, node.batch, node.position, entry.first);
  };
  const int64_t room = kept_.snapshots - (kSnapshotsPerSequence - 1) * batch_sequences_;
  while (snapshots() > std::max<int64_t>(room, 1)) {
    const auto least =
        std::min_element(snapshots_.begin(), snapshots_.end(),
                         [&](const auto& a, const auto& b) { return worth(a) < worth(b); });
    if (least->second.use_count() > 1) return;
    snapshots_.erase(least);
  }
}

}  // namespace muster::engine
