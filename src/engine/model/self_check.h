#pragma once

#include <string>

#include "base/result.h"

namespace muster::engine {

struct SelfCheck {
  std::string instruction_set;  // "avx512", "avx2", "neon", "sse4" or "scalar".
  // "exact-float32-N" if the check gave the expected bits, where N counts changes of the engine's
  // arithmetic. Otherwise, as on a CPU without FMA, it starts with "approximate".
  std::string numeric_class;
};

// Runs small built-in models that use every kernel, in a few milliseconds. `instruction_set` is as
// in DecoderOptions; kInvalidArgument if this CPU lacks it.
Result<SelfCheck> run_self_check(const std::string& instruction_set = "");

}  // namespace muster::engine
