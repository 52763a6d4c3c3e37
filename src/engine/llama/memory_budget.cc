#include "engine/llama/memory_budget.h"

#include <algorithm>
#include <utility>

#include "base/byte_size.h"

namespace muster::engine::llama {
namespace {

// The fewest layers whose experts have `bytes`, or all. They are spread evenly, because llama.cpp
// divides the layers among the cards by their number. Returns the size of their experts.
int64_t choose_experts(const WeightSizes& weights, int64_t bytes, std::vector<int64_t>& chosen) {
  const std::vector<std::pair<int64_t, int64_t>> all(weights.expert_bytes.begin(),
                                                     weights.expert_bytes.end());
  int64_t total = 0;
  for (size_t count = 1; total < bytes && count <= all.size(); ++count) {
    chosen.clear();
    total = 0;
    for (size_t i = 0; i < count; ++i) {
      const auto [layer, size] = all[i * all.size() / count];
      chosen.push_back(layer);
      total += size;
    }
  }
  return total;
}

// `cache` is the size for which the cards keep room.
Result<MemoryBudget> budget_with_cache(const WeightSizes& weights, const MachineMemory& machine,
                                       const CacheBounds& bounds, int64_t card_room,
                                       int64_t cache) {
  MemoryBudget budget;
  const int64_t parts = weights.layers + 1;
  const int64_t rest = weights.bytes - choose_experts(weights, weights.bytes + cache - card_room,
                                                      budget.experts_in_ram);
  const bool has_all = rest + cache <= card_room;
  budget.gpu_layers = has_all ? parts : card_room / ((rest + cache) / parts + 1);
  budget.has_all_layers_on_cards = has_all && !machine.has_integrated_cards;
  if (budget.gpu_layers == 0) budget.experts_in_ram.clear();
  const int64_t on_cards = machine.has_integrated_cards ? 0 : rest / parts * budget.gpu_layers;
  const MemoryPlan ram =
      plan_memory(weights.bytes - on_cards + kScratchBytes, machine.ram_bytes, bounds);
  if (ram.max_cache == 0) {
    return fail(Code::kFailed, "the model needs more than " + format_bytes(ram.fixed) +
                                   " of memory, but this process may use only " +
                                   format_bytes(ram.usable) +
                                   "; use a smaller quantization or a machine with more memory");
  }
  budget.ram_room = ram.usable - ram.fixed;
  const int64_t for_cards = has_all && bounds.limit == 0 ? card_room - rest : cache;
  const int64_t in_ram = std::max(ram.text_cache, std::min(kMinCacheBytes, ram.max_cache));
  budget.cache_bytes = budget.gpu_layers == 0           ? in_ram
                       : budget.has_all_layers_on_cards ? for_cards
                                                        : std::min(for_cards, in_ram);
  budget.max_cache_bytes = std::max(budget.cache_bytes, ram.max_cache);
  return budget;
}

}  // namespace

Result<MemoryBudget> plan_budget(const WeightSizes& weights, const MachineMemory& machine,
                                 const CacheBounds& bounds) {
  constexpr int64_t kCardReserveBytes = 2 * kScratchBytes;  // The driver and the desktop need some.
  int64_t card_room = 0;
  for (const int64_t free : machine.card_free_bytes)
    card_room += std::max<int64_t>(0, free - kCardReserveBytes);
  const int64_t cache = bounds.limit > 0 ? bounds.limit : kMinCacheBytes;
  // Once experts are in RAM, a few more cost less than running few texts at a time.
  if (bounds.limit == 0 && weights.bytes + cache > card_room && card_room / 4 > cache) {
    auto roomy = budget_with_cache(weights, machine, bounds, card_room, card_room / 4);
    if (roomy && roomy->gpu_layers > weights.layers) return roomy;
  }
  return budget_with_cache(weights, machine, bounds, card_room, cache);
}

}  // namespace muster::engine::llama
