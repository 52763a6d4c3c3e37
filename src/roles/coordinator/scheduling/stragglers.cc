#include "roles/coordinator/scheduling/stragglers.h"

#include <algorithm>
#include <map>

#include "roles/coordinator/scheduling/lease_draft.h"
#include "roles/coordinator/state/voters.h"

namespace muster::roles::coordinator {

Stragglers::Stragglers(const Situation& s, const Pace& pace, Instant now)
    : situation_(s), pace_(pace), now_(now) {
  // From the last position, because a holder reaches that one last.
  std::map<uint32_t, std::vector<double>, std::greater<>> seconds_left;
  for (const auto& [id, lease] : s.leases.all()) {
    if (lease.generates()) continue;
    const double left = pace.seconds_left(lease);
    for (const uint32_t i : lease.items) {
      const Item& item = s.items[i];
      if (item.needed == 0 || item.votes.has(lease.machine) || item.votes.disputed()) continue;
      seconds_left[item.position].push_back(left);
    }
  }
  for (auto& [position, left] : seconds_left) {
    const Item& item = s.items.at_position(position);
    const size_t missing = is_answered_alone(s, item) ? 1 : item.needed;
    // One copy per vote, and one more where a copy can be seen to be late too.
    const size_t max_holders = 2 * missing + (pace.is_known() ? 1 : 0);
    if (left.size() >= max_holders) continue;
    std::sort(left.begin(), left.end());
    items_.push_back({item.index(), left[std::min(missing, left.size()) - 1]});
  }
  std::stable_sort(items_.begin(), items_.end(),
                   [](const Awaited& a, const Awaited& b) { return a.seconds > b.seconds; });
}

std::optional<Lease> Stragglers::copy_for(const std::string& machine) {
  constexpr double kMinSpeedup = 1.5;
  const Situation& s = situation_;
  LeaseDraft draft(s, pace_, machine, now_);
  for (Awaited& awaited : items_) {
    if (awaited.is_copied) continue;
    const Item& item = s.items[awaited.item];
    if (kMinSpeedup * pace_.seconds_for(machine, draft.cost() + item.bytes) > awaited.seconds)
      break;
    if (!may_vote(s, machine, item) || item.failures.contains(machine)) continue;
    if (!draft.add(item)) break;
    awaited.is_copied = true;
  }
  std::optional<Lease> copy = std::move(draft).finish();
  if (copy) copy->is_copy = true;
  return copy;
}

}  // namespace muster::roles::coordinator
