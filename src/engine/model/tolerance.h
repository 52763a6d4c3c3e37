#pragma once

#include <span>
#include <string_view>

#include "engine/cores/thread_pool.h"
#include "engine/families/decoder_weights.h"
#include "engine/kernels/kernels.h"
#include "engine/model/prediction.h"

namespace muster::engine {

// As Decoder::tolerance. This engine's own error says little about other machines, so it scores
// `probe` twice, once with the rounding errors of a plain computation in `dtype` added, and scales
// the difference by a safety factor.
double measure_tolerance(const DecoderSpec& spec, const DecoderWeights& weights,
                         const Kernels& kernels, ThreadPool& pool, std::span<const TokenId> probe,
                         std::string_view dtype);

}  // namespace muster::engine
