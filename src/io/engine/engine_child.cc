#include "io/engine/engine_child.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <vector>

#include <sys/wait.h>
#include <thread>
#include "base/byte_size.h"
#include "base/frame.h"
#include "wire/model/model_needs.h"

namespace muster::io {
namespace {

constexpr int kChildSocket = 3;

bool is_at_end(int socket) {
  char next = 0;
  return ::recv(socket, &next, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

}  // namespace

Result<std::unique_ptr<EngineChild>> EngineChild::start(const Path& program,
                                                        const std::string& engine,
                                                        const Limits& limits,
                                                        const CardVariables& cards) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return fail(Code::kFailed, std::string("socketpair: ") + std::strerror(errno));
  }
  Descriptor own_end(ends[0]);
  const Descriptor child_end(ends[1]);
  std::vector<std::string> words = {program.string(), "serve", "--fd",
                                    std::to_string(kChildSocket)};
  if (engine != kNativeEngine.name) words.insert(words.end(), {"--engine", engine});
  // The child gets its own process group, because Ctrl-C in a terminal is meant for the worker.
  // Low priority needs a whole session.
  ChildOptions options{
      .arguments = std::move(words),
      .descriptors = {{kChildSocket, child_end.fd}},
      .group = limits.low_priority ? ProcessGroup::kOwnSession : ProcessGroup::kOwn,
      .inherits_signals = true};
  options.variables.insert(cards.begin(), cards.end());
  if (limits.memory_bytes > 0) {  // engine::usable_memory() reads it.
    options.variables["MUSTER_ENGINE_MEMORY"] = std::to_string(limits.memory_bytes);
  }
  if (!limits.cache_folder.empty())
    options.variables["MUSTER_ENGINE_CACHE"] = limits.cache_folder.string();
  auto child = ChildProcess::start(options);
  if (!child) return fail(Code::kFailed, child.error().message);
  if (limits.low_priority) lower_priority(child->pid());
  return std::unique_ptr<EngineChild>(
      new EngineChild(*std::move(child), std::move(own_end), limits));
}

bool EngineChild::has_crashed() const {
  const int signal = fatal_signal();
  return signal == SIGABRT || signal == SIGSEGV || signal == SIGFPE;
}

// The process is not reaped, because the destructor still needs its id.
int EngineChild::fatal_signal() const {
  for (int tries = 0; tries < 100; ++tries) {
    siginfo_t info{};
    if (::waitid(P_PID, static_cast<id_t>(process_.pid()), &info, WEXITED | WNOHANG | WNOWAIT) != 0)
      break;
    if (info.si_pid != 0) return info.si_code == CLD_EXITED ? 0 : info.si_status;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return 0;
}

Status EngineChild::check_memory() const {
  if (limits_.memory_bytes == 0 || private_memory(process_.pid()) <= limits_.memory_bytes)
    return {};
  return fail(Code::kFailed, "the engine needed more than the " +
                                 format_bytes(limits_.memory_bytes) +
                                 " of memory that this machine lends (--memory)");
}

// vLLM's own children hold the GPU memory. The group's id stays reserved until its leader is
// reaped.
EngineChild::~EngineChild() {
  ::kill(-process_.pid(), SIGKILL);
  if (limits_.low_priority) release_memory(process_.pid());
}

pollfd EngineChild::poll_request() const {
  return {socket_.fd, static_cast<short>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT), 0};
}

void EngineChild::send(const Json& message) {
  unsent_ += encode_frame(message);
  flush();
}

// If the child has exited, the bytes are dropped and the next read reports it.
void EngineChild::flush() {
  const ssize_t sent =
      ::send(socket_.fd, unsent_.data(), unsent_.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (sent < 0 && (errno == EAGAIN || errno == EINTR)) return;
  unsent_.erase(0, sent < 0 ? unsent_.size() : static_cast<size_t>(sent));
}

Result<std::optional<Json>> EngineChild::receive(std::chrono::milliseconds timeout, int wake_fd) {
  while (true) {
    std::array<pollfd, 2> watched = {{poll_request(), {wake_fd, POLLIN, 0}}};
    if (::poll(watched.data(), watched.size(), static_cast<int>(timeout.count())) <= 0) break;
    if ((watched[0].revents & POLLOUT) != 0) flush();
    if ((watched[0].revents & ~POLLOUT) != 0) {
      auto message = read_frame(socket_.fd);
      if (message && *message) return message;
      if (!message && message.error().code == Code::kDataLoss && !is_at_end(socket_.fd)) {
        return fail(Code::kFailed,
                    "the engine sent an invalid message: " + message.error().message);
      }
      return fail(Code::kFailed, "the engine crashed or was killed (out of memory?)");
    }
    if (watched[1].revents != 0) break;
  }
  return std::optional<Json>();
}

}  // namespace muster::io
