#pragma once

#include <chrono>
#include <functional>

#include "apps/daemon/node.h"
#include "apps/daemon/worker_options.h"
#include "cli/cluster/worker_lifetime.h"

namespace muster::apps {

// The default of --idle_exit in a Slurm job and in an actor of Ray.
inline constexpr std::chrono::minutes kClusterIdleExit{5};

// The limits from --idle_exit and --time_limit, or else those of the enclosing Slurm job.
cli::WorkerLifetime::Limits lifetime_limits(const WorkerOptions& options);

// Makes the node leave at these limits. Call it before Node::run().
void watch_lifetime(Node& node, const cli::WorkerLifetime::Limits& limits,
                    std::function<void(cli::WorkerStage)> on_stage);

}  // namespace muster::apps
