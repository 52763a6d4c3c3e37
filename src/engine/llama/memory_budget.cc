#include "engine/llama/memory_budget.h"

#include <algorithm>

#include "base/byte_size.h"
#include "engine/program/memory_plan.h"

namespace muster::engine::llama {

Result<MemoryBudget> plan_budget(int64_t file_bytes, int64_t layers, uint64_t ram_bytes,
                                 std::span<const int64_t> card_free_bytes, int64_t kv_cache) {
  constexpr int64_t kCardReserveBytes =
      2 * kScratchBytes;  // The driver and the desktop need some too.
  int64_t card_room = 0;
  for (const int64_t free : card_free_bytes)
    card_room += std::max<int64_t>(0, free - kCardReserveBytes);
  const int64_t cache = kv_cache > 0 ? kv_cache : kDefaultCacheBytes, parts = layers + 1;
  const int64_t gpu_layers = std::min(parts, card_room / ((file_bytes + cache) / parts + 1));
  const int64_t in_ram = file_bytes - file_bytes / parts * gpu_layers + kScratchBytes;
  const MemoryPlan ram = plan_memory(in_ram, ram_bytes, kv_cache);
  if (ram.max_cache == 0) {
    return fail(Code::kFailed, "the model needs more than " + format_bytes(in_ram) +
                                   " of memory, but this process may use only " +
                                   format_bytes(ram.usable) +
                                   "; use a smaller quantization or a machine with more memory");
  }
  if (gpu_layers < parts)
    return MemoryBudget{gpu_layers, std::min(cache, ram.max_cache), ram.max_cache};
  const int64_t on_cards = kv_cache > 0 ? kv_cache : card_room - file_bytes;
  return MemoryBudget{gpu_layers, on_cards, std::max(on_cards, ram.max_cache)};
}

}  // namespace muster::engine::llama
