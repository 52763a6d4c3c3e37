#pragma once

#include <span>

#include "engine/kernels/kernels.h"
#include "engine/model/prediction.h"

namespace muster::engine::llama {

// Fills all of a Prediction but its target. Thread-safe.
Prediction summarize_logits(const Kernels& kernels, std::span<const float> logits);

}  // namespace muster::engine::llama
