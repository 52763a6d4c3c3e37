#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "roles/role.h"

namespace muster::roles::coordinator {

// Schedules another attempt at a command that failed with kTryLater, with exponential backoff.
class Retry {
 public:
  static constexpr Duration kFirstDelay = seconds(2), kMaxDelay = seconds(60);

  void on_failure(Instant now, std::string reason) {
    reason_ = std::move(reason);
    due_ = now + delay_;
    delay_ = std::min<Duration>(2 * delay_, kMaxDelay);
  }

  // True once per failure, when its delay has passed.
  [[nodiscard]] bool take_due(Instant now, Effects& effects) {
    if (!due_) return false;
    if (now < *due_) {
      effects.wake_by(*due_);
      return false;
    }
    due_.reset();
    return true;
  }

  // Of the last failure; empty if there was none.
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  std::string reason_;
  std::optional<Instant> due_;
  Duration delay_ = kFirstDelay;
};

}  // namespace muster::roles::coordinator
