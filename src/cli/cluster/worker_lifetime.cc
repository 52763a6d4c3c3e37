#include "cli/cluster/worker_lifetime.h"

#include <algorithm>
#include <utility>

namespace muster::cli {

WorkerLifetime::Verdict WorkerLifetime::check(Instant now, const Activity& activity) {
  const Duration passed = now - std::exchange(checked_, now);
  if (!activity.is_connected || !activity.is_busy) idle_ += passed;
  if (std::exchange(answers_, activity.answers) != activity.answers) idle_ = {};
  if (activity.is_connected) stage_ = answers_ > 0 ? WorkerStage::kWorked : WorkerStage::kConnected;

  // A short allocation still computes for three quarters of its time.
  constexpr Duration kExitTime = seconds(10);
  const auto& total = limits_.total;
  const bool is_late =
      total && now - start_ >= *total - std::min(limits_.drain + kExitTime, *total / 4);
  const Duration timeout =
      std::min(limits_.connect.value_or(Duration::max()),
               limits_.idle ? std::min(*limits_.idle, kConnectTimeout) : Duration::max());
  if (stage_ == WorkerStage::kSubmitted && (is_late || idle_ >= timeout)) {
    stage_ = WorkerStage::kUnreachable;
    return Verdict::kUnreachable;
  }
  if (is_late) return Verdict::kOutOfTime;
  return limits_.idle && idle_ >= *limits_.idle ? Verdict::kIdle : Verdict::kStay;
}

}  // namespace muster::cli
