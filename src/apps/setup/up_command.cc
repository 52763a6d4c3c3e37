#include "apps/setup/up_command.h"

#include <spdlog/spdlog.h>
#include <sys/eventfd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "apps/daemon/daemon.h"
#include "apps/daemon/own_certificate.h"
#include "apps/daemon/pool_state.h"
#include "apps/setup/daemon_config.h"
#include "apps/setup/own_archive.h"
#include "apps/setup/supervisor.h"
#include "apps/setup/up_plan.h"
#include "apps/setup/up_summary.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/pasted.h"
#include "identity/certificate.h"
#include "identity/machine_login.h"
#include "identity/token.h"
#include "io/listening_socket.h"
#include "wire/runs/redundancy.h"

namespace muster::apps {
namespace {

DaemonFlags own_daemon_flags(const UpFlags& flags) {
  DaemonFlags own;
  if (!flags.log_level.empty()) own.log_level = flags.log_level;
  if (!flags.log_format.empty()) own.log_format = flags.log_format;
  return own;
}

Result<std::unique_ptr<Daemon>> begin_up(const UpFlags& flags, const UpPlan& plan) {
  DaemonFlags own = own_daemon_flags(flags);
  own.state_dir = plan.own_state_dir.string();
  auto daemon = Daemon::begin(own, "up");
  if (daemon || daemon.error().code != Code::kUnavailable) return daemon;
  return fail(
      Code::kUnavailable,
      "'muster up' is already running with the state in " +
          plan.own_state_dir.parent_path().string() +
          "; stop it first, or give a second pool its own --state_dir, --port and --listen");
}

Status check_port_is_free(const Address& address, const std::string& flag) {
  MUSTER_TRY(const int socket, io::open_listening_socket(address, flag));
  const Descriptor closed(socket);
  return {};
}

// The operator token of this pool's last start names the pool.
bool worker_belongs_to_another_pool(const UpPlan& plan) {
  constexpr size_t kMaxTokenBytes = 4096;
  const auto login = identity::read_machine_login(plan.worker_state_dir);
  if (!login) return false;
  const auto token = identity::Token::parse(
      cli::without_paste_marks(read_file(plan.token_file(), kMaxTokenBytes).value_or("")));
  const auto authority = identity::fingerprint(login->authority);
  return !token || !authority || token->authority != *authority;
}

// A machine that `muster worker` already lends needs no second worker. Joining this pool would
// replace its certificate and delete the records that it stores for another pool.
void skip_lent_worker(UpPlan& plan) {
  if (plan.commands.back().front() != "worker") return;
  const std::string directory = plan.worker_state_dir.string();
  const auto folder = io::StateDir::open(plan.worker_state_dir, "worker");
  if (!folder && folder.error().code == Code::kUnavailable) {
    spdlog::warn("a worker already runs in {}, so no other is started", directory);
  } else if (worker_belongs_to_another_pool(plan)) {
    spdlog::warn(
        "the worker in {} belongs to another pool, so none is started; pass another --state_dir, "
        "or delete that directory",
        directory);
  } else {
    return;
  }
  plan.commands.pop_back();
}

// `muster server` keeps its pool in --state_dir itself, so the same flag would start a second pool.
Status check_not_a_server_directory(const UpPlan& plan) {
  const Path root = plan.own_state_dir.parent_path();
  if (plan.server_state_dir != root / "server" || !has_pool(root) || has_pool(root / "server"))
    return {};
  return fail(Code::kInvalidArgument,
              root.string() +
                  " contains the pool of 'muster server'; to keep that pool, set state_dir to this "
                  "directory "
                  "in the [server] section of --config and pass another --state_dir");
}

// The website starts after the summary may have been printed, so its certificate is made here.
Status prepare_certificate(const UpFlags& flags, const ConfigFile& config, UpPlan& plan) {
  const std::string* allows = config.find("website", "allow_plain_http");
  if (plan.website_has_tls || is_loopback(plan.website.host) || flags.allow_plain_http ||
      (allows != nullptr && *allows == "true"))
    return {};
  MUSTER_TRY(const auto folder, io::StateDir::open(plan.website_state_dir, "website"));
  MUSTER_TRY(const OwnCertificate own, own_certificate(folder.path(), plan.public_address));
  plan.website_fingerprint = own.fingerprint;
  return {};
}

// Packing takes seconds, so the pool starts meanwhile.
std::jthread offer_programs(const UpPlan& plan) {
  if (!plan.offered_prefix) return {};
  std::error_code error;
  std::filesystem::create_directories(plan.own_downloads(), error);
  return std::jthread([&plan] {
    if (const Status written = write_own_archive(*plan.offered_prefix, plan.own_downloads());
        !written) {
      spdlog::warn("the website cannot offer muster for download: {}", written.error().message);
    }
  });
}

Status run_pool(const UpFlags& flags) {
  ConfigFile config;
  if (!flags.config.empty()) {
    MUSTER_TRY(config, read_daemon_config(flags.config));
  }
  MUSTER_TRY(UpPlan plan, plan_up(flags, config));
  MUSTER_TRY_STATUS(check_not_a_server_directory(plan));
  for (const auto& command : plan.commands) MUSTER_TRY_STATUS(check_daemon_command(command));
  const Descriptor stop(::eventfd(0, EFD_CLOEXEC));
  if (stop.fd < 0) return fail(Code::kFailed, std::string("cannot start: ") + std::strerror(errno));
  MUSTER_TRY(const auto daemon, begin_up(flags, plan));
  MUSTER_TRY_STATUS(check_port_is_free(plan.server, "--port"));
  MUSTER_TRY_STATUS(check_port_is_free(plan.website, "--listen HOST:PORT"));
  MUSTER_TRY_STATUS(prepare_certificate(flags, config, plan));
  skip_lent_worker(plan);
  const std::jthread packing = offer_programs(plan);
  daemon->signal().on_stop([fd = stop.fd] { ::eventfd_write(fd, 1); });
  Supervisor supervisor(plan.commands);
  const io::StopSignal::Ending ending(daemon->signal(), "the pool's processes");
  return supervisor.run(stop.fd, [&plan] { announce_pool(plan); });
}

void add_up_address_flags(CLI::App& command, UpFlags& flags) {
  command
      .add_option(
          "--ip", flags.ip,
          "The address to listen on; 127.0.0.1 accepts only this machine (default: 0.0.0.0)")
      ->check(cli::host_with_port());
  command.add_option("--port", flags.port, "The server's port (default: 30000)")
      ->check(CLI::Range(1, 65535));
  command
      .add_option("--listen", flags.listen,
                  "The website's address to listen on (default: --ip with port 30001)")
      ->type_name("ADDRESS")
      ->check(cli::host_with_port());
  command
      .add_option("--address", flags.address,
                  "The server's address in join lines (default: this machine's network address)")
      ->envname("MUSTER_ADDRESS")
      ->check(cli::host_with_port());
}

}  // namespace

void add_up_command(CLI::App& app, cli::Commands& commands) {
  auto flags = std::make_shared<UpFlags>();
  auto* command = app.add_subcommand(
      "up", "Start a pool: server, coordinator, website, a worker, and the mailer if configured");
  add_up_address_flags(*command, *flags);
  command
      ->add_option("--redundancy", flags->redundancy,
                   "The votes per item of jobs that name no --redundancy (default: 2)")
      ->type_name("N|auto|trusted")
      ->check(CLI::IsMember(wire::redundancy_values()));
  command->add_flag("--no_worker", flags->no_worker,
                    "Do not compute or store answers on this machine");
  command->add_flag("--allow_plain_http", flags->allow_plain_http,
                    "Let other machines sign in to the website without TLS");
  command->add_option("--state_dir", flags->state_dir,
                      "The directory in which each process has a subdirectory for its state "
                      "(default: ~/.local/state/muster)");
  command
      ->add_option(
          "--log_level", flags->log_level,
          "The lowest level that is logged (default: info, without single leases and records)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}));
  command->add_option("--log_format", flags->log_format, "The format of all logs (default: text)")
      ->check(CLI::IsMember({"text", "json"}));
  command
      ->add_option("--status_port", flags->status_port,
                   "The server's port for /livez, /readyz, /healthz and /metrics; 0 disables it "
                   "(default: 8787)")
      ->check(CLI::Range(0, 65535));
  cli::read_own_variables(*command);
  command->footer("Example:\n  muster up --config muster.toml");
  commands["up"] = [flags, command] {
    const CLI::Option* config = command->get_option("--config");
    if (config->count() > 0) flags->config = config->results().back();
    return told_in_log(own_daemon_flags(*flags), "up", run_pool(*flags));
  };
}

}  // namespace muster::apps
