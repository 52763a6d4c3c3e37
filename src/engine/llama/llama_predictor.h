#pragma once

#include <algorithm>
#include <memory>

#include "engine/cores/thread_pool.h"
#include "engine/kernels/kernels.h"
#include "engine/llama/context.h"
#include "engine/llama/memory_budget.h"
#include "engine/model/predictor.h"

namespace muster::engine::llama {

// A model in libllama. Unlike the native engine's, its rounding depends on the rest of the batch.
class LlamaPredictor final : public Predictor {
 public:
  // The model must outlive the predictor. Computes a few tokens to learn the size of the KV cache.
  static Result<std::unique_ptr<LlamaPredictor>> create(llama_model* model,
                                                        const ModelLimits& limits,
                                                        const MemoryBudget& budget);

  [[nodiscard]] ModelLimits limits() const override { return limits_; }
  void set_threads(int threads) override { pool_.resize(threads); }
  Result<std::vector<std::vector<Prediction>>> predict(std::span<const Sequence> sequences,
                                                       const Observer& observer) override;
  void clear_cache() override;
  [[nodiscard]] bool cache_holds(int64_t sequences, int64_t tokens) const override;
  [[nodiscard]] int64_t cache_tokens() const override { return settings_.tokens; }
  // Scoring allocates only what it needs.
  void limit_cache(int64_t) override {}
  [[nodiscard]] int64_t efficient_texts() const override;
  [[nodiscard]] int64_t efficient_batch_tokens() const override {
    return 2 * settings_.batch_tokens;
  }
  [[nodiscard]] int64_t computed_tokens() const override { return computed_tokens_; }
  [[nodiscard]] Result<double> tolerance(std::span<const TokenId> probe, std::string_view dtype,
                                         const Observer& observer) override;

  // The size of a KV cache of so many tokens.
  [[nodiscard]] int64_t cache_bytes(int64_t tokens) const {
    return tokens * token_bytes_ + settings_.slots * slot_bytes_;
  }

 private:
  struct Call {
    std::span<const Sequence> sequences;
    const Observer& observer;
    std::vector<std::vector<Prediction>> predictions;
  };
  Status measure_cache();
  Status reserve(int64_t tokens, bool may_grow);
  Status run(Context& context, std::span<const Sequence* const> group, Call& call);

  llama_model* model_ = nullptr;
  ModelLimits limits_;
  MemoryBudget budget_;
  Context::Settings settings_;  // Of a context that uses the whole budget.
  int64_t token_bytes_ = 0, slot_bytes_ = 0, computed_tokens_ = 0;
  std::unique_ptr<Context> context_;  // Null until it is needed.
  const Kernels* kernels_ = nullptr;
  ThreadPool pool_;
};

}  // namespace muster::engine::llama
