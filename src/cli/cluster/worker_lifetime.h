#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"
#include "cli/cluster/worker_slot.h"

namespace muster::cli {

// Decides when a short-lived worker exits. Pure.
class WorkerLifetime {
 public:
  // For the first connection of a worker with an idle limit, unless that limit is shorter.
  static constexpr Duration kConnectTimeout = seconds(60);

  struct Limits {
    std::optional<Duration> idle, total;
    Duration drain{};                   // The time that finishing the leases may take.
    std::optional<Duration> connect{};  // For the first connection, if it must come sooner.
    [[nodiscard]] bool any() const { return idle || total || connect; }
  };
  struct Activity {
    bool is_connected = false;
    bool is_busy = false;  // It holds a lease or loads a model.
    uint64_t answers = 0;  // Since the start.
  };
  enum class Verdict { kStay, kIdle, kOutOfTime, kUnreachable };

  WorkerLifetime(const Limits& limits, Instant start)
      : limits_(limits), start_(start), checked_(start) {}

  // Idle time is the time since the last answer in which the worker was not both connected and
  // busy. Repeated failures to load a model therefore do not keep a worker alive.
  [[nodiscard]] Verdict check(Instant now, const Activity& activity);
  [[nodiscard]] WorkerStage stage() const { return stage_; }

 private:
  Limits limits_;
  Instant start_, checked_;
  Duration idle_{};
  uint64_t answers_ = 0;
  WorkerStage stage_ = WorkerStage::kSubmitted;
};

}  // namespace muster::cli
