#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/child_process.h"
#include "base/file.h"
#include "base/result.h"

// Daemons as child processes, for `muster up` and `muster run --local`.
namespace muster::cli {

// What a daemon reports to the process that started it, as one byte on a socket.
enum class DaemonNotice : char {
  kExited = 0,       // The socket has closed.
  kRunning = 'r',    // Startup has succeeded. A server or website now accepts connections.
  kConnected = 'c',  // The server has admitted this node. Sent again after each reconnection.
  kReplaced = 'x',   // Another server has taken over the pool.
  kFailed = 'f',     // The rest of the socket is an error message, which the parent prints.
};

// The child's side: declares the hidden flag that names the socket.
void add_notice_flag(CLI::App& command);
// Does nothing without that flag. Safe from any thread.
void notify_parent(DaemonNotice notice);
// Sends kFailed. Returns the error without its message, unless there is no parent to print it.
Error send_error_to_parent(Error error);
// Whether that flag was given.
bool has_supervisor();

// Waits on its own thread for the parent's DaemonProcess::send_hint(), and passes it to `take`.
class HintReceiver {
 public:
  explicit HintReceiver(std::function<void(const std::string&)> take);
  ~HintReceiver();

 private:
  std::thread thread_;
};

// The path of this program when the function was first called.
const Path& own_program();

// This program, run as a child in its own process group and with this process's stderr. The kernel
// kills it when the thread that started it ends, so it cannot outlive a parent that is killed.
// Destroying the object kills it too. A daemon has everything that it confirmed on disk.
class DaemonProcess {
 public:
  // `arguments` begin with the command, such as "server". `variables` replace those of this
  // process. kFailed: the system has no room for another process.
  static Result<std::unique_ptr<DaemonProcess>> start(
      std::vector<std::string> arguments, const std::map<std::string, std::string>& variables);

  // Readable when next_notice() would not block.
  [[nodiscard]] int notice_fd() const { return notices_.fd; }
  [[nodiscard]] DaemonNotice next_notice() const;
  // After kFailed. Blocks until the child exits.
  [[nodiscard]] std::string read_error_message() const;
  // Blocks until this notice arrives. False if the child exits first.
  [[nodiscard]] bool wait_for(DaemonNotice wanted) const;
  // Whether it is among the notices that have arrived and are unread.
  [[nodiscard]] bool has_sent(DaemonNotice wanted) const;

  // Never blocks. Only the first hint is delivered, and only if it has at most 64 KiB.
  void send_hint(const std::string& hint) const;

  void send_signal(int signal) const { child_.send_signal(signal); }
  ChildExit wait() { return child_.wait(); }

 private:
  DaemonProcess(ChildProcess child, Descriptor notices)
      : notices_(std::move(notices)), child_(std::move(child)) {}

  Descriptor notices_;
  ChildProcess child_;
};

// An error with the same exit code as the daemon `name`. It has no message if the daemon has
// printed its own.
Error exit_error(const std::string& name, const ChildExit& exit);

}  // namespace muster::cli
