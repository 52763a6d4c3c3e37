#include "engine/model/batch.h"

#include <algorithm>

namespace muster::engine {

Batch::Batch(const DecoderSpec& spec, const CacheLayout& layout, PrefixCache& cache)
    : spec_(spec), layout_(layout), cache_(cache) {
  cache_.begin_batch();
}

bool Batch::add(const Sequence& sequence, size_t index) {
  const auto size = static_cast<int64_t>(sequence.tokens.size());
  const bool is_long = uses_long_rope(spec_, sequence);
  const int64_t existing = cache_.add(sequence, is_long, path_);
  if (existing < 0) return false;
  const int64_t snapshots = cache_.snapshots();
  for (int64_t i = first_to_compute(std::min(existing, sequence.first_output)); i < size; ++i) {
    if (row_of(path_[i]) < 0) {
      add_row({.node = path_[i],
               .token = sequence.tokens[i],
               .position = static_cast<int32_t>(i),
               .is_long = is_long,
               .is_new = i >= existing});
    }
    if (i < sequence.first_output) continue;
    Row& row = rows_[row_of(path_[i])];
    wants_.push_back({index, static_cast<size_t>(i - sequence.first_output), row.last_want});
    row.last_want = static_cast<int32_t>(wants_.size() - 1);
  }
  if (layout_.state_size() == 0) return true;
  if (sequence.may_grow || sequence.targets.empty()) open_ends_.push_back(row_of(path_.back()));
  if (sequence.may_restart && sequence.first_output > 0) {
    // The cache has room for one more snapshot per sequence, which a branch may have taken.
    keep_restart(path_[sequence.first_output - 1], cache_.snapshots() == snapshots);
  }
  return true;
}

void Batch::keep_restart(NodeId node, bool may_add) {
  if (may_add) snapshot_after(node);
  restarts_.push_back(node);
}

void Batch::finish() {
  for (const NodeId node : resumed_) {
    const bool restarts = std::find(restarts_.begin(), restarts_.end(), node) != restarts_.end();
    if (!restarts && !cache_.is_branch(node)) cache_.drop_snapshot(node);
  }
  for (const int32_t end : open_ends_) {
    const Row& row = rows_[end];
    const bool ends_chain = &row == &rows_.back() || rows_[end + 1].starts_chain;
    if (ends_chain && !cache_.snapshot(row.node))
      cache_.keep_snapshot(row.node, states_[row.chain]);
  }
}

// Recurrent layers can only continue from a token whose state is known.
int64_t Batch::first_to_compute(int64_t first_unknown) const {
  if (layout_.state_size() == 0) return first_unknown;
  int64_t first = first_unknown;
  while (first > 0 && row_of(path_[first - 1]) < 0 && !cache_.snapshot(path_[first - 1])) --first;
  return first;
}

void Batch::add_row(Row row) {
  const NodeId parent = cache_.parent(row.node);
  row.starts_chain = rows_.empty() || rows_.back().node != parent;
  row.chain = rows_.empty() ? 0 : rows_.back().chain + (row.starts_chain ? 1 : 0);
  if (layout_.state_size() > 0) attach_state(row, parent);
  if (static_cast<size_t>(row.node) >= row_of_.size()) row_of_.resize(row.node + 1, -1);
  row_of_[row.node] = static_cast<int32_t>(rows_.size());
  rows_.push_back(row);
}

void Batch::attach_state(Row& row, NodeId parent) {
  if (row.starts_chain) states_.push_back(new_snapshot());
  row.state = states_.back()->data;
  if (parent < 0) return;
  if (row.starts_chain) {
    row.resume = snapshot_after(parent);
    resumed_.push_back(parent);
  } else if (row.is_new && cache_.is_branch(parent)) {
    snapshot_after(parent);  // A prefix that two sequences share is likely to come again.
  }
}

std::shared_ptr<Snapshot> Batch::new_snapshot() {
  auto snapshot = std::make_shared<Snapshot>();
  snapshot->data = snapshot->buffer.reserve(layout_.state_size() / kLanes);
  return snapshot;
}

// If the cache has none, the node is a row of this batch and fills a new one.
const float* Batch::snapshot_after(NodeId node) {
  auto snapshot = cache_.snapshot(node);
  if (!snapshot) {
    snapshot = new_snapshot();
    rows_[row_of(node)].save = snapshot->data;
    cache_.keep_snapshot(node, snapshot);
  }
  in_use_.push_back(snapshot);
  return snapshot->data;
}

}  // namespace muster::engine
