#include "engine/model/network.h"

#include <algorithm>
#include <mutex>
#include <numeric>

#include "base/check.h"

namespace muster::engine {
namespace {

// Each block widens all weights once, which costs about as much as computing a few rows. The number
// is a multiple of every instruction set's tile.
constexpr int64_t kBlockRows = 384;
constexpr int64_t kRunnerBytes = int64_t{160} << 20;  // For all runners.

// Each expert gets only a part of a block's rows.
int64_t efficient_block_rows(const DecoderSpec& spec) {
  const ExpertsSpec& experts = spec.experts;
  const int64_t factor = experts.count == 0 ? 1 : divide_up(experts.count, 4 * experts.active);
  const int64_t affordable = kRunnerBytes / BlockRunner::bytes_for(spec, kLanes) * kLanes;
  return std::max(kLanes, std::min(kBlockRows * factor, affordable));
}

void check_sequence(const DecoderSpec& spec, const Sequence& sequence) {
  const auto is_known = [&](TokenId id) { return id >= 0 && id < spec.vocabulary; };
  const int64_t outputs = std::ssize(sequence.tokens) - sequence.first_output;
  MUSTER_CHECK(sequence.first_output >= 0 && outputs > 0);
  MUSTER_CHECK(std::ssize(sequence.tokens) <= spec.max_positions);
  MUSTER_CHECK(sequence.targets.empty() || std::ssize(sequence.targets) == outputs);
  MUSTER_CHECK(std::all_of(sequence.tokens.begin(), sequence.tokens.end(), is_known));
  MUSTER_CHECK(std::all_of(sequence.targets.begin(), sequence.targets.end(), is_known));
}

std::vector<size_t> lexicographic_order(std::span<const Sequence> sequences) {
  std::vector<size_t> order(sequences.size());
  std::iota(order.begin(), order.end(), 0);
  std::sort(order.begin(), order.end(), [&](size_t a, size_t b) {
    const std::span<const TokenId> x = sequences[a].tokens, y = sequences[b].tokens;
    return std::lexicographical_compare(x.begin(), x.end(), y.begin(), y.end());
  });
  return order;
}

}  // namespace

Network::Network(const DecoderSpec& spec, const DecoderWeights& weights, const Kernels& kernels,
                 ThreadPool& pool, const Options& options)
    : weights_(weights),
      compute_{spec, kernels, pool, options.noise, [this] { report_progress(); }},
      layout_(spec),
      head_center_(head_center(spec, weights.head)),
      max_block_rows_(options.block_rows > 0 ? options.block_rows : efficient_block_rows(spec)),
      cache_(layout_, options.cache_bytes, options.text_cache_bytes),
      rotations_(spec) {}

std::vector<std::vector<Prediction>> Network::predict(std::span<const Sequence> sequences,
                                                      const Observer& observer) {
  std::vector<std::vector<Prediction>> predictions;
  for (const Sequence& sequence : sequences) {
    check_sequence(compute_.spec, sequence);
    predictions.emplace_back(sequence.tokens.size() - sequence.first_output);
  }
  const std::vector<size_t> order = lexicographic_order(sequences);
  observer_ = &observer;
  // Otherwise an early sequence could evict the cached tokens of a later one.
  for (const Sequence& sequence : sequences) {
    cache_.refresh(sequence.tokens, uses_long_rope(compute_.spec, sequence));
  }
  try {
    for (auto next = order.begin(); next != order.end();) {
      Batch batch(compute_.spec, layout_, cache_);
      while (next != order.end() && batch.add(sequences[*next], *next)) ++next;
      run(batch, {sequences, observer, predictions});
    }
  } catch (...) {  // Out of memory. The cache has nodes that were not computed.
    cache_.clear();
    runners_.clear();
    throw;
  }
  return predictions;
}

int64_t Network::efficient_batch_tokens() const {
  // A small model gets more blocks, since a call's last block keeps only one thread fully busy.
  const int64_t parameters = compute_.spec.parameters();
  const int64_t blocks = parameters < 100'000'000 ? 8 : parameters < 1'000'000'000 ? 2 : 1;
  // Callers exceed the number a little, which should not add blocks.
  return divide_up(blocks * usable_runners(0) * max_block_rows_ * 3, 4);
}

int64_t Network::efficient_texts() const {
  // What a slow core computes in half a second: 2 GHz with two FMA units of eight lanes.
  constexpr int64_t kStepMultiplyAdds = 16'000'000'000;
  // With so many, reading the weights and waiting for other threads are a small part of a step.
  constexpr int64_t kTextsPerThread = 3 * kLanes;
  constexpr int64_t kMaxTexts = 1024, kShortTextTokens = 128;
  const int64_t in_time = kStepMultiplyAdds * compute_.pool.threads() / compute_.spec.parameters();
  // Up to kFewRows texts take about as long as reading the weights for one.
  int64_t texts = std::clamp(in_time / kLanes * kLanes, kFewRows,
                             std::min(kMaxTexts, kTextsPerThread * compute_.pool.threads()));
  while (texts > 1 && !cache_.can_hold(texts, texts * kShortTextTokens)) --texts;
  return texts;
}

void Network::report_progress() {
  if (!observer_->progress) return;
  const std::unique_lock lock(reporting_, std::try_to_lock);
  if (lock) observer_->progress();
}

// Threads without a runner help with the products of the others.
int64_t Network::usable_runners(int64_t path_bytes) const {
  const int64_t bytes = BlockRunner::bytes_for(compute_.spec, max_block_rows_) + path_bytes;
  return std::clamp<int64_t>(kRunnerBytes / bytes, 1, compute_.pool.threads());
}

void Network::run(Batch& batch, const OutputHead::Call& call) {
  int64_t longest = 0;
  for (const Row& row : batch.rows()) {
    rotations_.extend(row.position + 1, row.is_long);
    longest = std::max<int64_t>(longest, row.position + 1);
  }
  const int64_t chains = std::min<int64_t>(batch.rows().back().chain + 1, max_block_rows_);
  const int64_t rows = std::ssize(batch.rows());
  // With fewer rows per thread, the threads share a block's products instead.
  const int64_t min_rows = std::min(compute_.kernels.min_block_rows, max_block_rows_);
  const int64_t runners =
      std::clamp<int64_t>(rows / min_rows, 1, usable_runners(chains * longest * 8));
  while (std::ssize(runners_) < runners) {
    runners_.push_back(
        std::make_unique<BlockRunner>(compute_, weights_, layout_, rotations_, head_center_));
  }
  // Blocks of equal size, and equally many for each runner.
  const int64_t blocks = divide_up(rows, runners * max_block_rows_) * runners;
  const int64_t block_rows = std::min(max_block_rows_, divide_up(rows, blocks * kLanes) * kLanes);
  Pipeline pipeline{batch, block_rows, call,
                    std::vector<std::atomic<int64_t>>(divide_up(rows, block_rows))};
  pipeline.call.logit_bytes /= runners;
  compute_.pool.for_each(runners, [&](int64_t index) { runners_[index]->run(pipeline); });
  batch.finish();
  computed_tokens_ += rows;
}

}  // namespace muster::engine
