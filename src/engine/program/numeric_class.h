#pragma once

#include <string>

namespace muster::engine {

// The native engine's numeric class on this machine: its instruction set and the versions of muster
// and LibTorch. It starts with "approximate", so answers are compared within a tolerance.
std::string numeric_class();

}  // namespace muster::engine
