#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/json.h"
#include "web/live/pool_now.h"
#include "wire/visibility.h"

namespace muster::web {

// The pool at its last look.
Json pool_json(const PoolNow& now, const wire::JobViewer& viewer);
// A character a machine, in the order of their numbers.
Json pool_map_json(const PoolNow& now, const std::string& event);
Json pool_event(const PoolNow& now, const wire::JobViewer& viewer);
// The pool's server is not heard: since when, in Unix time, and why.
Json silence_event(int64_t since_ms, const std::string& why);

// "computing".
std::string_view to_word(MachineState state);
// Without what only its owner and operators see.
Json machine_json(const PoolNow& now, const MachineNow& machine, const wire::JobViewer& viewer);
Json machine_event(const PoolNow& now, const MachineNow& machine, const wire::JobViewer& viewer);

}  // namespace muster::web
