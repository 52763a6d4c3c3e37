#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace muster::cli {

// These two hold for the flags of ssh and Ray too.
inline constexpr const char* kClusterGroup = "Clusters";
inline constexpr int kMaxClusterWorkers = 1000;

// The Slurm flags of `muster run` and `muster worker`.
struct SlurmFlags {
  size_t workers = 0;  // 0 without --slurm.
  std::string address;
  std::vector<std::string> sbatch_args;

  // Where compute nodes reach a server on this machine. The port is 0 unless the user gave one.
  [[nodiscard]] Address own_address() const;
};

// Returns --slurm, whose help is `description`.
CLI::Option* add_slurm_flags(CLI::App& command, SlurmFlags& flags, const std::string& description);

// kInvalidArgument for an option of sbatch that would hide a job from muster or multiply it.
Status check_sbatch_args(const std::vector<std::string>& args);

// Whether sbatch's arguments let a job have more than one node, as -N 4 and --nodes=1-4 do.
bool asks_for_several_nodes(const std::vector<std::string>& args);

}  // namespace muster::cli
