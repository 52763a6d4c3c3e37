#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/time.h"

namespace muster::roles {

// The slowest link with which a storage node must work.
constexpr size_t kFloorBytesPerSecond = 16 << 10;

// How far `bytes` move a deadline, on a link that so many transfers share. At most kMostTransfers
// count, and a quarter of the floor is left for round trips and envelopes. A trickle therefore
// falls behind.
constexpr size_t kMostTransfers = 4;
Duration time_earned(size_t bytes, size_t transfers);

// A transfer with a storage node that has had more to carry than it could, without a break.
struct Backlog {
  std::string store;
  Duration lasted{};
  uint64_t bytes = 0;  // That it carried in that time.

  // If this shows a slow link, its bytes per second, rounded up to a power of two so that a message
  // about it seldom changes. Otherwise 0.
  [[nodiscard]] uint32_t slow_rate() const;
};

// How many bytes of one transfer may be in flight. All messages of a node share one connection, so
// bytes beyond what the link carries only delay heartbeats, acknowledgements and other transfers.
//
// The window follows the time that a reply takes: it grows up to fourfold in a round trip, and is
// cut back to what arrives within the allowed delay. The idea is that of LEDBAT (RFC 6817).
//
// Each feed, copy and writer has a window. While a job runs, a copy of finished runs adds about 0.1
// s of queueing. A reader names its limit in Subscribe.max_bytes. After 2 s without a reply it asks
// for only 2 KiB, so batches that are still on their way are not sent again. A second request
// (Subscribe.follows) continues a reply of several batches without a pause.
class LinkWindow {
 public:
  static constexpr size_t kMinBytes = kFloorBytesPerSecond;
  static constexpr Duration kMaxDelay = seconds(3);  // Well within the 8 s that are silence.

  // The state when something was sent or requested.
  struct Mark {
    Instant at{};
    uint64_t delivered = 0;
    size_t window = 0;
  };

  explicit LinkWindow(size_t max_bytes) : max_bytes_(max_bytes) {}

  [[nodiscard]] Mark mark(Instant now) const { return {now, delivered_, bytes_}; }
  void note_delivered(size_t bytes) { delivered_ += bytes; }
  // What was sent at `sent` has been delivered. A transfer that yields to others passes the time
  // for which it may make them queue. It yields only while it gets the floor.
  void adapt(Instant now, const Mark& sent, Duration max_queue = kMaxDelay);
  // Something found no room on the way.
  void halve();

  [[nodiscard]] size_t bytes() const { return bytes_; }
  [[nodiscard]] uint64_t delivered() const { return delivered_; }
  // The shortest so far, and kMaxDelay at most.
  [[nodiscard]] Duration round_trip() const { return round_trip_; }
  // How long so many bytes take at the latest rate, which counts as the floor at least.
  [[nodiscard]] Duration time_for(size_t bytes) const;

 private:
  size_t max_bytes_;
  size_t bytes_ = kMinBytes;
  uint64_t delivered_ = 0;
  Duration round_trip_ = kMaxDelay;
  double bytes_per_second_ = kFloorBytesPerSecond;
};

}  // namespace muster::roles
