#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"
#include "engine/program/engine_model.h"

namespace muster::engine {

// Loads the model of a `load` message. `kv_cache` bounds the KV cache in bytes; 0 is the default.
using ModelLoader = Result<std::unique_ptr<EngineModel>> (*)(const Json& message, int64_t kv_cache);

// Serves one worker over a socket until that closes (docs/internals/engine-protocol.md).
Status serve(int fd, ModelLoader loader);

}  // namespace muster::engine
