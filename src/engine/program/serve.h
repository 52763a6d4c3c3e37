#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"
#include "engine/program/engine_model.h"
#include "engine/program/memory_plan.h"

namespace muster::engine {

// Loads the model of a `load` message.
using ModelLoader = Result<std::unique_ptr<EngineModel>> (*)(const Json& message,
                                                             const CacheBounds& bounds);

// Serves one worker over a socket until that closes (docs/internals/engine-protocol.md).
Status serve(int fd, ModelLoader loader);

}  // namespace muster::engine
