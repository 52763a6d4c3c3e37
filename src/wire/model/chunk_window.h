#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace muster::wire {

// How many chunks a transfer of shared weights keeps in flight. The window grows while replies are
// quick, and halves after a setback. On a slow link it stays at 1, so that no chunk misses its
// deadline behind others.
//
// With one chunk at a time, a download needs about 25 kB/s to meet its deadline of 45 s per chunk.
//
// Uploaded chunks can overtake each other. The server keeps up to 64 early chunks in memory until
// their gaps are filled. If no reply has counted a chunk, the client sends it again with fewer in
// flight.
class ChunkWindow {
 public:
  // The server allows a connection 8 calls and 8 MiB of incomplete messages.
  static constexpr size_t kMaxSize = 6;

  [[nodiscard]] size_t size() const { return size_; }

  // `elapsed` is the time since the chunk's call began.
  void on_success(std::chrono::steady_clock::duration elapsed) {
    if (elapsed > kSlowReply) return on_setback();
    if (++successes_ < (size_ + 1 < setback_size_ ? size_ : kSuccessesToRetry)) return;
    successes_ = 0;
    size_ = std::min(size_ + 1, kMaxSize);
    if (size_ > setback_size_) setback_size_ = kMaxSize + 1;
  }

  // A chunk was slow, refused or ignored.
  void on_setback() {
    setback_size_ = size_;
    size_ = std::max<size_t>(size_ / 2, 1);
    successes_ = 0;
  }

 private:
  static constexpr std::chrono::seconds kSlowReply{2};
  static constexpr size_t kSuccessesToRetry = 64;  // Before a size that failed is tried again.

  size_t size_ = 1, successes_ = 0, setback_size_ = kMaxSize + 1;
};

}  // namespace muster::wire
