#include "cli/serve/endpoint_process.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <thread>

#include "base/child_process.h"
#include "base/python_program.h"
#include "base/signals.h"
#include "cli/local/daemon_process.h"

namespace muster::cli {
namespace {

// The program stops when this socket reaches its end, and writes one byte once it serves.
constexpr int kEndpointControlFd = 3;

// Never destroyed, because the signal thread may read it while the program exits.
struct EndpointControl {
  std::mutex mutex;
  int fd = -1;  // Negative unless the endpoint runs.

  void set(int value) {
    const std::lock_guard lock(mutex);
    fd = value;
  }
};
EndpointControl& endpoint_control() {
  static auto* const control = new EndpointControl;
  return *control;
}

void pass_signal_to_endpoint(const siginfo_t& signal) {
  EndpointControl& control = endpoint_control();
  const std::lock_guard lock(control.mutex);
  if (control.fd < 0) ::_exit(exit_code(Code::kInterrupted));
  // A terminal sends Ctrl-C to the endpoint and the harness too, and the harness decides.
  if (signal.si_signo != SIGINT || signal.si_code != SI_KERNEL) ::shutdown(control.fd, SHUT_WR);
}

}  // namespace

Result<Path> find_endpoint_program() {
  const FoundProgram found = find_python_program({"muster-serve", "MUSTER_SERVE", "transformers"});
  if (!found.program.empty()) return found.program;
  return fail(Code::kUnsupported,
              "'muster serve' needs muster's Python package with the extra [serve]" +
                  (found.conflict.empty() ? "" : " (" + found.conflict + ")") +
                  "; install it with './dev install --extras serve'");
}

void watch_signals_for_endpoint() {
  const sigset_t set = ending_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  std::thread([set] {
    while (true) {
      if (siginfo_t signal{}; ::sigwaitinfo(&set, &signal) > 0) pass_signal_to_endpoint(signal);
    }
  }).detach();
}

Result<int> run_endpoint(const Path& program, Json settings, const std::string& api_key,
                         const std::vector<std::string>& harness) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return fail(Code::kFailed, std::string("cannot start the endpoint: ") + std::strerror(errno));
  }
  const Descriptor ours(ends[0]), theirs(ends[1]);
  settings["bin"] = own_program().parent_path().string();
  settings["control_fd"] = kEndpointControlFd;
  ChildOptions options{
      .arguments = {program.string(), settings.dump(-1, ' ', true, Json::error_handler_t::replace)},
      .descriptors = {{kEndpointControlFd, theirs.fd}}};
  if (!api_key.empty()) options.variables["MUSTER_API_KEY"] = api_key;
  options.arguments.insert(options.arguments.end(), harness.begin(), harness.end());
  MUSTER_TRY(ChildProcess child, ChildProcess::start(options));
  endpoint_control().set(ours.fd);
  const ChildExit exit = child.wait();
  endpoint_control().set(-1);
  char notice = 0;
  if (exit.signal == 0 && ::recv(ours.fd, &notice, 1, MSG_DONTWAIT) == 1) return exit.code;
  if (exit.code == exit_code(Code::kInterrupted)) return fail(Code::kInterrupted, "");
  return fail(exit_error("endpoint", exit));
}

}  // namespace muster::cli
