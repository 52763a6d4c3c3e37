#pragma once

#include <cstdint>
#include <span>

#include "base/result.h"

namespace muster::engine::llama {

// Together they are the engine's working_bytes in base/engines.h.
inline constexpr int64_t kDefaultCacheBytes = 1'000'000'000, kScratchBytes = 500'000'000;

// How a model is divided between the GPUs and RAM. Each layer's KV cache lies with its weights.
struct MemoryBudget {
  int64_t gpu_layers = 0;       // The output head counts as one.
  int64_t cache_bytes = 0;      // What the KV cache keeps.
  int64_t max_cache_bytes = 0;  // What a single sequence may use.
};

// `ram_bytes` is 0 if it is unknown, and `kv_cache` is the user's bound or 0. kFailed, with both
// sizes, if the model does not fit.
Result<MemoryBudget> plan_budget(int64_t file_bytes, int64_t layers, uint64_t ram_bytes,
                                 std::span<const int64_t> card_free_bytes, int64_t kv_cache);

}  // namespace muster::engine::llama
