#include "apps/cluster/lend_cluster.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <future>
#include <set>

#include "apps/cluster/lifetime_watch.h"
#include "apps/daemon/daemon.h"
#include "base/printable.h"
#include "cli/cluster/worker_fleet.h"
#include "cli/flags/duration.h"
#include "cli/local/daemon_process.h"
#include "cli/output/terminal.h"
#include "cli/slurm/slurm_queue.h"
#include "client/logging_in.h"
#include "client/pool_client.h"
#include "identity/machine_login.h"
#include "io/mesh/membership.h"

namespace muster::apps {
namespace {

constexpr std::chrono::seconds kDemandInterval{1};
// After this time the process exits, and the queue's guard cancels the workers.
constexpr std::chrono::seconds kCancelTimeout{10};

Result<Address> address_for_nodes(const identity::Access& server, const cli::SlurmFlags& slurm) {
  MUSTER_TRY(Address address, parse_address(server.address));
  if (slurm.address.empty() && !is_loopback(address.host)) return address;
  const Address own = slurm.own_address();
  return Address{own.host, own.port > 0 ? own.port : address.port};
}

std::vector<std::string> batch_command(const CLI::App& command, const Address& server) {
  static const std::set<std::string> kOwnFlags = {
      "--slurm",      "--slurm_address", "--sbatch_arg",    "--ip",     "--port",
      "--token_file", "--owner",         "--state_dir",     "--config", "--status_port",
      "--status_ip",  "--notice_fd",     "--temporary_pool"};
  std::vector<std::string> words = {cli::own_program().string(), "worker", "--ip=" + server.text()};
  if (command.count("--priority") == 0) words.emplace_back("--priority=normal");
  for (const CLI::Option* option : command.get_options()) {
    const std::string flag = "--" + option->get_single_name();
    if (kOwnFlags.contains(flag)) continue;
    for (const std::string& value : option->results()) {
      if (!value.empty()) words.push_back(flag + "=" + value);
    }
  }
  return words;
}

Status enroll_slot(const identity::Access& server, const Path& folder, const std::string& owner) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return fail(Code::kDisk, folder.string() + ": " + error.message());
  MUSTER_TRY(const auto keys, io::MachineKeys::open(folder));
  MUSTER_TRY_STATUS(
      io::Membership(server, folder, keys, pb::POOL_ROLE_WORKER, owner).credentials());
  return {};
}

// Returns access with the first worker's certificate.
Result<identity::Access> enroll_slots(identity::Access server, const Path& folder, size_t count,
                                      const std::string& owner) {
  for (size_t slot = 0; slot < count; ++slot) {
    Status enrolled = enroll_slot(server, cli::WorkerSlot::at(folder, slot).folder, owner);
    if (!enrolled && slot > 0 && enrolled.error().code == Code::kPermission) {
      enrolled.error().message += ". Each worker uses the token once, and only " +
                                  std::to_string(slot) + " of " + std::to_string(count) +
                                  " could join";
    }
    MUSTER_TRY_STATUS(enrolled);
  }
  MUSTER_TRY(const auto login, identity::read_machine_login(cli::WorkerSlot::at(folder, 0).folder));
  // The client would save a renewal of its own over the user's login.
  dial::Dialer dialer(server.route());
  const std::atomic<bool> given_up = false;
  MUSTER_TRY(server.login, client::renewed(login, dialer, given_up));
  server.login->server = server.address;
  server.token.reset();
  return server;
}

Status follow_demand(client::PoolClient& pool, cli::WorkerFleet& fleet, io::StopSignal& signal) {
  const auto stop = std::make_shared<std::promise<void>>();
  const auto stopped = stop->get_future();
  signal.on_leave([stop] { stop->set_value(); }, kCancelTimeout);
  cli::notify_parent(cli::DaemonNotice::kRunning);
  cli::notify_parent(cli::DaemonNotice::kConnected);
  bool was_reachable = true;
  while (stopped.wait_for(kDemandInterval) == std::future_status::timeout) {
    const auto demand = pool.demand(fleet.has_queued_workers());
    if (!demand && demand.error().code == Code::kPermission && !pool.is_refused_by_proxy()) {
      return fail(demand.error());
    }
    if (std::exchange(was_reachable, demand.has_value()) && !demand) {
      spdlog::warn("{}; retrying", printable(demand.error().message, 1000));
    }
    MUSTER_TRY_STATUS(fleet.step(io::Loop::now(), demand.value_or(pb::Demand())));
  }
  return {};
}

}  // namespace

Status lend_cluster(const CLI::App& command, const WorkerOptions& options,
                    const cli::SlurmFlags& slurm) {
  if (options.role == "storage" || options.daemon.status_port != 0 || options.server.insecure) {
    return fail(Code::kInvalidArgument,
                "--slurm cannot be combined with --role storage, --status_port or --insecure");
  }
  MUSTER_TRY(const auto server, options.server.access());
  MUSTER_TRY(const Address address, address_for_nodes(server, slurm));
  MUSTER_TRY(const auto daemon, Daemon::begin(options.daemon, "slurm"));
  if (slurm.is_temporary_pool) {
    // The lines replace the progress bar of `muster run`, which is then drawn again.
    spdlog::set_pattern(cli::can_draw_progress() ? "\r\033[K%n: %v" : "%n: %v");
  }
  std::error_code ignored;
  const Path folder = std::filesystem::absolute(daemon->folder(), ignored);
  const cli::BatchWorker worker{batch_command(command, address),
                                server.local_port != 0 ? address.host : ""};
  const auto warn = [](const std::string& text) { spdlog::warn(printable(text, 2000)); };
  MUSTER_TRY(const auto queue, cli::SlurmQueue::open({folder, slurm.sbatch_args, worker, warn}));
  MUSTER_TRY(auto access, enroll_slots(server, folder, slurm.workers, options.owner));
  client::PoolClient pool(std::move(access));
  if (const auto demand = pool.demand(); !demand) {
    return fail(demand.error().in(
        "cannot ask for waiting jobs, which requires a server of muster 0.3 or later"));
  }
  spdlog::info("submitting up to {} {} named {}, with logs in {}", slurm.workers,
               slurm.workers == 1 ? "worker" : "workers", queue->job_name(),
               printable(folder.string(), 1000));
  cli::WorkerFleet fleet(
      {.folder = folder,
       .limit = slurm.workers,
       .idle_time = cli::parse_duration(options.idle_exit).value_or(kSlurmIdleExit),
       .server = address.text(),
       .note = [](const std::string& text) { spdlog::info(printable(text, 2000)); },
       .warn = warn,
       .is_temporary_pool = slurm.is_temporary_pool},
      *queue);
  Status followed = follow_demand(pool, fleet, daemon->signal());
  if (const Status closed = queue->close(); !closed) spdlog::warn(closed.error().message);
  return slurm.is_temporary_pool ? followed.map_error(cli::send_error_to_parent) : followed;
}

}  // namespace muster::apps
