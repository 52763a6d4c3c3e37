#pragma once

#include <algorithm>
#include <cstddef>

#include "base/time.h"
#include "roles/link_window.h"

namespace muster::roles::coordinator {

// Whether a storage node feeds its records fast enough. Its link also carries other feeds, copies
// and its own answers, and each of them may queue a record of 64 KiB ahead of this feed. A node
// that keeps replying may therefore fall further behind than one that is silent.
class FeedDeadline {
 public:
  // About what those records take on the slowest link.
  static constexpr Duration kQueueAllowance = seconds(24);

  FeedDeadline() = default;
  explicit FeedDeadline(Instant now) : replied_(now), earned_(now) {}

  // Any Feed from the node, even a repeated or an empty one.
  void on_reply(Instant now) { replied_ = now; }
  // The next batch, with so many bytes of records. A coordinator cannot tell how many transfers
  // share the node's link.
  void on_batch(Instant now, size_t bytes, bool at_end) {
    earned_ = at_end ? now : std::min(now, earned_ + time_earned(bytes, kMostTransfers));
  }

  // How far the feed is behind the slowest allowed rate.
  [[nodiscard]] Duration lag(Instant now) const { return now - earned_; }
  [[nodiscard]] Instant due(Duration patience) const {
    return std::min(replied_, earned_ + kQueueAllowance) + patience;
  }

 private:
  Instant replied_{}, earned_{};
};

}  // namespace muster::roles::coordinator
