#pragma once

#include "base/result.h"
#include "engine/llama/library.h"

namespace muster::engine::llama {

// Copies a tensor to the device and back. Drivers open their devices and compile their first
// kernels then, so this precedes the confinement.
Status start_device(ggml_backend_dev_t device);

// Computes a small layer with quantized weights on the device and on the CPU. kFailed if the device
// cannot, or if the results differ by more than rounding explains.
Status compare_with_cpu(ggml_backend_dev_t device);

// What the command `check-card` does: both of these for each usable card, under the confinement of
// a job. Without a card, the CPU stands in for one.
Status check_cards();

}  // namespace muster::engine::llama
