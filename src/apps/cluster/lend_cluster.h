#pragma once

#include <CLI/CLI.hpp>

#include "apps/daemon/worker_options.h"
#include "base/result.h"
#include "cli/slurm/slurm_flags.h"

namespace muster::apps {

// `muster worker --slurm N`: submits workers with the flags of the parsed `command` while the pool
// wants them, until a signal arrives. This process computes and stores nothing.
//
// It gets all N certificates at the start. The token therefore never reaches Slurm or a file, and
// may expire while the cluster is lent.
Status lend_cluster(const CLI::App& command, const WorkerOptions& options,
                    const cli::SlurmFlags& slurm);

}  // namespace muster::apps
