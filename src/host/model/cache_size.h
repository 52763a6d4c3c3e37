#pragma once

#include <cstdint>

#include "base/json.h"

namespace muster::host {

// The numbers that the KV cache stores for each token, from a config.json. Layers with a window or
// a recurrent state do not grow with the text, so they do not count. 0: unknown.
uint64_t cache_values_of(const Json& whole);

}  // namespace muster::host
