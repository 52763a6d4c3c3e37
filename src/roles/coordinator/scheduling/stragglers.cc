#include "roles/coordinator/scheduling/stragglers.h"

#include <algorithm>
#include <limits>
#include <map>

#include "roles/coordinator/scheduling/lease_draft.h"
#include "roles/coordinator/state/voters.h"

namespace muster::roles::coordinator {

Stragglers::Stragglers(const Situation& s, const Pace& pace, Instant now)
    : situation_(s), pace_(pace), now_(now) {
  struct Holders {
    std::vector<double> seconds_left;
    double seconds_alone = std::numeric_limits<double>::infinity();
    bool is_exclusive = false;
  };
  // From the last position, because a holder reaches that one last.
  std::map<uint32_t, Holders, std::greater<>> by_position;
  for (const auto& [id, lease] : s.leases.all()) {
    const double left = pace.seconds_left(lease);
    for (const uint32_t i : lease.items) {
      const Item& item = s.items[i];
      if (item.needed == 0 || item.votes.has(lease.machine) || item.votes.disputed()) continue;
      Holders& holders = by_position[item.position];
      holders.seconds_left.push_back(left);
      holders.is_exclusive |= lease.is_exclusive;
      if (!item.is_lengthy || item.votes.size() > 0 || pace.is_overdue(lease)) continue;
      holders.seconds_alone =
          std::min(holders.seconds_alone, pace.seconds_for(lease.machine, item.bytes));
    }
  }
  for (auto& [position, holders] : by_position) {
    const Item& item = s.items.at_position(position);
    std::vector<double>& left = holders.seconds_left;
    const size_t missing = is_answered_alone(s, item) ? 1 : item.needed;
    // One copy per vote, and one more where a copy can be seen to be late too.
    const size_t max_holders = 2 * missing + (pace.is_known() ? 1 : 0);
    if (holders.is_exclusive || left.size() >= max_holders) continue;
    std::sort(left.begin(), left.end());
    items_.push_back(
        {item.index(), left[std::min(missing, left.size()) - 1], holders.seconds_alone});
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
    if (kMinSpeedup * pace_.seconds_for(machine, item.bytes) >= awaited.seconds_alone) continue;
    if (!may_vote(s, machine, item) || item.failures.contains(machine)) continue;
    if (is_too_weak_to_check(s, machine, item)) continue;
    if (!item.generates() && has_better_checker(s, machine, item)) continue;
    if (!draft.add(item)) break;
    awaited.is_copied = true;
  }
  std::optional<Lease> copy = std::move(draft).finish();
  if (copy) copy->is_copy = true;
  return copy;
}

}  // namespace muster::roles::coordinator
