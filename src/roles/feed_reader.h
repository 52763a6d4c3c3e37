#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"
#include "roles/link_window.h"
#include "roles/repeat.h"
#include "roles/role.h"
#include "wire/records/run_key.h"

namespace muster::roles {

// Reads what a store has of one run, from its beginning on: asks for so many bytes after the
// cursor, and for more once they have come. Messages may be lost, repeated and overtaken; a batch
// counts once, in order.
//
// The next cursor is known only when a reply has ended. To keep the link busy meanwhile, a second
// request follows a reply of several batches once half of the allowed bytes are free.
//
// An unanswered request may be lost, or its batches may be on a slow link. So every kRepeatEvery
// the reader asks for only kProbeBytes. That reply queues behind the batches, and counts only if
// they were lost.
class FeedReader {
 public:
  static constexpr Duration kPause = milliseconds(100);
  static constexpr size_t kProbeBytes = 2 << 10;
  // In flight. It is several round trips of a fast link.
  static constexpr size_t kMaxBytes = 8 << 20;

  FeedReader() = default;
  // `since` is the view with which the reading began: an answer to a question of an earlier one is
  // of an earlier stay of the store there.
  explicit FeedReader(uint64_t since) : since_(since) {}

  // Whether the batch only says that the next record is larger than what was asked for.
  [[nodiscard]] static bool is_too_small(const pb::Feed& feed) {
    return !feed.at_end() && feed.next() == feed.from() && feed.next_bytes() > 0;
  }
  // Whether the batch is the one after the cursor.
  [[nodiscard]] bool is_next(const pb::Feed& feed) const {
    return feed.from() == cursor_ && feed.view() >= since_;
  }
  // It was taken in: the next is due at once, or kPause after one that had nothing. Else a store
  // that always answers so would be asked as fast as the line carries, and each answer that comes
  // twice would double that. `max_queue` is as in LinkWindow::adapt().
  void advance(Instant now, const pb::Feed& feed, LinkWindow& window,
               Duration max_queue = LinkWindow::kMaxDelay);
  // The batch is not the next one. If it ends a reply from which one is missing, that is asked for.
  void skip(Instant now, const pb::Feed& feed, LinkWindow& window);
  // The request is over, and is made again no sooner than `at`.
  void ask_again(Instant at);
  // The store is busy with other replies, so no probe is due before `until`.
  void wait(Instant until);
  // Appends the request or a probe when it is due, and returns it for what else it is to say; null:
  // none is. Stands until `effects` changes. Open requests are for `bytes` together, or for the
  // next record if that is larger.
  pb::Subscribe* ask(Instant now, const std::string& store, const RunKey& run, size_t bytes,
                     const LinkWindow& window, Effects& effects);

  // Some batch was the last that there was.
  [[nodiscard]] bool caught_up() const { return caught_up_; }
  [[nodiscard]] uint64_t since() const { return since_; }
  // What was asked for and may still come; 0: no request is open.
  [[nodiscard]] size_t in_flight() const { return in_flight_ + (follower_ ? follower_->bytes : 0); }
  // The size of the record at the cursor; 0: unknown.
  [[nodiscard]] size_t next_bytes() const { return next_bytes_; }

 private:
  struct Follower {
    size_t bytes = 0;
    LinkWindow::Mark asked;
  };

  uint64_t since_ = 0, cursor_ = 0;
  size_t in_flight_ = 0, next_bytes_ = 0;
  bool caught_up_ = false;
  bool has_probed_ = false;  // Since the latest request.
  bool may_follow_ = false;  // The open request's reply has begun, or follows one that has ended.
  LinkWindow::Mark asked_;
  std::optional<Follower> follower_;  // The request after the open one.
  Repeat question_;
};

}  // namespace muster::roles
