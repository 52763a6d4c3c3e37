#pragma once

#include <poll.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/child_process.h"
#include "base/file.h"
#include "base/gpu/visible_cards.h"
#include "base/json.h"
#include "base/result.h"
#include "io/engine/process_control.h"

namespace muster::io {

// A running `muster-engine serve` and the socket to it (docs/internals/engine-protocol.md).
// Destroying the object kills the process and its own children, and waits for the process.
class EngineChild {
 public:
  struct Limits {
    bool low_priority = false;  // See lower_priority().
    uint64_t memory_bytes = 0;  // The engine plans its caches to fit; 0: no limit.
    Path cache_folder{};  // For compiled kernels, in a DiskBudget's folder; empty: the default.
  };

  // `engine` is a name in kEngines. kFailed if the program cannot be started.
  static Result<std::unique_ptr<EngineChild>> start(const Path& program, const std::string& engine,
                                                    const Limits& limits,
                                                    const CardVariables& cards = {});
  ~EngineChild();

  // Queues a message. It never blocks: a busy engine reads only between batches, and its progress
  // must be received meanwhile.
  void send(const Json& message);

  // Sends what is queued and waits for one message. Returns nothing after `timeout`, or as soon as
  // `wake_fd` is readable. kFailed if the child has exited or sent an invalid frame.
  Result<std::optional<Json>> receive(std::chrono::milliseconds timeout, int wake_fd);

  // After receive() has failed: whether an assertion, a bad address or a division ended the
  // process, rather than another program or the kernel's lack of memory. Waits for at most a
  // second.
  [[nodiscard]] bool has_crashed() const;
  // Likewise, the signal that ended it, or 0.
  [[nodiscard]] int fatal_signal() const;

  // kFailed if the child has allocated more than its limit.
  [[nodiscard]] Status check_memory() const;
  // Whether it has low priority, and other programs have kept it from running since the last call.
  bool is_starved() { return limits_.low_priority && probe_.is_starved(); }
  bool has_load_advanced() { return load_probe_.has_advanced(); }

  // For a poll() that returns when receive() has something to do.
  [[nodiscard]] pollfd poll_request() const;

 private:
  EngineChild(ChildProcess process, Descriptor socket, const Limits& limits)
      : socket_(std::move(socket)),
        process_(std::move(process)),
        limits_(limits),
        probe_(process_.pid()),
        load_probe_(process_.pid()) {}
  void flush();

  const Descriptor socket_;
  ChildProcess process_;
  const Limits limits_;
  StarvationProbe probe_;
  LoadProbe load_probe_;
  std::string unsent_;
};

}  // namespace muster::io
