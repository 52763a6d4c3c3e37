#pragma once

#include <CLI/CLI.hpp>

#include "apps/daemon/worker_options.h"
#include "base/result.h"
#include "cli/local/cluster_flags.h"

namespace muster::apps {

struct LendFlags : cli::ClusterFlags {
  bool is_temporary_pool = false;  // `muster run` sets it for its child, through a hidden flag.
};

// `muster worker` with --slurm, --ssh or --ray: starts workers with the flags of the parsed
// `command` while the pool wants them, until a signal arrives. This process computes and stores
// nothing.
//
// It gets all certificates at the start. The token therefore never reaches the cluster or a file,
// and may expire while the cluster is lent.
Status lend_cluster(const CLI::App& command, const WorkerOptions& options, const LendFlags& flags);

}  // namespace muster::apps
