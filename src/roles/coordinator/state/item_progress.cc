#include "roles/coordinator/state/item_progress.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {

void ItemProgress::note_value(const Item& item) {
  if ((item.facts->thinks || item.facts->max_tokens > wire::kSegmentTokens) &&
      !item.value.responses.empty())
    cuts_.see(item.value.responses.front());
}

void ItemProgress::check(std::span<const Item> items) const {
  MUSTER_CHECK(items.size() == size_);
  size_t settled = 0, acknowledged = 0;
  for (const Item& item : items) {
    settled += item.is_settled() && !item.is_settled_segment() ? 1 : 0;
    acknowledged += item.acknowledged && !item.is_settled_segment() ? 1 : 0;
  }
  MUSTER_CHECK(settled == settled_ && acknowledged == acknowledged_);
  MUSTER_CHECK(std::cmp_equal(std::ranges::count_if(items, &Item::has_failed), failed_));
}

}  // namespace muster::roles::coordinator
