#pragma once

#include <cstdint>
#include <vector>

#include "roles/coordinator/state/item.h"

namespace muster::roles::coordinator {

// Puts items whose contexts begin alike next to each other, because an engine computes a shared
// prefix once while it stays in its cache. Sets each item's `prefix`, `position`, `block` and
// `has_next_sample`, and returns the indices by position.
[[nodiscard]] std::vector<uint32_t> assign_lease_order(std::vector<Item>& items);

}  // namespace muster::roles::coordinator
