#pragma once

#include "apps/daemon/worker_options.h"
#include "base/result.h"

namespace muster::apps::doctor {

// Prints this machine's hardware, and for each engine and device that a worker with these options
// would offer, its speed and whether it agrees with the native engine. It uses no network, and
// prints no token or home directory. Fails if an engine fails or disagrees.
Status run_benchmark(const WorkerOptions& options, bool as_json);

}  // namespace muster::apps::doctor
