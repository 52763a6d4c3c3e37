#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace muster::engine {

// The NVIDIA GPUs that this process may use (CUDA_VISIBLE_DEVICES applies).
struct Gpus {
  std::string name;  // Of the first one.
  int count = 0;
  uint64_t memory_bytes = 0;  // Of all of them.
};

// Asks the driver, in a forked child so that a broken driver cannot crash or hang the caller.
// kNotFound: there is no driver or no GPU. kFailed: the driver does not
// work, or is too old for the pinned PyTorch.
Result<Gpus> find_gpus();

}  // namespace muster::engine
