#pragma once

#include <string>

#include "base/result.h"

namespace muster::engine {

// The NVIDIA GPUs that this process may use (CUDA_VISIBLE_DEVICES applies).
struct Gpus {
  std::string name;          // Of the first one.
  std::string cuda_version;  // The newest that the driver supports.
};

// Asks the driver, in a forked child so that a broken driver cannot crash or hang the caller.
// kNotFound: there is no driver or no GPU. kFailed: the driver does not
// work. Each engine decides whether it accepts the driver and the cards.
Result<Gpus> find_gpus();

// Whether a PyTorch for ROCm may find a GPU.
bool has_amd_driver();

}  // namespace muster::engine
