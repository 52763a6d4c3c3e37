#include "engine/model/block_runner.h"

#include <algorithm>
#include <set>
#include <utility>

namespace muster::engine {

BlockRunner::BlockRunner(const Compute& compute, const DecoderWeights& weights,
                         const CacheLayout& layout, const Rotations& rotations,
                         std::span<const float> head_center)
    : compute_(compute),
      weights_(weights),
      attention_(compute, layout, rotations),
      delta_net_(compute, layout),
      feed_forward_(compute),
      head_(compute, weights.head, head_center) {}

int64_t BlockRunner::bytes_for(const DecoderSpec& spec, int64_t rows) {
  const DeltaNetSpec& delta = spec.delta_net;
  const int64_t columns = 7 * spec.hidden + (2 * spec.heads + spec.kv_heads) * spec.head_dim +
                          2 * std::max(spec.inner, spec.experts.inner) +
                          2 * delta.key_heads * delta.key_dim +
                          3 * delta.value_heads * delta.value_dim;
  return 4 * rows * columns;
}

void BlockRunner::run(Pipeline& pipeline) {
  const auto blocks = static_cast<int64_t>(pipeline.layers_stored.size());
  try {
    while (!pipeline.has_failed && (block_ = pipeline.next_block++) < blocks) run_block(pipeline);
    head_.finish(pipeline.call);
  } catch (...) {
    pipeline.has_failed = true;  // Other blocks must not wait for this one.
    compute_.pool.notify();
    throw;
  }
}

void BlockRunner::run_block(Pipeline& pipeline) {
  const auto rest =
      pipeline.batch.rows().subspan(static_cast<size_t>(block_ * pipeline.block_rows));
  rows_.assign(rest.begin(), rest.begin() + std::min(std::ssize(rest), pipeline.block_rows));
  trace_paths(pipeline);
  embed();
  for (int64_t layer = 0; layer < std::ssize(weights_.layers); ++layer) {
    run_mixer(pipeline, layer);
    if (rows_.empty() || pipeline.has_failed) return;
    run_feed_forward(weights_.layers[layer]);
  }
  compute_.normalize(weights_.final_norm, residual_, residual_);
  head_.add(pipeline.call, pipeline.batch, rows_, residual_);
}

void BlockRunner::trace_paths(const Pipeline& pipeline) {
  const PrefixCache& cache = pipeline.batch.cache();
  std::set<int64_t> blocks;
  paths_.first_chain = rows_.front().chain;
  paths_.chains.clear();
  for (size_t r = 0; r < rows_.size(); ++r) {
    if (r + 1 < rows_.size() && rows_[r + 1].chain == rows_[r].chain) continue;
    std::vector<char*>& path = paths_.chains.emplace_back(rows_[r].position + 1);
    NodeId node = rows_[r].node;
    for (auto address = path.rbegin(); address != path.rend(); ++address) {
      *address = cache.address(node);
      const int64_t row = pipeline.batch.row_of(node);
      if (row >= 0 && row < block_ * pipeline.block_rows) blocks.insert(row / pipeline.block_rows);
      node = cache.parent(node);
    }
  }
  ancestor_blocks_.assign(blocks.begin(), blocks.end());
}

void BlockRunner::embed() {
  const DecoderSpec& spec = compute_.spec;
  residual_.resize(std::ssize(rows_), spec.hidden);
  std::fill_n(residual_.panel(residual_.panels() - 1), residual_.stride(), 0.0F);
  std::vector<float> token(static_cast<size_t>(spec.hidden)), position(token.size());
  const auto read = [&](const Matrix& table, int64_t index, std::vector<float>& out) {
    compute_.kernels.widen(table.address(index, 0), table.dtype, spec.hidden, out.data());
  };
  for (int64_t r = 0; r < residual_.rows(); ++r) {
    read(weights_.embedding, rows_[r].token, token);
    if (!weights_.positions.empty()) read(weights_.positions, rows_[r].position, position);
    float* to = residual_.row(r);
    for (int64_t c = 0; c < spec.hidden; ++c) {
      to[c * residual_.step()] = token[c] * spec.embedding_scale + position[c];
    }
  }
}

// Leaves its result in mixed_. In the last layer, rows without an output stop as soon as they have
// stored what their descendants need.
void BlockRunner::run_mixer(Pipeline& pipeline, int64_t layer) {
  const LayerWeights& weights = weights_.layers[layer];
  const bool is_last = layer + 1 == std::ssize(weights_.layers);
  compute_.normalize(weights.mixer_norm, residual_, normalized_);
  if (compute_.spec.layers[layer].mixer == Mixer::kAttention) {
    attention_.store({layer, weights.attention, paths_, rows_, normalized_});
    announce(pipeline, layer + 1);
    if (is_last) keep_wanted_rows(normalized_);
    if (rows_.empty()) return;
    wait_for_ancestors(pipeline, layer);
    attention_.attend({layer, weights.attention, paths_, rows_, normalized_}, mixed_);
  } else {
    delta_net_.project(weights.delta_net, normalized_);
    wait_for_ancestors(pipeline, layer);
    delta_net_.advance(layer, weights.delta_net, rows_);
    announce(pipeline, layer + 1);
    delta_net_.finish(weights.delta_net, mixed_);
    if (is_last) keep_wanted_rows(mixed_);
  }
  compute_.normalize(weights.mixer_out_norm, mixed_, mixed_);
}

void BlockRunner::run_feed_forward(const LayerWeights& weights) {
  const bool is_parallel = compute_.spec.parallel_residual;
  if (!is_parallel) compute_.add(mixed_, residual_);
  compute_.normalize(weights.mlp_norm, residual_, normalized_);
  feed_forward_.run(weights, normalized_, fed_);
  compute_.normalize(weights.mlp_out_norm, fed_, fed_);
  if (is_parallel) compute_.add(mixed_, residual_);
  compute_.add(fed_, residual_);
}

// Removes the rows without an output from rows_, residual_ and `other`.
void BlockRunner::keep_wanted_rows(Panels& other) {
  std::vector<int64_t> wanted;
  for (int64_t r = 0; r < std::ssize(rows_); ++r) {
    if (rows_[r].last_want >= 0) wanted.push_back(r);
  }
  if (wanted.size() == rows_.size()) return;
  std::erase_if(rows_, [](const Row& row) { return row.last_want < 0; });
  for (Panels* panels : {&residual_, &other}) {
    gather_rows(*panels, wanted, fed_);
    std::swap(*panels, fed_);
  }
}

void BlockRunner::wait_for_ancestors(const Pipeline& pipeline, int64_t layer) const {
  for (const int64_t block : ancestor_blocks_) {
    compute_.pool.wait_until(
        [&] { return pipeline.layers_stored[block] > layer || pipeline.has_failed; });
  }
}

void BlockRunner::announce(Pipeline& pipeline, int64_t layers_stored) const {
  pipeline.layers_stored[block_] = layers_stored;
  if (pipeline.layers_stored.size() > 1) compute_.pool.notify();
}

}  // namespace muster::engine
