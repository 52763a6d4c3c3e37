#pragma once

#include <string>
#include <vector>

#include "cli/cluster/worker_slot.h"

namespace muster::cli {

struct BatchWorker {
  std::vector<std::string> command;  // The program, "worker" and its flags, without --state_dir.
  std::string direct_host;           // A host that must not be reached through a proxy, or empty.
};

// The POSIX shell commands that become the slot's worker. Other users may be able to read them,
// so they contain no token and no secret variable.
std::string batch_script(const BatchWorker& worker, const WorkerSlot& slot);

// The flag that makes sbatch pass on the secret variables if SBATCH_EXPORT would drop them, or else
// an empty string. It has only their names, and sbatch reads the values from its environment.
std::string secret_export_flag();

}  // namespace muster::cli
