#pragma once

#include <cstdint>

namespace muster::sim {

// Runs conversations in an open job on eight engines, for each of `count` seeds. Prints their speed
// against a closed job with the same texts, and how many turns found their parent's cache. Returns
// 1 if a job does not finish or a figure is too low, and otherwise 0.
int print_conversations(uint64_t first_seed, uint64_t count);

}  // namespace muster::sim
