#pragma once

#include <cstdint>
#include <map>

#include "roles/coordinator/state/item.h"

namespace muster::roles::coordinator {

// The settled segments of a job's long texts, and the text that they add up to so far. Segment s of
// item i has the index i + s * n, where n is FrozenRequests::stride().
class LongTexts {
 public:
  // `item` is a settled segment (checked). Stores it, and replaces it by the next segment, or by
  // the whole text if that has ended. Stored segments keep their address.
  void advance(Item& item, uint32_t job_items);

  // A stored segment, or null. It can still receive votes and be acknowledged.
  [[nodiscard]] const Item* find(uint32_t index) const;
  // The tokens in the settled segments of texts that have not ended.
  [[nodiscard]] uint64_t open_tokens() const;

 private:
  std::map<uint32_t, Item> segments_;            // By index.
  std::map<uint32_t, pb::Response> open_texts_;  // By the index of the first segment.
};

}  // namespace muster::roles::coordinator
