#include "roles/link_window.h"

#include <algorithm>
#include <bit>

namespace muster::roles {

Duration time_earned(size_t bytes, size_t transfers) {
  constexpr double kUsableBytesPerSecond = 0.75 * kFloorBytesPerSecond;
  const size_t shares = std::clamp<size_t>(transfers, 1, kMostTransfers);
  return from_seconds(static_cast<double>(bytes * shares) / kUsableBytesPerSecond);
}

// Above 1 MiB/s the limit is more likely a processor.
uint32_t Backlog::slow_rate() const {
  if (lasted < seconds(10) || bytes == 0) return 0;
  const uint64_t rate = bytes / static_cast<uint64_t>(lasted / seconds(1));
  return rate < 1 << 20 ? static_cast<uint32_t>(std::bit_ceil(rate + 1)) : 0;
}

void LinkWindow::adapt(Instant now, const Mark& sent, Duration max_queue) {
  constexpr double kFloor = kFloorBytesPerSecond;
  const Duration took = std::max<Duration>(now - sent.at, milliseconds(1));
  const auto arrived = static_cast<double>(delivered_ - sent.delivered);
  const double rate = arrived / to_seconds(took);
  round_trip_ = std::min(round_trip_, took);
  // A few bytes that come quickly say nothing about the link.
  if (rate > bytes_per_second_ || took > seconds(1)) bytes_per_second_ = std::max(rate, kFloor);
  const Duration allowed = rate < kFloor ? kMaxDelay : std::min(kMaxDelay, round_trip_ + max_queue);
  const double scaled = static_cast<double>(sent.window) * to_seconds(allowed) / to_seconds(took);
  const double fits = std::min(scaled, rate * to_seconds(kMaxDelay));
  const auto before = static_cast<double>(bytes_);
  const double next =
      took > allowed ? std::min(before, fits) : std::max(before, std::min(fits, 4 * arrived));
  bytes_ = std::clamp(static_cast<size_t>(next), kMinBytes, max_bytes_);
}

void LinkWindow::halve() { bytes_ = std::max(bytes_ / 2, kMinBytes); }

Duration LinkWindow::time_for(size_t bytes) const {
  return from_seconds(static_cast<double>(bytes) / bytes_per_second_);
}

}  // namespace muster::roles
