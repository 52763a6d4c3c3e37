#pragma once

#include <string_view>

#include "muster/v1/job.pb.h"

// Releases 2 to 9 wrote a marker into ModelPin.native_obstacle, which is no obstacle to any engine.
namespace muster::compat {

inline constexpr char kNotForRelease1[] = "release 1 only";

// A pin of release 2 has only the marker to show that its job may generate text.
inline bool may_generate(const v1::ModelPin& pin) {
  return pin.native_obstacle() == kNotForRelease1;
}

inline std::string_view native_obstacle(const v1::ModelPin& pin) {
  return may_generate(pin) ? std::string_view() : pin.native_obstacle();
}

}  // namespace muster::compat
