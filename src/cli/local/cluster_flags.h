#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/slurm/slurm_flags.h"

namespace muster::cli {

// The flags with which `muster run`, `serve` and `worker` borrow machines: through Slurm, ssh or
// Ray.
struct ClusterFlags {
  SlurmFlags slurm;
  std::vector<std::string> hosts;
  std::string ssh_address;
  size_t ray_workers = 0;
  std::optional<int> gpus_per_worker, cpus_per_worker;
  std::string remote_python;

  // The most workers at a time. 0 without any of the three.
  [[nodiscard]] size_t workers() const { return slurm.workers + hosts.size() + ray_workers; }
  // "slurm", "ssh" or "ray".
  [[nodiscard]] std::string name() const;
  // Whether the machines share nothing with this one, and get all that they need through a pipe.
  [[nodiscard]] bool has_own_nodes() const { return workers() > slurm.workers; }
};

inline constexpr const char* kClusterFlags[] = {"--slurm", "--ssh", "--ray"};

// The help of those three flags begins with `purpose`, such as "Compute on".
void add_cluster_flags(CLI::App& command, ClusterFlags& flags, const std::string& purpose);
// For what the parser cannot check. It also removes repeated hosts.
Status check_cluster_flags(const CLI::App& command, ClusterFlags& flags);

}  // namespace muster::cli
