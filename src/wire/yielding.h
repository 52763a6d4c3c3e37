#pragma once

#include <string>
#include <string_view>

// A machine that yields to its owner is slow or unavailable through no fault of its own or of the
// job. It reports that in Preparing or Unable, with a message that begins with kYielding.
namespace muster::wire {

inline constexpr std::string_view kYielding = "yielding to its owner: ";

inline std::string yielding(std::string_view cause) { return std::string(kYielding).append(cause); }
inline bool is_yielding(std::string_view message) { return message.starts_with(kYielding); }

// The message of the ModelLoaded event with which an engine reports that it has freed an idle
// model. It never leaves the machine.
inline constexpr std::string_view kUnloadedWhenIdle = "the idle model was unloaded";

}  // namespace muster::wire
