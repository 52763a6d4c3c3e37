#pragma once

#include <CLI/CLI.hpp>

#include "client/job_request.h"
#include "client/weights_sharing.h"

// The flags that `muster run` and `muster ask` share. Their targets must outlive `command`.
namespace muster::cli {

// --redundancy, --quorum_wait, --name, --username and --force.
void add_job_flags(CLI::App& command, client::RunOptions& run);

// --share_weights and --share_with.
void add_share_flags(CLI::App& command, bool& share_weights, client::ShareOptions& options);

}  // namespace muster::cli
