#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/gpu/visible_cards.h"

// The value of JobRequest.setup: a digest of what decides the device and the engine of a temporary
// pool. Kept runs and answers are reused only by a command with the same digest.
namespace muster::cli {

// It covers the visible GPUs, their models, the programs and main packages of the installed
// engines, the variables that change answers or scores, and the files that they name. Without a
// GPU, "auto" is the same as "cpu". It loads no driver; it looks at /dev and /proc under `root`.
std::string local_setup(const DeviceChoice& device, const Path& root = "/");

// Slurm chooses the nodes, so the arguments of sbatch stand for the GPUs.
std::string slurm_setup(const std::string& device, const std::vector<std::string>& sbatch_args);

// For --ssh and --ray. It is complete when the nodes have reported their engines.
std::string nodes_setup(const std::string& device);
std::string setup_with_engines(const std::string& setup, const std::string& engines);

// Adds llama.cpp's library and its GPU backends to one of those setups, for a job with the dtype
// "packed". Other runs thus stay reusable when the library is installed or changed.
std::string packed_setup(const std::string& setup, const std::string& device);

}  // namespace muster::cli
