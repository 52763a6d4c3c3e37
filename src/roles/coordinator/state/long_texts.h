#pragma once

#include <cstdint>
#include <map>

#include "roles/coordinator/state/item.h"

namespace muster::roles::coordinator {

// The settled segments of a job's long texts, and the text that they add up to so far. Segment s of
// item i has the index i + s * n, where n is FrozenRequests::stride().
//
// A text does not wait for its checks. Once an open segment has a vote, the next one opens *ahead*
// of it, and is asked for one vote only. It takes the text's place, with that vote, when the
// segment before it settles on the same tokens. Otherwise it is dropped with all that follow it.
// Nothing settles or fails while it is ahead, and it has its prefix only until it has a vote.
class LongTexts {
 public:
  // The job's item at `place` is now a settled segment, and waits for advance().
  void pause(uint32_t place) { paused_.insert(place); }
  [[nodiscard]] bool is_paused(uint32_t place) const { return paused_.contains(place); }
  [[nodiscard]] bool has_text_to_continue() const { return !paused_.empty(); }
  // Removes and returns the first such place. There must be one.
  uint32_t take_paused() { return paused_.extract(paused_.begin()).value(); }

  // `item` is a settled segment (checked). Stores it, and replaces it by the next segment, or by
  // the whole text if that has ended. Stored segments keep their address.
  void advance(Item& item, uint32_t job_items);

  // Replaces a whole text by its segment `index`. The later ones stay stored, and advance() returns
  // to them if that segment settles on the same tokens again.
  void rewind(Item& item, uint32_t index, uint32_t job_items);
  void drop_after(uint32_t index, uint32_t job_items);  // The stored segments that follow it.

  // The functions below take the job's item, and the stride as `job_items`.

  // The last segment of the text that can stay: `item` itself, or one that is ahead. Its
  // `continued_text` is cleared if that can no longer be followed.
  Item& last_valid(Item& item, uint32_t job_items);
  // Opens the segment after `last`, which is from last_valid() and has none. Null if the text has
  // no vote to continue from, or ends there.
  Item* open_ahead(Item& item, Item& last, uint32_t job_items);
  void drop_ahead(uint32_t index) { ahead_.erase(index); }
  [[nodiscard]] const std::map<uint32_t, Item>& ahead() const { return ahead_; }
  // The segment that is ahead right after this one, or null.
  [[nodiscard]] const Item* next_ahead(const Item& segment, uint32_t job_items) const;
  // The settled segments, followed by the first answers to those that are open and have one.
  [[nodiscard]] pb::Response text_so_far(const Item& item, uint32_t job_items) const;

  // A segment that is stored or ahead, or null. It can still receive votes.
  [[nodiscard]] const Item* find(uint32_t index) const;
  // The tokens in the settled segments of texts that have not ended.
  [[nodiscard]] uint64_t open_tokens() const;

 private:
  [[nodiscard]] bool leads_to(const Item& segment, const Item* next, uint32_t job_items) const;
  [[nodiscard]] pb::Response settled_text(uint32_t place) const;

  ItemIndices paused_;                           // The places that hold a settled segment.
  std::map<uint32_t, Item> segments_, ahead_;    // By index.
  std::map<uint32_t, pb::Response> open_texts_;  // By the index of the first segment.
};

}  // namespace muster::roles::coordinator
