#include "engine/model/free_nodes.h"

#include <bit>

#include "engine/model/cache_layout.h"

namespace muster::engine {
namespace {

constexpr int64_t kMaskBits = 32;
static_assert(kMaskBits == CacheLayout::kChunkTokens);

}  // namespace

bool FreeNodes::is_free_after(NodeId node) const {
  return node >= 0 && (masks_[node / kMaskBits] >> node % kMaskBits & 2U) != 0;
}

NodeId FreeNodes::first(bool prefers_empty_chunk) const {
  const bool takes_empty = partly_used_.empty() || (prefers_empty_chunk && has_empty_chunk());
  const int64_t chunk = *(takes_empty ? empty_ : partly_used_).begin();
  return static_cast<NodeId>(chunk * kMaskBits + std::countr_zero(masks_[chunk]));
}

void FreeNodes::add_chunk() {
  empty_.insert(std::ssize(masks_));
  masks_.push_back(UINT32_MAX);
  count_ += kMaskBits;
}

void FreeNodes::flip(NodeId node, int64_t change) {
  const int64_t chunk = node / kMaskBits;
  uint32_t& mask = masks_[chunk];
  const auto list = [&] {
    return mask == 0 ? nullptr : mask == UINT32_MAX ? &empty_ : &partly_used_;
  };
  std::set<int64_t>* const before = list();
  mask ^= 1U << node % kMaskBits;
  count_ += change;
  std::set<int64_t>* const after = list();
  if (before == after) return;
  if (before != nullptr) before->erase(chunk);
  if (after != nullptr) after->insert(chunk);
}

}  // namespace muster::engine
