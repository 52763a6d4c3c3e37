#pragma once

#include <iterator>

#include "base/rng.h"

namespace muster::fuzz {

// Any element of an array or a vector that is not empty.
template <typename Some>
const auto& one_of(const Some& some, Rng& rng) {
  return some[rng.below(std::size(some))];
}

}  // namespace muster::fuzz
