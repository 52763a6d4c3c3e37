#pragma once

#include <cstdint>

namespace muster::sim {

// Runs a job with two votes on machines of mixed speed, once undisturbed and once while a tenth of
// them die. Prints the efficiency of each run: the shortest possible time on all machines, divided
// by the job's virtual time. Returns 1 if a job is unfinished or inefficient, and 0 otherwise.
int print_scaling(int machines, uint64_t seed);

}  // namespace muster::sim
