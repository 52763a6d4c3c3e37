#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/result.h"
#include "engine/program/memory_plan.h"

namespace muster::engine::llama {

// Together they are the engine's working_bytes in base/engines.h.
inline constexpr int64_t kMinCacheBytes = 1'000'000'000, kScratchBytes = 500'000'000;

struct WeightSizes {
  int64_t bytes = 0, layers = 0;
  std::map<int64_t, int64_t> expert_bytes{};  // By layer. They are part of `bytes`.
};

struct MachineMemory {
  uint64_t ram_bytes = 0;  // 0: unknown.
  std::vector<int64_t> card_free_bytes{};
  bool has_integrated_cards = false;  // Their memory is part of `ram_bytes`.
};

// How a model is divided between the GPUs and RAM. Each layer's KV cache lies with its attention.
struct MemoryBudget {
  int64_t gpu_layers = 0;                 // The output head counts as one.
  std::vector<int64_t> experts_in_ram{};  // The layers whose experts stay off the cards.
  bool has_all_layers_on_cards = false;   // The KV cache then needs no RAM.
  int64_t cache_bytes = 0;                // What a batch of texts may use.
  int64_t max_cache_bytes = 0;            // What a single sequence may use.
  int64_t ram_room = 0;                   // What the weights and the scratch memory leave.
  // plan_budget() leaves this to its caller.
  bool may_get_more_cards = false;  // A sequence that outgrows the cards fails with kCacheTooSmall.
};

// What exceeds the cards stays in RAM: first experts, of which a token reads only a few, and then
// whole layers. kFailed, with both sizes, if the model does not fit.
Result<MemoryBudget> plan_budget(const WeightSizes& weights, const MachineMemory& machine,
                                 const CacheBounds& bounds);

}  // namespace muster::engine::llama
