#pragma once

#include <cstdint>

namespace muster::wire {

// Counts the versions of muster that were released (CMakeLists.txt has its name): each is one more
// than the last. A server admits machines of every earlier release and of the next one, so a field
// of a message never changes its meaning.
inline constexpr uint32_t kRelease = 9;

}  // namespace muster::wire
