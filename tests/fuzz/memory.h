#pragma once

#include <cstddef>
#include <functional>

namespace muster::fuzz {

struct MemoryUse {
  size_t peak_bytes = 0;
  size_t allocations = 0;  // A measure of work that is the same on a busy machine.
};
MemoryUse memory_use(const std::function<void()>& run);

// The most bytes from the heap that `run` had at once, beyond what was there before, by the
// sanitizer's own hooks: so libraries count, too. One thread.
inline size_t peak_bytes(const std::function<void()>& run) { return memory_use(run).peak_bytes; }

}  // namespace muster::fuzz
