#pragma once

#include "base/result.h"

namespace muster::engine {

// Serves one worker over a socket until that closes (docs/internals/engine-protocol.md).
Status serve(int fd);

}  // namespace muster::engine
