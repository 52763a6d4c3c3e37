#pragma once

#include <chrono>
#include <string>

#include "cli/commands/command.h"

namespace muster::apps {

// Flags that every daemon has.
struct DaemonFlags {
  std::string state_dir, log_level = "info", status_ip = "127.0.0.1";
  std::string log_format = "text";
  int status_port = 0;  // 0: none.
  bool status_port_is_given = false;
  bool log_level_is_given = false;
  bool logs_briefly = false;  // The routine notes of its roles have the level debug.

  [[nodiscard]] bool logs_json() const { return log_format == "json"; }
};
constexpr int kStatusPort = 8787;
// `status_port`: where none is given.
void add_daemon_flags(CLI::App& command, DaemonFlags& flags, int status_port = kStatusPort);

// How long a node may take to leave: "60s"; "0": it ends at once.
struct DrainFlag {
  std::string text = "60s";
  [[nodiscard]] std::chrono::seconds at_most() const;
};
void add_drain_flag(CLI::App& command, DrainFlag& flag);

}  // namespace muster::apps
