#pragma once

#include "base/result.h"
#include "engine/model/forward.h"

namespace muster::engine {

// Whether `tried` scores a small tree of tokens as `known` does, both with one model: no further
// from it, token by token, than a pool lets two machines be (docs/internals/protocol.md). So a GPU that is
// broken, or rounds to fewer bits, is not outvoted only after it has answered, or believed where it
// is alone. kFailed says how far it is. Costs 32 rows of each; throws what they do.
Status try_against(const Forward& known, const Forward& tried);

}  // namespace muster::engine
