#pragma once

#include <cstdint>
#include <map>

#include "roles/coordinator/state/item.h"

namespace muster::roles::coordinator {

// The settled segments of a job's long texts, and the text that they add up to so far. Segment s of
// item i has the index i + s * n, where n is FrozenRequests::stride().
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

  // A stored segment, or null. It can still receive votes and be acknowledged.
  [[nodiscard]] const Item* find(uint32_t index) const;
  // The tokens in the settled segments of texts that have not ended.
  [[nodiscard]] uint64_t open_tokens() const;

 private:
  ItemIndices paused_;                           // The places that hold a settled segment.
  std::map<uint32_t, Item> segments_;            // By index.
  std::map<uint32_t, pb::Response> open_texts_;  // By the index of the first segment.
};

}  // namespace muster::roles::coordinator
