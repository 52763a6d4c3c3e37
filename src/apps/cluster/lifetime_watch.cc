#include "apps/cluster/lifetime_watch.h"

#include <spdlog/spdlog.h>

#include "cli/flags/duration.h"
#include "cli/local/daemon_process.h"
#include "cli/slurm/slurm_programs.h"

namespace muster::apps {

cli::WorkerLifetime::Limits lifetime_limits(const WorkerOptions& options) {
  cli::WorkerLifetime::Limits limits{.drain = options.drain.at_most()};
  if (const auto idle = cli::parse_duration(options.idle_exit)) limits.idle = *idle;
  if (const auto total = cli::parse_duration(options.time_limit)) limits.total = *total;
  // A borrowed node's server is already running, and its user is waiting.
  constexpr Duration kNodeConnectTimeout = seconds(10);
  if (options.is_on_borrowed_node) limits.connect = kNodeConnectTimeout;
  // The workers of `muster up` and of --local live as long as their pool.
  if (!cli::is_in_slurm_job() || cli::has_supervisor()) return limits;
  if (options.idle_exit.empty() && options.role != "storage") limits.idle = kClusterIdleExit;
  if (!options.time_limit.empty()) return limits;
  if (const auto left = cli::slurm_time_left()) {
    limits.total = *left;
  } else {
    spdlog::warn("cannot read the Slurm job's time limit, so pass --time_limit: {}",
                 left.error().message);
  }
  return limits;
}

void watch_lifetime(Node& node, const cli::WorkerLifetime::Limits& limits,
                    std::function<void(cli::WorkerStage)> on_stage) {
  using Verdict = cli::WorkerLifetime::Verdict;
  node.on_poll = [&node, on_stage = std::move(on_stage),
                  lifetime = cli::WorkerLifetime(limits, io::Loop::now())](
                     const roles::Gauges& gauges, bool is_connected) mutable -> Status {
    const cli::WorkerStage before = lifetime.stage();
    const Verdict verdict =
        lifetime.check(io::Loop::now(), {is_connected, gauges.is_busy, gauges.answers});
    if (lifetime.stage() != before) on_stage(lifetime.stage());
    if (verdict == Verdict::kUnreachable) {
      return fail(Code::kUnavailable,
                  "gave up connecting to the server; check its address and any firewall");
    }
    if (verdict != Verdict::kStay && node.daemon().leave()) {
      spdlog::info(verdict == Verdict::kIdle ? "exiting because there is no work (--idle_exit)"
                                             : "exiting because the time limit is near");
    }
    return {};
  };
}

}  // namespace muster::apps
