#include "apps/cluster/lend_cluster.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <future>

#include "apps/cluster/lifetime_watch.h"
#include "apps/cluster/open_cluster.h"
#include "apps/daemon/daemon.h"
#include "base/printable.h"
#include "cli/cluster/worker_fleet.h"
#include "cli/flags/duration.h"
#include "cli/local/daemon_process.h"
#include "cli/output/terminal.h"
#include "client/logging_in.h"
#include "client/pool_client.h"
#include "identity/machine_login.h"
#include "io/mesh/membership.h"

namespace muster::apps {
namespace {

constexpr Duration kDemandInterval = seconds(1), kNodeStepInterval = milliseconds(50);
// After this time the process exits, and the queue's guard cancels the workers.
constexpr std::chrono::seconds kCancelTimeout{10};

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

Status follow_demand(client::PoolClient& pool, cli::WorkerFleet& fleet, io::StopSignal& signal,
                     Duration step_interval) {
  const auto stop = std::make_shared<std::promise<void>>();
  const auto stopped = stop->get_future();
  signal.on_leave([stop] { stop->set_value(); }, kCancelTimeout);
  cli::notify_parent(cli::DaemonNotice::kRunning);
  cli::notify_parent(cli::DaemonNotice::kConnected);
  bool was_reachable = true;
  pb::Demand demand;
  Instant ask_at{};
  do {
    if (io::Loop::now() >= ask_at) {
      const auto asked = pool.demand(fleet.has_queued_workers());
      if (!asked && asked.error().code == Code::kPermission && !pool.is_refused_by_proxy()) {
        return fail(asked.error());
      }
      if (std::exchange(was_reachable, asked.has_value()) && !asked) {
        spdlog::warn("{}; retrying", printable(asked.error().message, 1000));
      }
      demand = asked.value_or(pb::Demand());
      ask_at = io::Loop::now() + kDemandInterval;
    }
    MUSTER_TRY_STATUS(fleet.step(io::Loop::now(), demand));
  } while (stopped.wait_for(step_interval) == std::future_status::timeout);
  return {};
}

}  // namespace

Status lend_cluster(const CLI::App& command, const WorkerOptions& options, const LendFlags& flags) {
  if (options.role == "storage" || options.daemon.status_port != 0 || options.server.insecure) {
    return fail(Code::kInvalidArgument,
                "--" + flags.name() +
                    " cannot be combined with --role storage, --status_port or --insecure");
  }
  MUSTER_TRY(const auto server, options.server.access());
  MUSTER_TRY(const auto daemon, Daemon::begin(options.daemon, flags.name()));
  // The command itself names its nodes.
  const bool is_quiet = flags.is_temporary_pool && flags.has_own_nodes();
  if (flags.is_temporary_pool) {
    // The lines replace the progress bar of `muster run`, which is then drawn again.
    spdlog::set_pattern(std::string(cli::can_draw_progress() ? "\r\033[K" : "") +
                        (is_quiet ? "muster: %v" : "%n: %v"));
  }
  std::error_code ignored;
  const Path folder = std::filesystem::absolute(daemon->folder(), ignored);
  const auto note = [](const std::string& text) { spdlog::info(printable(text, 2000)); };
  const auto warn = [](const std::string& text) { spdlog::warn(printable(text, 2000)); };
  MUSTER_TRY(const Cluster cluster,
             open_cluster({command, options, flags, server, folder, note, warn}));
  MUSTER_TRY(auto access, enroll_slots(server, folder, flags.workers(), options.owner));
  client::PoolClient pool(std::move(access));
  if (const auto demand = pool.demand(); !demand) {
    return fail(demand.error().in(
        "cannot ask for waiting jobs, which requires a server of muster 0.3 or later"));
  }
  if (!is_quiet) {
    spdlog::info("submitting up to {} {}{}, with logs in {}", flags.workers(),
                 flags.workers() == 1 ? "worker" : "workers",
                 cluster.job_name.empty() ? "" : " named " + cluster.job_name,
                 printable(folder.string(), 1000));
  }
  cli::WorkerFleet fleet(
      {.folder = folder,
       .limit = flags.workers(),
       .idle_time = cli::parse_duration(options.idle_exit).value_or(kClusterIdleExit),
       .server = cluster.server,
       .note =
           [&](const std::string& text) {
             if (!is_quiet) note(text);
           },
       .warn = warn,
       .is_temporary_pool = flags.is_temporary_pool,
       .has_own_nodes = flags.has_own_nodes(),
       .scheduler = cluster.scheduler},
      *cluster.queue);
  Status followed = follow_demand(pool, fleet, daemon->signal(),
                                  flags.has_own_nodes() ? kNodeStepInterval : kDemandInterval);
  if (const Status closed = cluster.queue->close(); !closed) spdlog::warn(closed.error().message);
  return flags.is_temporary_pool ? followed.map_error(cli::send_error_to_parent) : followed;
}

}  // namespace muster::apps
