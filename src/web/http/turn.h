#pragma once

#include <atomic>
#include <memory>

namespace muster::web {

// Sets the flag until the last copy of the result is destroyed. Null if it is already set.
inline std::shared_ptr<void> take_turn(const std::shared_ptr<std::atomic_flag>& taken) {
  if (taken->test_and_set()) return nullptr;
  return {taken.get(), [taken](void*) { taken->clear(); }};
}

}  // namespace muster::web
