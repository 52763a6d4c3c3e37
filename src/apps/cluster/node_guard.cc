#include "apps/cluster/node_guard.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <thread>

#include "base/child_process.h"
#include "base/digest.h"
#include "base/signals.h"
#include "cli/cluster/node_messages.h"
#include "cli/local/daemon_process.h"

namespace muster::apps {
namespace {

using GuardClock = std::chrono::steady_clock;

constexpr const char* kNodeFolderPrefix = "muster-node-";
constexpr size_t kMaxOrdersBytes = size_t{1} << 20;

// /tmp is often memory, and too small for weights.
Path node_scratch() {
  const char* named = std::getenv("TMPDIR");
  if (named != nullptr && *named == '/') return named;
  return ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

// Its descriptor is -1 unless the folder is this user's, and no living guard has it.
Descriptor lock_node_folder(const Path& folder) {
  Descriptor lock(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status {};
  if (::fstat(lock.fd, &status) != 0 || status.st_uid != ::geteuid() ||
      ::flock(lock.fd, LOCK_EX | LOCK_NB) != 0)
    return Descriptor(-1);
  return lock;
}

// Nodes may share the scratch folder, but not their locks, so a name begins with the host's.
std::string own_node_folder_prefix() {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  return kNodeFolderPrefix + sha256(host.data()).hex().substr(0, 6) + "-";
}

void remove_abandoned_node_folders() {
  const std::string prefix = own_node_folder_prefix();
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator entry(node_scratch(), error), end;
       !error && entry != end; entry.increment(error)) {
    if (!entry->path().filename().string().starts_with(prefix)) continue;
    const Descriptor lock = lock_node_folder(entry->path());
    if (lock.fd >= 0) std::filesystem::remove_all(entry->path(), ignored);
  }
}

// The guard's end of the pipe.
class Lifeline {
 public:
  Lifeline() : signals_(block_ending_signals()) {}

  // It never blocks, because nobody may be reading.
  static void say(const cli::NodeMessage& message) {
    pollfd output{STDOUT_FILENO, POLLOUT, 0};
    if (::poll(&output, 1, 0) != 1) return;
    const std::string line = cli::node_line(message);
    [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, line.data(), line.size());
  }

  // Waits a moment for input. False if the other side has gone, or a signal has arrived.
  bool holds() {
    constexpr int kPollMs = 100;
    if (GuardClock::now() - said_at_ >= cli::kNodeHeartbeat) {
      say({cli::NodeSays::kAlive, ""});
      said_at_ = GuardClock::now();
    }
    std::array<pollfd, 2> waits{{{STDIN_FILENO, POLLIN, 0}, {signals_.fd, POLLIN, 0}}};
    if (::poll(waits.data(), waits.size(), kPollMs) <= 0)
      return GuardClock::now() - heard_at_ < cli::kNodeSilence;
    std::array<char, 4096> piece{};
    const ssize_t size =
        waits[1].revents != 0 ? 0 : ::read(STDIN_FILENO, piece.data(), piece.size());
    if (size <= 0) return false;
    if (!has_orders()) input_.append(piece.data(), static_cast<size_t>(size));
    heard_at_ = GuardClock::now();
    return input_.size() <= kMaxOrdersBytes;
  }

  [[nodiscard]] bool has_orders() const { return input_.find('\n') != std::string::npos; }
  [[nodiscard]] Result<Json> orders() const { return parse_json(input_, kMaxOrdersBytes); }

 private:
  static int block_ending_signals() {
    const sigset_t signals = ending_signals();
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    return ::signalfd(-1, &signals, SFD_CLOEXEC);
  }

  Descriptor signals_;
  std::string input_;
  GuardClock::time_point heard_at_ = GuardClock::now(), said_at_ = heard_at_;
};

Result<ChildProcess> start_guarded_worker(const Json& orders, const Path& folder) {
  for (const auto& [name, hex] : get_or_null(orders, "files").items()) {
    MUSTER_TRY(const std::string bytes, from_hex(hex.get<std::string>()));
    MUSTER_TRY_STATUS(write_file_atomically(folder / name, bytes));
  }
  // Whatever an engine unpacks there goes with the folder. A token would replace the certificate.
  ChildOptions worker{
      .arguments = {cli::own_program().string(), "worker", "--state_dir=" + folder.string()},
      .variables = {{"TMPDIR", folder.string()}, {"MUSTER_TOKEN", {}}, {"MUSTER_SERVER", {}}},
      .descriptors = {{STDIN_FILENO, kNullDevice}},
      .group = ProcessGroup::kOwn,
      .dies_with_parent = true};
  for (const Json& flag : get_or_null(orders, "flags"))
    worker.arguments.push_back(flag.get<std::string>());
  for (const auto& [name, value] : get_or_null(orders, "variables").items())
    worker.variables[name] = value.get<std::string>();
  if (const std::string host = get_string(orders, "direct_host").value_or(""); !host.empty()) {
    const char* others = std::getenv("no_proxy");
    if (others == nullptr) others = std::getenv("NO_PROXY");
    worker.variables["no_proxy"] = host + "," + (others != nullptr ? others : "");
  }
  return ChildProcess::start(worker);
}

// Orphans become this process's children. One that is stuck in the kernel is not waited for.
void kill_orphans() {
  const Path list = "/proc/thread-self/children";
  const auto give_up_at = GuardClock::now() + std::chrono::seconds(2);
  while (::waitpid(-1, nullptr, WNOHANG) >= 0 && GuardClock::now() < give_up_at) {
    std::istringstream children(read_file(list, kMaxOrdersBytes).value_or(""));
    for (pid_t child = 0; children >> child;) ::kill(child, SIGKILL);
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
}

// Returns the worker's exit code, or -1 if it was killed.
Result<int> run_guarded_worker(Lifeline& lifeline, const Path& folder) {
  MUSTER_TRY(const Json orders, lifeline.orders());
  MUSTER_TRY(ChildProcess worker, start_guarded_worker(orders, folder));
  while (!worker.try_wait() && lifeline.holds()) {
  }
  ::kill(-worker.pid(), SIGKILL);
  const int code = worker.wait().code;
  kill_orphans();
  return code;
}

Result<int> run_in_private_folder(Lifeline& lifeline) {
  // A guard that starts beside this one may delete the folder before it is locked.
  while (true) {
    std::string folder = node_scratch() / (own_node_folder_prefix() + "XXXXXX");
    if (::mkdtemp(folder.data()) == nullptr) return fail(Code::kDisk, std::strerror(errno));
    const Descriptor lock(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    ::flock(lock.fd, LOCK_EX);
    if (::access(folder.c_str(), F_OK) != 0) continue;
    Result<int> code = run_guarded_worker(lifeline, folder);
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
    return code;
  }
}

}  // namespace

int guard_node() {
  ::setsid();
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::signal(SIGPIPE, SIG_IGN);
  Lifeline lifeline;
  remove_abandoned_node_folders();
  Lifeline::say({cli::NodeSays::kReady, ""});
  while (!lifeline.has_orders()) {
    if (!lifeline.holds()) return 0;
  }
  const Result<int> code = run_in_private_folder(lifeline);
  if (code) {
    Lifeline::say({cli::NodeSays::kExit, std::to_string(*code)});
  } else if (code.error().code == Code::kDisk) {
    // The error would name another folder at each attempt.
    Lifeline::say(
        {cli::NodeSays::kRefused, "cannot write to " + node_scratch().string() +
                                      "; set TMPDIR on it to a folder that exists and has room"});
  } else {
    Lifeline::say({cli::NodeSays::kRefused, "cannot start a worker: " + code.error().message});
  }
  return 0;
}

}  // namespace muster::apps
