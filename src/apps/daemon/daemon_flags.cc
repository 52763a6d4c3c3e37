#include "apps/daemon/daemon_flags.h"

#include "cli/flags/duration.h"
#include "cli/flags/flag_checks.h"

namespace muster::apps {

void add_daemon_flags(CLI::App& command, DaemonFlags& flags, int status_port) {
  flags.status_port = status_port;
  command.add_option("--state_dir", flags.state_dir,
                     "The directory for this process's state (default: ~/.local/state/muster/" +
                         command.get_name() + ")");
  command
      .add_option(
          "--log_level", flags.log_level,
          "The lowest level that is logged; a worker logs each lease and stored record only "
          "if you pass this flag or log JSON")
      ->take_last()  // A container's image may have one already.
      ->each([&flags](const std::string&) { flags.log_level_is_given = true; })
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}))
      ->capture_default_str();
  command
      .add_option("--log_format", flags.log_format,
                  "With json, each line is an object that includes job, lease and machine ids")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  command.add_flag("--brief_log", flags.logs_briefly)->group("");  // For `muster up`.
  const std::string unless_given = status_port > 0 ? std::to_string(status_port) : "none";
  command
      .add_option("--status_port", flags.status_port,
                  "The port for /livez, /readyz, /healthz and /metrics; 0 disables it (default: " +
                      unless_given + ")")
      ->check(CLI::Range(0, 65535))
      ->take_last()  // The images of containers have one already.
      ->each([&flags](const std::string&) { flags.status_port_is_given = true; });
  command
      .add_option("--status_ip", flags.status_ip, "The address on which the status port listens")
      ->type_name("HOST")
      ->check(cli::host_alone())
      ->capture_default_str();
}

std::chrono::seconds DrainFlag::at_most() const {
  return cli::parse_duration(text).value_or(std::chrono::seconds(0));
}

void add_drain_flag(CLI::App& command, DrainFlag& flag) {
  command
      .add_option("--drain", flag.text,
                  "After Ctrl-C or SIGTERM, the time allowed to finish leases and hand over stored "
                  "data; 0 stops at once")
      ->type_name("DURATION")
      ->check(CLI::IsMember({"0"}) | cli::duration())
      ->capture_default_str();
}

}  // namespace muster::apps
