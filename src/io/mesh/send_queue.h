#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "roles/role.h"
#include "wire/bounds.h"

namespace muster::io {

// What waits to be written to one line, by who says it: senders take turns, so that nobody waits
// behind what another has heaped up; of each, control goes before bulk, and bulk gets three turns
// for each of a copy between storage nodes. What the owner of this end says itself (the sender "")
// goes before all, so that a heartbeat waits for nobody.
//
// Bounded by the memory that it takes, which can be many times what is written: others may keep
// kShare bytes here each and kOthers together, the owner kMaxBytes with them. Queues with one Total
// keep kInAll of others together; beyond that each still takes kAnyway, so that a line that is read
// goes on beside many that are not. What finds no room is left out and the line goes on: whatever
// matters is said again.
class SendQueue {
 public:
  static constexpr size_t kMaxBytes = 64u << 20, kOthers = kMaxBytes / 4 * 3,
                          kShare = kMaxBytes / 4;
  static constexpr size_t kInAll = 256u << 20, kAnyway = 4u << 20;
  enum class Pushed { kYes, kTooLarge, kFull };
  using Total = std::shared_ptr<std::atomic<size_t>>;  // Bytes of others, in several queues.

  explicit SendQueue(Total total = std::make_shared<std::atomic<size_t>>(0))
      : total_(std::move(total)) {}
  ~SendQueue() { clear(); }
  SendQueue(const SendQueue&) = delete;
  SendQueue& operator=(const SendQueue&) = delete;

  Pushed push(pb::Envelope envelope, const std::string& sender = "") {
    if (envelope.ByteSizeLong() > wire::kMaxEnvelopeBytes) return Pushed::kTooLarge;
    const size_t bytes = envelope.SpaceUsedLong();
    const bool is_copy = envelope.has_feed() && envelope.to().role() == pb::ROLE_STORAGE;
    // A peer that asks for ever more copies must leave room for the owner's other messages.
    if (!has_room(sender, bytes) || (is_copy && sender.empty() && bytes_ + bytes > kShare))
      return Pushed::kFull;
    Waiting& waiting = by_sender_[sender];
    if (waiting.empty() && !sender.empty()) turns_.push_back(sender);
    auto& queue = is_copy ? waiting.copies : is_bulk(envelope) ? waiting.bulk : waiting.control;
    queue.push_back({std::move(envelope), bytes});
    waiting.bytes += bytes;
    bytes_ += bytes;
    if (!sender.empty()) {
      others_ += bytes;
      *total_ += bytes;
    }
    return Pushed::kYes;
  }
  [[nodiscard]] bool empty() const { return by_sender_.empty(); }
  // The next one to write. Not when it is empty.
  pb::Envelope pop() {
    const std::string sender = by_sender_.contains("") ? "" : turns_.front();
    Waiting& waiting = by_sender_.at(sender);
    auto& queue = waiting.next();
    auto [next, bytes] = std::move(queue.front());
    queue.pop_front();
    waiting.bytes -= bytes;
    bytes_ -= bytes;
    if (!sender.empty()) {
      others_ -= bytes;
      *total_ -= bytes;
    }
    end_turn(sender, waiting);
    return std::move(next);
  }
  void clear() {
    *total_ -= others_;
    others_ = bytes_ = 0;
    by_sender_.clear();
    turns_.clear();
  }

 private:
  struct Entry {
    pb::Envelope envelope;
    size_t bytes;
  };
  struct Waiting {
    std::deque<Entry> control, bulk, copies;  // kShare together; the owner's, kMaxBytes.
    size_t bytes = 0;
    unsigned turn = 0;
    [[nodiscard]] bool empty() const { return control.empty() && bulk.empty() && copies.empty(); }
    std::deque<Entry>& next() {
      if (!control.empty()) return control;
      return !copies.empty() && (bulk.empty() || ++turn % 4 == 0) ? copies : bulk;
    }
  };
  static bool is_bulk(const pb::Envelope& envelope) {
    return envelope.has_put() || envelope.has_feed() || envelope.has_grant() ||
           envelope.has_fragment();
  }
  [[nodiscard]] bool has_room(const std::string& sender, size_t bytes) const {
    if (sender.empty()) return bytes_ + bytes <= kMaxBytes;
    auto found = by_sender_.find(sender);
    const size_t own = found == by_sender_.end() ? 0 : found->second.bytes;
    const size_t most = *total_ + bytes <= kInAll ? kOthers : kAnyway;
    return own + bytes <= kShare && bytes_ + bytes <= most;
  }
  void end_turn(const std::string& sender, const Waiting& waiting) {
    const bool more = !waiting.empty();
    if (!more) by_sender_.erase(sender);
    if (sender.empty()) return;
    turns_.pop_front();
    if (more) turns_.push_back(sender);
  }

  std::map<std::string, Waiting> by_sender_;  // Only of whom something waits.
  std::deque<std::string> turns_;             // The same, without the owner.
  size_t bytes_ = 0, others_ = 0;             // Of all; of these without the owner's.
  Total total_;
};

}  // namespace muster::io
