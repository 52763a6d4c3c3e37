#include "roles/feed_reader.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "roles/feed_batch.h"
#include "wire/envelope.h"

namespace muster::roles {

void FeedReader::advance(Instant now, const pb::Feed& feed, LinkWindow& window,
                         Duration max_queue) {
  const size_t bytes = record_bytes(feed);
  const bool is_news = is_too_small(feed) ? has_probed_ || next_bytes_ == 0 : feed.next() > cursor_;
  // It answers a probe from before the open request.
  if (is_too_small(feed) && !has_probed_ && feed.next_bytes() <= in_flight_) return;
  cursor_ = feed.next();
  caught_up_ |= feed.at_end();
  next_bytes_ = std::min<size_t>(feed.next_bytes(), kMaxBytes);
  window.note_delivered(bytes);
  may_follow_ = feed.continues() && bytes > 0 && bytes < in_flight_;
  if (may_follow_) {
    in_flight_ -= bytes;
    return wait(now + kRepeatEvery);
  }
  if (in_flight_ > 0) window.adapt(now, asked_, max_queue);
  if (follower_ && bytes > 0 && !feed.at_end() && feed.max_bytes() != kProbeBytes) {
    in_flight_ = follower_->bytes;
    asked_ = follower_->asked;
    follower_.reset();
    may_follow_ = true;
    return wait(now + kRepeatEvery);
  }
  const bool was_lost = has_probed_ && is_too_small(feed);
  ask_again(is_news ? now : now + kPause);
  has_probed_ = was_lost;
}

void FeedReader::skip(Instant now, const pb::Feed& feed, LinkWindow& window) {
  if (in_flight_ == 0 || feed.from() <= cursor_ || feed.view() < since_ || feed.continues()) return;
  may_follow_ = false;
  // The follower's reply is of no use either, but a new request would only queue behind it.
  if (std::exchange(follower_, std::nullopt)) return;
  window.halve();
  ask_again(now + kPause);
}

void FeedReader::ask_again(Instant at) {
  in_flight_ = 0;
  has_probed_ = may_follow_ = false;
  follower_.reset();
  question_.put_off(at);
}

void FeedReader::wait(Instant until) {
  if (in_flight_ > 0) question_.put_off(until);
}

pb::Subscribe* FeedReader::ask(Instant now, const std::string& store, const RunKey& run,
                               size_t bytes, const LinkWindow& window, Effects& effects) {
  const auto request = [&](size_t max_bytes) {
    effects.send.push_back({envelope_to(address(pb::ROLE_STORAGE, store))});
    pb::Subscribe* question = effects.send.back().envelope.mutable_subscribe();
    question->set_job(run.job);
    question->set_run(run.run);
    question->set_cursor(cursor_);
    question->set_max_bytes(static_cast<uint32_t>(max_bytes));
    return question;
  };
  if (!question_.begin(now, effects)) {
    // A probe has made the store forget where the reply ends.
    if (!may_follow_ || follower_ || has_probed_ || 2 * in_flight_ > bytes) return nullptr;
    MUSTER_PROBE("a request follows a reply that is still arriving");
    follower_ = Follower{bytes - in_flight_, window.mark(now)};
    pb::Subscribe* question = request(bytes - in_flight_);
    question->set_follows(true);
    return question;
  }
  const bool is_repeat = std::exchange(has_probed_, in_flight_ > 0);
  if (has_probed_) {
    MUSTER_PROBE("a reader asks whether its request was lost");
  } else {
    in_flight_ = std::max(bytes, next_bytes_);
    // The reply to the first request may only be late, and would seem to answer this one at once.
    if (!is_repeat) asked_ = window.mark(now);
  }
  return request(has_probed_ ? kProbeBytes : in_flight_);
}

}  // namespace muster::roles
