#pragma once

#include <cstdint>

namespace muster::eval {

// What the engine takes for a model, at the least: its weights as float32, however its files have
// them. Bytes.
constexpr uint64_t memory_for(uint64_t parameters) { return parameters * sizeof(float); }

}  // namespace muster::eval
