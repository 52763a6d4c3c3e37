#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "roles/feed_batch.h"
#include "wire/records/run_key.h"

namespace muster::roles::storage {

// How many bytes a member has sent to the joiner. The server extends the joiner's deadline by them,
// so a joiner must not be able to raise them for ever by asking for the same records. Each counts
// twice at most, which lets a joiner that restarts begin again once.
class SentCopy {
 public:
  // `since` is the view in which the joiner joined.
  explicit SentCopy(uint64_t since = 0) : since_(since) {}

  void note(const pb::Feed& feed) {
    const size_t bytes = record_bytes(feed);
    if (bytes == 0 || feed.picked()) return;
    uint64_t& furthest = furthest_[run_key(feed)];
    all_bytes_ += bytes;
    if (feed.from() >= furthest) new_bytes_ += bytes;
    furthest = std::max(furthest, feed.next());
  }

  [[nodiscard]] uint64_t since() const { return since_; }
  [[nodiscard]] uint64_t bytes() const { return std::min(all_bytes_, 2 * new_bytes_); }

 private:
  uint64_t since_;
  uint64_t all_bytes_ = 0, new_bytes_ = 0;
  std::map<RunKey, uint64_t> furthest_;  // Cursors.
};

}  // namespace muster::roles::storage
