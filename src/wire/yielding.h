#pragma once

#include <string>
#include <string_view>

#include "base/cause.h"

namespace muster::wire {

// The text that goes with Cause::kYielding.
inline std::string yielding(std::string_view why) {
  return std::string("yielding to its owner: ").append(why);
}

}  // namespace muster::wire
