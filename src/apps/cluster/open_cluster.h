#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <string>

#include "apps/daemon/worker_options.h"
#include "base/result.h"
#include "cli/cluster/batch_queue.h"
#include "cli/local/cluster_flags.h"
#include "identity/access.h"

namespace muster::apps {

struct ClusterRequest {
  const CLI::App& command;  // Parsed. The workers get its other flags.
  const WorkerOptions& options;
  const cli::ClusterFlags& flags;
  const identity::Access& server;
  Path folder;  // Absolute, and locked by the caller.
  std::function<void(const std::string&)> note, warn;
};

struct Cluster {
  std::unique_ptr<cli::BatchQueue> queue;
  std::string scheduler;  // "Slurm"
  std::string server{};   // The address that Slurm's workers connect to.
  std::string job_name{};
};

// The queue of Slurm, ssh or Ray, as the flags say. It starts no worker.
Result<Cluster> open_cluster(const ClusterRequest& request);

}  // namespace muster::apps
