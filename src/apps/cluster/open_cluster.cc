#include "apps/cluster/open_cluster.h"

#include <cstdlib>
#include <future>
#include <set>
#include <utility>

#include "apps/cluster/lifetime_watch.h"
#include "cli/cluster/pipe_queue.h"
#include "cli/local/daemon_process.h"
#include "cli/ray/ray_pipes.h"
#include "cli/slurm/slurm_queue.h"
#include "cli/ssh/ssh_pipes.h"

namespace muster::apps {
namespace {

// This machine's proxy means nothing on an own node, and its address may have a password.
std::vector<std::string> flags_for_workers(const ClusterRequest& request) {
  static const std::set<std::string> kOwnFlags = {"--ip",        "--port",        "--token_file",
                                                  "--owner",     "--state_dir",   "--status_ip",
                                                  "--notice_fd", "--status_port", "--config"};
  std::vector<std::string> words;
  if (request.command.count("--priority") == 0) words.emplace_back("--priority=normal");
  for (const CLI::Option* option : request.command.get_options()) {
    const std::string flag = "--" + option->get_single_name();
    const bool is_for_cluster =
        option->get_group() == cli::kClusterGroup && flag != "--remote_python";
    if (is_for_cluster || kOwnFlags.contains(flag) ||
        flag == (request.flags.has_own_nodes() ? "--proxy" : "--temporary_pool"))
      continue;
    for (const std::string& value : option->results()) {
      if (!value.empty()) words.push_back(flag + "=" + value);
    }
  }
  return words;
}

Result<Cluster> open_slurm(const ClusterRequest& request, Address server) {
  const cli::SlurmFlags& slurm = request.flags.slurm;
  if (!slurm.address.empty() || is_loopback(server.host)) {
    const Address own = slurm.own_address();
    server = {own.host, own.port > 0 ? own.port : server.port};
  }
  cli::BatchWorker worker{flags_for_workers(request),
                          request.server.local_port != 0 ? server.host : ""};
  worker.command.insert(worker.command.begin(),
                        {cli::own_program().string(), "worker", "--ip=" + server.text()});
  MUSTER_TRY(auto queue,
             cli::SlurmQueue::open({request.folder, slurm.sbatch_args, worker, request.warn}));
  std::string name = queue->job_name();
  return Cluster{std::move(queue), "Slurm", server.text(), std::move(name)};
}

Result<std::unique_ptr<cli::NodePipes>> open_ssh(const cli::ClusterFlags& flags,
                                                 const Address& server) {
  std::optional<Address> direct;
  if (!flags.ssh_address.empty()) {
    MUSTER_TRY(const Address own, parse_address(flags.ssh_address));
    direct = {own.host, own.port > 0 ? own.port : server.port};
  }
  return std::make_unique<cli::SshPipes>(flags.hosts, server, direct);
}

Result<std::unique_ptr<cli::NodePipes>> open_ray(const ClusterRequest& request,
                                                 const Address& server,
                                                 std::vector<std::string>& worker_flags) {
  std::optional<int> gpus = request.flags.gpus_per_worker;
  const std::string& device = request.options.device;
  if (gpus && request.command.count("--device") == 0)
    worker_flags.emplace_back(*gpus > 0 ? "--device=cuda" : "--device=cpu");
  if (!gpus && device.starts_with("cuda")) gpus = 1;
  if (request.options.idle_exit.empty())
    worker_flags.push_back("--idle_exit=" + std::to_string(kClusterIdleExit.count()) + "m");
  return cli::RayPipes::connect({.workers = request.flags.ray_workers,
                                 .gpus = gpus,
                                 .cpus = request.flags.cpus_per_worker,
                                 .may_use_gpus = device != "cpu",
                                 .server = server});
}

}  // namespace

Result<Cluster> open_cluster(const ClusterRequest& request) {
  MUSTER_TRY(const Address server, parse_address(request.server.address));
  if (!request.flags.has_own_nodes()) return open_slurm(request, server);
  cli::NodeSetup setup{.folder = request.folder,
                       .flags = flags_for_workers(request),
                       .variables = {},
                       .avoids_proxy = request.server.local_port != 0,
                       .note = request.note};
  // A node keeps its own settings for the Hub and for proxies. These decide the answers.
  for (const char* name : {"MUSTER_ATTENTION", "MUSTER_NO_CROSS_CHECK"}) {
    if (const char* value = std::getenv(name)) setup.variables[name] = value;
  }
  // Hashing the program and joining Ray each take a moment.
  auto found = std::async(std::launch::async, cli::ShippedProgram::find, cli::own_program(),
                          request.folder / "program");
  const bool is_ray = request.flags.ray_workers > 0;
  MUSTER_TRY(auto pipes,
             is_ray ? open_ray(request, server, setup.flags) : open_ssh(request.flags, server));
  MUSTER_TRY(auto program, found.get());
  return Cluster{
      std::make_unique<cli::PipeQueue>(std::move(setup), std::move(pipes), std::move(program)),
      is_ray ? "Ray" : "ssh"};
}

}  // namespace muster::apps
