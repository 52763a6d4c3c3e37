#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace muster::cli {

struct BatchJob {
  enum class Phase {
    kPending,
    kRunning,
    kCompleting,  // Its processes may still exist.
    kStopped,     // By the user or the scheduler: cancelled, preempted or out of time.
    kExited,      // With code 0.
    kFailed,
  };
  std::string id;
  Phase phase = Phase::kPending;
  std::string state, reason;  // In the scheduler's words, for messages.
  bool is_hopeless = false;   // It was accepted, but stays pending unless a limit is raised.
  std::string advice{};       // Set if it may stay pending until a person acts.
  // Why it has failed, with the node's name and the remedy, if the queue can tell. With
  // kUnavailable or kTryLater, another attempt may succeed although nobody acts.
  std::optional<Error> failure{};

  [[nodiscard]] bool has_ended() const { return phase > Phase::kCompleting; }
};

// The way in which a WorkerFleet borrows machines. Each job is one worker. Calls block, and errors
// quote the scheduler.
class BatchQueue {
 public:
  virtual ~BatchQueue() = default;
  // Submits the worker of this slot, and returns the job's id. kUnavailable: the queue is closed
  // for now.
  virtual Result<std::string> submit(size_t slot) = 0;
  // Jobs that have ended stay in the list for a time that the scheduler chooses.
  virtual Result<std::vector<BatchJob>> list() = 0;
  virtual Status cancel(const std::vector<std::string>& ids) = 0;
  // Cancels all jobs.
  virtual Status close() = 0;
};

}  // namespace muster::cli
