#include "cli/local/local_pool.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "base/printable.h"
#include "cli/flags/pasted.h"
#include "cli/output/terminal.h"
#include "dial/reserved_port.h"

namespace muster::cli {
namespace {

// Keeps the lock of stderr, so that no progress line of the main thread follows the message.
[[noreturn]] void exit_with(const Error& error) {
  constexpr size_t kMaxMessageBytes = 4000;
  ::flockfile(stderr);
  std::fprintf(stderr, "%smuster: %s\n", erase_progress(),
               printable(without_tokens(error.message), kMaxMessageBytes).c_str());
  ::_exit(exit_code(error.code));
}

}  // namespace

Result<std::unique_ptr<LocalPool>> LocalPool::start(Options options) {
  // The server leaves a link to its token under the state home, where it must not outlast the pool.
  options.variables["XDG_STATE_HOME"] = options.folder.string();
  options.variables["MUSTER_SERVER"] = "";
  std::unique_ptr<LocalPool> pool(new LocalPool(std::move(options)));
  MUSTER_TRY_STATUS(pool->start_server());
  if (pool->options_.has_nodes) MUSTER_TRY_STATUS(pool->start_nodes());
  MUSTER_TRY_STATUS(pool->start_watcher());
  return pool;
}

LocalPool::~LocalPool() {
  stop_watcher();
  for (const Part& part : parts_) {
    if (!options_.is_cluster || part.name != "worker") continue;
    part.process->send_signal(SIGTERM);
    part.process->wait();
  }
  // The server ends last, so that no node warns of a lost connection.
  while (!parts_.empty()) parts_.pop_back();
}

ServerAddress LocalPool::address() const {
  return {.ip = "127.0.0.1",
          .token_file = (server_folder() / "operator.token").string(),
          .port = port_};
}

Status LocalPool::wait_for_coordinator() {
  for (size_t i = 2; i < parts_.size(); ++i) MUSTER_TRY_STATUS(wait_for_node(parts_[i]));
  return {};
}

Status LocalPool::wait_for_worker() {
  MUSTER_TRY_STATUS(wait_for_coordinator());
  return wait_for_node(parts_.at(1));
}

bool LocalPool::is_worker_connected() const {
  const Part& worker = parts_.at(1);
  return worker.is_watched || worker.process->has_sent(DaemonNotice::kConnected);
}

void LocalPool::preload(const pb::ModelPin& model) const {
  if (!options_.is_cluster) parts_.at(1).process->send_hint(model.SerializeAsString());
}

Status LocalPool::wait_for_node(Part& node) {
  if (node.is_watched) return {};
  if (!node.process->wait_for(DaemonNotice::kConnected))
    return fail(exit_error(node.name, node.process->wait()));
  stop_watcher();
  node.is_watched = true;
  return start_watcher();
}

Status LocalPool::start_part(const std::string& name, std::vector<std::string> arguments) {
  const Address listen{name == "server" ? options_.listen.host : "127.0.0.1", port_};
  auto variables = name == "worker" ? options_.worker_variables : options_.variables;
  variables.insert(options_.variables.begin(), options_.variables.end());
  arguments.insert(arguments.end(), {"--ip=" + listen.text(), "--status_port=0",
                                     "--state_dir=" + (options_.folder / name).string()});
  MUSTER_TRY(auto process, DaemonProcess::start(std::move(arguments), variables));
  parts_.push_back({name, std::move(process), name == "server"});
  return {};
}

Status LocalPool::start_server() {
  MUSTER_TRY(const dial::ReservedPort reserved, dial::reserve_port());
  port_ = options_.listen.port > 0 ? options_.listen.port : reserved.number;
  std::vector<std::string> arguments = {"server", "--of_local_run", "--storage_nodes=1",
                                        "--log_level=error"};
  arguments.insert(arguments.end(), options_.server_flags.begin(), options_.server_flags.end());
  MUSTER_TRY_STATUS(start_part("server", std::move(arguments)));
  DaemonProcess& server = *parts_.back().process;
  if (server.wait_for(DaemonNotice::kRunning)) return {};
  return fail(exit_error("server", server.wait()));
}

Status LocalPool::start_nodes() {
  const auto start_node = [&](const std::string& name, std::vector<std::string> arguments) {
    arguments.push_back("--token_file=" + address().token_file);
    arguments.insert(arguments.end(), options_.node_flags.begin(), options_.node_flags.end());
    return start_part(name, std::move(arguments));
  };
  // Only the worker's warnings add to what the job reports, such as a GPU that is not used.
  std::vector<std::string> worker = {
      "worker", "--role=compute", options_.is_cluster ? "--log_level=info" : "--log_level=warning"};
  worker.insert(worker.end(), options_.worker_flags.begin(), options_.worker_flags.end());
  MUSTER_TRY_STATUS(start_node("worker", std::move(worker)));
  std::vector<std::string> coordinator = options_.coordinator_flags;
  coordinator.insert(coordinator.begin(), {"coordinator", "--log_level=error"});
  MUSTER_TRY_STATUS(start_node("coordinator", std::move(coordinator)));
  // With an engine named, it does not start Python to look for the others.
  return start_node("storage", {"worker", "--role=storage", "--device=cpu", "--engine=native",
                                "--log_level=error"});
}

Status LocalPool::start_watcher() {
  stop_watching_ = std::make_unique<Descriptor>(::eventfd(0, EFD_CLOEXEC));
  if (stop_watching_->fd < 0) {
    return fail(Code::kFailed, std::string("cannot watch the local pool: ") + std::strerror(errno));
  }
  // The thread inherits the mask, and must not take the signals that the command waits for.
  sigset_t all, before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  watcher_ = std::thread([this] { exit_if_a_part_dies(); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return {};
}

void LocalPool::stop_watcher() {
  if (!watcher_.joinable()) return;
  ::eventfd_write(stop_watching_->fd, 1);
  watcher_.join();
}

// A client waits for a lost server or node without limit, and here none would return.
void LocalPool::exit_if_a_part_dies() const {
  std::vector<pollfd> waits;
  for (const Part& part : parts_) {
    waits.push_back({part.is_watched ? part.process->notice_fd() : -1, POLLIN, 0});
  }
  waits.push_back({stop_watching_->fd, POLLIN, 0});
  while (true) {
    if (::poll(waits.data(), waits.size(), -1) <= 0) continue;
    if (waits.back().revents != 0) return;
    for (size_t i = 0; i < parts_.size(); ++i) {
      DaemonProcess& process = *parts_[i].process;
      if (waits[i].revents == 0) continue;
      const DaemonNotice notice = process.next_notice();
      if (notice == DaemonNotice::kFailed) {
        const std::string message = process.read_error_message();
        exit_with({exit_error(parts_[i].name, process.wait()).code, message});
      }
      if (notice != DaemonNotice::kExited) continue;
      exit_with({Code::kUnavailable, "the local " + parts_[i].name + " process " +
                                         process.wait().describe() + "; run the same command " +
                                         (options_.has_nodes ? "to resume" : "again")});
    }
  }
}

}  // namespace muster::cli
