#include "cli/local/daemon_process.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

namespace muster::cli {
namespace {

constexpr const char* kRunningImage = "/proc/self/exe";
constexpr size_t kMaxHintBytes = size_t{64} << 10;

int parent_notice_fd = -1;

Error cannot_start(const std::string& name, const std::string& why) {
  return {Code::kFailed, "cannot start the " + name + ": " + why};
}

}  // namespace

void add_notice_flag(CLI::App& command) {
  command
      .add_option_function<int>("--notice_fd",
                                [](int fd) {
                                  // It must close with this process, not with its children.
                                  if (::fcntl(fd, F_SETFD, FD_CLOEXEC) == 0) parent_notice_fd = fd;
                                })
      ->group("");
}

bool has_supervisor() { return parent_notice_fd >= 0; }

void notify_parent(DaemonNotice notice) {
  if (parent_notice_fd < 0) return;
  [[maybe_unused]] const ssize_t written = ::write(parent_notice_fd, &notice, 1);
}

Error send_error_to_parent(Error error) {
  if (!has_supervisor()) return error;
  const std::string notice = static_cast<char>(DaemonNotice::kFailed) + error.message;
  if (::write(parent_notice_fd, notice.data(), notice.size()) > 0) error.message.clear();
  return error;
}

HintReceiver::HintReceiver(std::function<void(const std::string&)> take) {
  if (!has_supervisor()) return;
  thread_ = std::thread([take = std::move(take)] {
    std::string hint(kMaxHintBytes, '\0');
    const ssize_t size = ::recv(parent_notice_fd, hint.data(), hint.size(), MSG_WAITALL);
    if (size > 0) take(hint.substr(0, static_cast<size_t>(size)));
  });
}

HintReceiver::~HintReceiver() {
  if (!thread_.joinable()) return;
  ::shutdown(parent_notice_fd, SHUT_RD);
  thread_.join();
}

const Path& own_program() {
  static const Path program = [] {
    std::error_code error;
    const Path path = std::filesystem::read_symlink(kRunningImage, error);
    return error ? Path(kRunningImage) : path;
  }();
  return program;
}

Result<std::unique_ptr<DaemonProcess>> DaemonProcess::start(
    std::vector<std::string> arguments, const std::map<std::string, std::string>& variables) {
  const std::string name = arguments.front();
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(cannot_start(name, std::strerror(errno)));
  Descriptor reader(ends[0]);
  const Descriptor writer(ends[1]);
  // An upgrade may have removed the program's file.
  const bool is_installed = ::access(own_program().c_str(), X_OK) == 0;
  arguments.insert(arguments.begin(), is_installed ? own_program().c_str() : kRunningImage);
  arguments.push_back("--notice_fd=" + std::to_string(writer.fd));
  // Ctrl-C reaches only the parent, which decides the order of the shutdown.
  auto child = ChildProcess::start({.arguments = std::move(arguments),
                                    .variables = {variables.begin(), variables.end()},
                                    .descriptors = {{STDIN_FILENO, kNullDevice},
                                                    {STDOUT_FILENO, kNullDevice},
                                                    {writer.fd, writer.fd}},
                                    .group = ProcessGroup::kOwn,
                                    .dies_with_parent = true});
  if (!child) return fail(cannot_start(name, child.error().message));
  return std::unique_ptr<DaemonProcess>(new DaemonProcess(*std::move(child), std::move(reader)));
}

DaemonNotice DaemonProcess::next_notice() const {
  DaemonNotice notice = DaemonNotice::kExited;
  while (::read(notices_.fd, &notice, 1) < 0 && errno == EINTR) {
  }
  return notice;
}

std::string DaemonProcess::read_error_message() const {
  std::string message;
  for (DaemonNotice byte = next_notice(); byte != DaemonNotice::kExited; byte = next_notice())
    message += static_cast<char>(byte);
  return message;
}

bool DaemonProcess::wait_for(DaemonNotice wanted) const {
  while (true) {
    const DaemonNotice notice = next_notice();
    if (notice == wanted || notice == DaemonNotice::kExited) return notice == wanted;
  }
}

bool DaemonProcess::has_sent(DaemonNotice wanted) const {
  std::array<DaemonNotice, 16> unread{};
  return ::recv(notices_.fd, unread.data(), unread.size(), MSG_PEEK | MSG_DONTWAIT) > 0 &&
         std::ranges::count(unread, wanted) > 0;
}

void DaemonProcess::send_hint(const std::string& hint) const {
  if (hint.size() <= kMaxHintBytes)
    ::send(notices_.fd, hint.data(), hint.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  ::shutdown(notices_.fd, SHUT_WR);
}

Error exit_error(const std::string& name, const ChildExit& exit) {
  for (const Code code : {Code::kInvalidArgument, Code::kUnsupported, Code::kUnavailable,
                          Code::kTryLater, Code::kPermission, Code::kDisk}) {
    if (exit_code(code) == exit.code) return {code, ""};
  }
  return {Code::kFailed, "the " + name + " " + exit.describe()};
}

}  // namespace muster::cli
