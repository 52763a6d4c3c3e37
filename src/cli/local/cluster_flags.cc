#include "cli/local/cluster_flags.h"

#include <set>

#include "cli/flags/flag_checks.h"
#include "cli/ssh/ssh_pipes.h"

namespace muster::cli {

std::string ClusterFlags::name() const {
  if (!hosts.empty()) return "ssh";
  return ray_workers > 0 ? "ray" : "slurm";
}

void add_cluster_flags(CLI::App& command, ClusterFlags& flags, const std::string& purpose) {
  auto* ssh = command
                  .add_option("--ssh", flags.hosts,
                              purpose +
                                  " these hosts, through your own ssh. They need no muster, and "
                                  "localhost is this machine")
                  ->type_name("HOST")
                  ->delimiter(',')
                  ->group(kClusterGroup);
  command
      .add_option("--ssh_address", flags.ssh_address,
                  "Where the hosts reach the server (default: through a port that ssh forwards)")
      ->type_name("ADDRESS")
      ->check(host_with_port())
      ->needs(ssh)
      ->group(kClusterGroup);
  auto* ray =
      command
          .add_option("--ray", flags.ray_workers,
                      purpose + " up to N actors of the Ray cluster that this machine is in")
          ->type_name("N")
          ->check(CLI::Range(1, kMaxClusterWorkers))
          ->excludes(ssh)
          ->group(kClusterGroup);
  command
      .add_option("--gpus_per_worker", flags.gpus_per_worker,
                  "The GPUs of each actor (default: 1 if the cluster has any, otherwise 0)")
      ->type_name("N")
      ->check(CLI::Range(0, 64))
      ->needs(ray)
      ->group(kClusterGroup);
  command
      .add_option("--cpus_per_worker", flags.cpus_per_worker,
                  "The CPUs of each actor (default: its share of the free ones, or up to 4 beside "
                  "a GPU)")
      ->type_name("N")
      ->check(CLI::Range(1, 1024))
      ->needs(ray)
      ->group(kClusterGroup);
  command
      .add_option("--remote_python", flags.remote_python,
                  "With --ssh or --ray, the nodes' Python that has PyTorch. A relative path begins "
                  "in the home directory there (default: python3, or Ray's own)")
      ->type_name("PATH")
      ->group(kClusterGroup);
  add_slurm_flags(command, flags.slurm, purpose + " up to N Slurm jobs")
      ->excludes(ssh)
      ->excludes(ray);
}

Status check_cluster_flags(const CLI::App& command, ClusterFlags& flags) {
  if (command.count("--ssh") > 0 && flags.hosts.empty()) flags.hosts.emplace_back();
  for (const std::string& host : flags.hosts)
    MUSTER_TRY_STATUS(check_ssh_host(host).map_error([](const Error& e) { return e.in("--ssh"); }));
  std::set<std::string> seen;
  std::erase_if(flags.hosts, [&](const std::string& host) { return !seen.insert(host).second; });
  if (!flags.remote_python.empty() && !flags.has_own_nodes())
    return fail(Code::kInvalidArgument, "--remote_python requires --ssh or --ray");
  return {};
}

}  // namespace muster::cli
