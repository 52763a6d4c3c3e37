#pragma once

#include <cstdint>

namespace muster::sim {

// Runs jobs that generate text on engines with batches of 256, for each of `count` seeds. Prints
// their speed against fixed shards, the delay that a faulty machine causes, and who checked whom.
// Returns 1 if a job does not finish or a figure is outside its bound, and otherwise 0.
int print_batches(uint64_t first_seed, uint64_t count);

}  // namespace muster::sim
