#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::io {

// A running `muster-engine serve` and the socket to it (docs/internals/engine-protocol.md).
// Destroying the object kills the process and waits for it. Only kill() is thread-safe.
class EngineChild {
 public:
  // `engine` is "native" or "transformers". kFailed if the program cannot be started.
  static Result<std::unique_ptr<EngineChild>> start(const Path& program, const std::string& engine);
  ~EngineChild();
  EngineChild(const EngineChild&) = delete;
  EngineChild& operator=(const EngineChild&) = delete;

  // Queues a message. It never blocks: a busy engine reads only between batches, and its progress
  // must be received meanwhile.
  void send(const Json& message);

  // Sends what is queued and waits for one message. Returns nothing after `timeout`, or as soon as
  // `wake_fd` is readable. kFailed if the child has exited or sent an invalid frame.
  Result<std::optional<Json>> receive(std::chrono::milliseconds timeout, int wake_fd);

  void kill() const;

 private:
  EngineChild(int pid, int socket) : pid_(pid), socket_(socket) {}
  void flush();

  const int pid_;
  const Descriptor socket_;
  std::string unsent_;
};

}  // namespace muster::io
