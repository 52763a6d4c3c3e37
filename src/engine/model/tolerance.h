#pragma once

#include <span>
#include <string_view>

#include "engine/model/decoder.h"

namespace muster::engine {

// Estimates how far two honest machines differ on this model when they compute in `dtype`
// ("float32", "float16" or "bfloat16"), in nats per (1 + tokens). The result is at least 1e-4.
//
// The native engine is more precise than a plain computation in any of these types, so its own
// error says little about other machines. It therefore scores `probe` twice, once with the rounding
// errors of a plain computation added, and scales the difference by a safety factor.
//
//   probe  at least two tokens of ordinary text, all within the vocabulary
//   cost   two forward passes over the probe
double measure_tolerance(const Decoder& decoder, std::span<const TokenId> probe,
                         std::string_view dtype);

}  // namespace muster::engine
