#pragma once

#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "engine/model/block_runner.h"
#include "engine/model/cache_layout.h"
#include "engine/model/prefix_cache.h"
#include "engine/model/rotations.h"

namespace muster::engine {

// The computation behind Decoder, for weights from any source. The arguments must outlive it.
class Network {
 public:
  struct Options {
    int64_t cache_bytes = 0, text_cache_bytes = 0;  // As in DecoderOptions.
    RoundingNoise noise;
    int64_t block_rows = 0;  // 0: as many as are efficient.
  };

  Network(const DecoderSpec& spec, const DecoderWeights& weights, const Kernels& kernels,
          ThreadPool& pool, const Options& options);

  // As Decoder::predict. A sequence that alone exceeds the cache is computed all the same.
  std::vector<std::vector<Prediction>> predict(std::span<const Sequence> sequences,
                                               const Observer& observer = {});

  [[nodiscard]] PrefixCache& cache() { return cache_; }
  [[nodiscard]] int64_t efficient_batch_tokens() const;
  [[nodiscard]] int64_t efficient_texts() const;
  [[nodiscard]] int64_t computed_tokens() const { return computed_tokens_; }

 private:
  [[nodiscard]] int64_t usable_runners(int64_t path_bytes) const;
  void report_progress();
  void run(Batch& batch, const OutputHead::Call& call);

  const DecoderWeights& weights_;
  const Compute compute_;
  const CacheLayout layout_;
  const std::vector<float> head_center_;
  const int64_t max_block_rows_;
  PrefixCache cache_;
  Rotations rotations_;
  std::vector<std::unique_ptr<BlockRunner>> runners_;
  int64_t computed_tokens_ = 0;
  const Observer* observer_ = nullptr;  // Of the current call.
  std::mutex reporting_;
};

}  // namespace muster::engine
