#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "base/result.h"
#include "cli/local/cluster_flags.h"
#include "cli/local/local_run.h"

// A command's temporary pool on borrowed machines: --slurm, --ssh and --ray.
namespace muster::cli {

struct ClusterRunFlags : ClusterFlags {
  std::string idle_exit;
};
// Call it after add_local_flag().
void add_cluster_run_flags(CLI::App& command, ClusterRunFlags& flags);

// Like submit_to_chosen_pool(), unless the parsed `command` borrows machines, which then are the
// workers of its own pool. Slurm's are offline, so `submit` must put a model into the Hub cache or
// share it. For the others it must ask share_options().
Status submit_to_cluster_or_chosen_pool(const CLI::App& command, ClusterRunFlags& flags,
                                        const LocalRunTarget& target,
                                        const std::function<Status()>& submit);

}  // namespace muster::cli
