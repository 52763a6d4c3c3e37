#include "cli/local/cluster_run.h"

#include <fmt/format.h>

#include "base/gpu/visible_cards.h"
#include "cli/flags/arguments.h"
#include "cli/flags/duration.h"
#include "cli/local/run_setup.h"

namespace muster::cli {
namespace {

constexpr const char* kDefaultClusterIdleExit = "2m";

Address listen_address_for(const Address& own, int port_flag) {
  const bool is_ipv6 = own.host.find(':') != std::string::npos;
  const char* host = is_ipv6 ? "::" : is_loopback(own.host) ? "127.0.0.1" : "0.0.0.0";
  return {host, port_flag > 0 ? port_flag : own.port};
}

void plan_slurm_pool(const SlurmFlags& slurm, int port_flag, LocalPool::Options& options) {
  const Address own = slurm.own_address();
  options.listen = listen_address_for(own, port_flag);
  options.worker_flags = as_sbatch_flags(slurm.sbatch_args);
  options.worker_flags.push_back(fmt::format("--slurm={}", slurm.workers));
  options.worker_flags.push_back("--slurm_address=" +
                                 Address{own.host, options.listen.port}.text());
  options.worker_variables["HF_HUB_OFFLINE"] = "1";
}

void plan_pool_of_nodes(const ClusterFlags& flags, int port_flag, LocalPool::Options& options) {
  std::vector<std::string>& words = options.worker_flags;
  options.server_flags.emplace_back("--votes_by_host");
  options.listen = {flags.ray_workers > 0 ? "0.0.0.0" : "127.0.0.1", port_flag};
  for (const std::string& host : flags.hosts) words.push_back("--ssh=" + host);
  if (!flags.ssh_address.empty()) {
    const Address own = parse_address(flags.ssh_address).value_or(Address());
    options.listen = listen_address_for(own, port_flag);
    words.push_back("--ssh_address=" + Address{own.host, options.listen.port}.text());
  }
  if (flags.ray_workers > 0) words.push_back(fmt::format("--ray={}", flags.ray_workers));
  if (const auto gpus = flags.gpus_per_worker)
    words.push_back(fmt::format("--gpus_per_worker={}", *gpus));
  if (const auto cpus = flags.cpus_per_worker)
    words.push_back(fmt::format("--cpus_per_worker={}", *cpus));
  if (!flags.remote_python.empty()) words.push_back("--remote_python=" + flags.remote_python);
}

Status check_votes_fit(const ClusterFlags& flags, const std::string& redundancy) {
  size_t votes = 0;
  if (!CLI::detail::lexical_cast(redundancy, votes) || votes <= flags.workers()) return {};
  return fail(Code::kInvalidArgument,
              fmt::format("--redundancy {} requires at least {}", votes,
                          flags.hosts.empty() ? fmt::format("--{} {}", flags.name(), votes)
                                              : fmt::format("{} hosts", votes)));
}

}  // namespace

void add_cluster_run_flags(CLI::App& command, ClusterRunFlags& flags) {
  add_cluster_flags(command, flags, "Compute on");
  for (const char* flag : kClusterFlags) {
    for (const char* name :
         {"--local", "--ip", "--token_file", "--insecure", "--detach", "--share_with"}) {
      if (CLI::Option* other = command.get_option_no_throw(name))
        command.get_option(flag)->excludes(other);
    }
  }
  command
      .add_option("--idle_exit", flags.idle_exit,
                  "How long a worker without work keeps its machine (default: 2m, or no limit "
                  "with --ssh)")
      ->type_name("DURATION")
      ->check(duration())
      ->group(kClusterGroup);
}

Status submit_to_cluster_or_chosen_pool(const CLI::App& command, ClusterRunFlags& flags,
                                        const LocalRunTarget& target,
                                        const std::function<Status()>& submit) {
  MUSTER_TRY_STATUS(check_cluster_flags(command, flags));
  if (flags.workers() == 0 && !flags.idle_exit.empty())
    return fail(Code::kInvalidArgument, "--idle_exit requires --slurm, --ssh or --ray");
  if (flags.workers() == 0) return submit_to_chosen_pool(command, target, "", submit);
  MUSTER_TRY_STATUS(check_sbatch_args(flags.slurm.sbatch_args));
  MUSTER_TRY_STATUS(check_votes_fit(flags, target.run.redundancy));

  ClusterPool pool{.options = {.server_flags = {"--shared_weights_gb=1000000"}, .is_cluster = true},
                   .workers = flags.workers(),
                   .has_own_nodes = flags.has_own_nodes()};
  if (pool.has_own_nodes) {
    plan_pool_of_nodes(flags, target.server.port, pool.options);
  } else {
    plan_slurm_pool(flags.slurm, target.server.port, pool.options);
  }
  std::vector<std::string>& words = pool.options.worker_flags;
  words.emplace_back("--temporary_pool");
  // A host that has left would need the weights again, and nobody else waits for it.
  if (flags.idle_exit.empty() && flags.hosts.empty()) flags.idle_exit = kDefaultClusterIdleExit;
  if (!flags.idle_exit.empty()) words.push_back("--idle_exit=" + flags.idle_exit);
  if (const auto given = target.lm_eval.others.extract("--device")) {
    // The nodes have other cards than this machine, and check their numbers themselves.
    if (!given.mapped().starts_with("cuda:")) MUSTER_TRY_STATUS(parse_device(given.mapped()));
    pool.device = given.mapped().substr(0, given.mapped().find(':'));
    // Slurm and Ray choose the GPU, so there cuda:N only means cuda.
    words.push_back("--device=" + (flags.hosts.empty() ? pool.device : given.mapped()));
  }
  pool.find_setup = [&flags, device = pool.device] {
    return flags.has_own_nodes() ? nodes_setup(device)
                                 : slurm_setup(device, flags.slurm.sbatch_args);
  };
  return submit_to_cluster_pool(std::move(pool), target, submit);
}

}  // namespace muster::cli
