#pragma once

#include <string>

#include "base/result.h"

namespace muster::engine {

// Makes the first GPU that NVIDIA's driver shows (CUDA_VISIBLE_DEVICES) usable as at::kCUDA, and
// returns its name. The program links neither the driver nor LibTorch for CUDA, so that it runs
// where they are not; they are loaded here, the second, which takes seconds, only if there is a
// GPU.
//
// kNotFound: this machine has none. kFailed: it has one, or a driver that does not work; the words
// say what to do.
Result<std::string> open_gpu();

}  // namespace muster::engine
