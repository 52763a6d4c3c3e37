#pragma once

#include <atomic>
#include <memory>
#include <optional>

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
  [[nodiscard]] int64_t cached_tokens(const Sequence& sequence) const override;
  void clear_cache() override;
  [[nodiscard]] bool cache_holds(int64_t sequences, int64_t tokens) const override;
  void expect_texts(int64_t sequences, int64_t tokens) override { texts_ = {tokens, sequences}; }
  [[nodiscard]] int64_t cache_tokens() const override { return plan_->max_tokens(); }
  // Scoring allocates only what it needs.
  void limit_cache(int64_t) override {}
  [[nodiscard]] int64_t efficient_texts() const override;
  [[nodiscard]] int64_t efficient_batch_tokens() const override {
    return 2 * settings_.batch_tokens;
  }
  [[nodiscard]] int64_t computed_tokens() const override { return computed_tokens_; }
  [[nodiscard]] Result<double> tolerance(std::span<const TokenId> probe, std::string_view dtype,
                                         const Observer& observer) override;

  // What the KV cache may grow to for a batch of texts.
  [[nodiscard]] int64_t cache_bytes() const { return budget_.cache_bytes; }
  [[nodiscard]] int64_t room_tokens() const { return plan_->room_tokens(); }
  [[nodiscard]] bool has_moved_cache_to_ram() const { return has_moved_to_ram_; }

 private:
  struct Call {
    std::span<const Sequence> sequences;
    const Observer& observer;
    std::vector<std::vector<Prediction>> predictions;
  };
  Result<CacheCosts> measure_cache();
  Status reserve(CacheShape need, bool are_texts, const Observer& observer);
  [[nodiscard]] Context::Settings settings_for(const CacheShape& shape) const;
  Status replace_context(const CacheShape& shape, const CacheShape& need);
  Status run(Context& context, std::span<const Sequence* const> group, Call& call);

  llama_model* model_ = nullptr;
  ModelLimits limits_;
  MemoryBudget budget_;
  Context::Settings settings_;  // Of all contexts, apart from their shapes.
  std::optional<CachePlan> plan_;
  bool masks_whole_cache_ = false;  // Attention reads the cells of all texts.
  CacheShape texts_;                // What the latest batch of texts needs.
  int64_t crowded_tokens_ =
      0;  // The size of the latest context that copies of a prefix have filled.
  int64_t computed_tokens_ = 0;
  std::atomic<bool> has_moved_to_ram_ = false;
  std::unique_ptr<Context> context_;  // Null until it is needed.
  const Kernels* kernels_ = nullptr;
  ThreadPool pool_;
};

}  // namespace muster::engine::llama
