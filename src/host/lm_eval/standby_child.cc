#include "host/lm_eval/standby_child.h"

#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <mutex>
#include <utility>

namespace muster::host {
namespace {

// The child waits twice as long, so it does not exit just as it gets a step.
constexpr std::chrono::minutes kMaxStandbyAge{5};

struct StandbyChild {
  ChildOptions options;
  ChildProcess process;
  Descriptor socket;
  std::chrono::steady_clock::time_point started;

  [[nodiscard]] bool is_usable_for(const ChildOptions& wanted) {
    return options.arguments.front() == wanted.arguments.front() &&
           options.variables == wanted.variables &&
           std::chrono::steady_clock::now() - started < kMaxStandbyAge && !process.try_wait();
  }
};

std::mutex standby_mutex;
std::optional<StandbyChild> standby_child;

}  // namespace

void start_standby_child(ChildOptions options) {
  const std::scoped_lock lock(standby_mutex);
  if (standby_child && standby_child->is_usable_for(options)) return;
  standby_child.reset();
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return;
  Descriptor ours(ends[0]);
  const Descriptor theirs(ends[1]);
  options.arguments.emplace_back("standby");
  options.descriptors = {
      {STDIN_FILENO, theirs.fd}, {STDOUT_FILENO, kNullDevice}, {STDERR_FILENO, kNullDevice}};
  auto process = ChildProcess::start(options);
  if (!process) return;
  standby_child.emplace(StandbyChild{std::move(options), *std::move(process), std::move(ours),
                                     std::chrono::steady_clock::now()});
}

std::optional<ChildProcess> wake_standby_child(const ChildOptions& options, const std::string& step,
                                               const Path& folder) {
  const std::scoped_lock lock(standby_mutex);
  if (!standby_child || !standby_child->is_usable_for(options)) return std::nullopt;
  // The child sends a greeting once it waits for its step.
  const int socket = standby_child->socket.fd;
  if (char greeting = 0; ::recv(socket, &greeting, 1, MSG_DONTWAIT) != 1) return std::nullopt;
  const std::string order = step + " " + folder.string();
  std::optional<ChildProcess> woken;
  if (::send(socket, order.data(), order.size(), MSG_NOSIGNAL) == std::ssize(order)) {
    woken.emplace(std::move(standby_child->process));
  }
  standby_child.reset();
  return woken;
}

}  // namespace muster::host
