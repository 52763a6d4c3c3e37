#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <string>

#include "apps/daemon/daemon_flags.h"
#include "base/result.h"
#include "cli/flags/server_address.h"
#include "wire/pb.h"

namespace muster::apps {

// The flags of `muster worker`, which `muster doctor` also accepts.
struct WorkerOptions {
  DaemonFlags daemon;
  cli::ServerAddress server;
  DrainFlag drain;
  std::string role = "auto", device = "auto", engine = "auto", owner, model_dir, storage_ip;
  std::string priority, hours, unload_after, idle_exit, time_limit;  // Empty: not given.
  bool is_on_borrowed_node = false;
  bool safetensors_only = false;
  bool is_local = false;   // It is the only worker of a command with --local.
  bool names_cpu = false;  // It says where it computes even if that is the CPU.
  int threads = 0, storage_port = 0;
  uint32_t max_models = 1;  // Only `muster serve` sets it, for its own workers.
  uint64_t kv_cache_bytes = 0, memory_bytes = 0, disk_bytes = 0;  // 0: not given.

  // By --priority, else MUSTER_PRIORITY, else true. kInvalidArgument if the variable is invalid.
  [[nodiscard]] Result<bool> has_low_priority() const;
  // How long an engine without work keeps its model.
  [[nodiscard]] std::chrono::seconds idle_time(bool low_priority) const;
};

void add_worker_flags(CLI::App& command, WorkerOptions& options);

}  // namespace muster::apps
