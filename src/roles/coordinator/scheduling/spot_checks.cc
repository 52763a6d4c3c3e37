#include "roles/coordinator/scheduling/spot_checks.h"

#include "roles/coordinator/state/voters.h"

namespace muster::roles::coordinator {

std::optional<Lease> spot_check_for(const Situation& s, const std::string& machine, Instant now,
                                    Rng& rng) {
  const ItemIndices& due = s.items.demand().spot_checks();
  auto next = due.lower_bound(static_cast<uint32_t>(rng.below(s.items.size())));
  for (size_t left = due.size(); left > 0; --left, ++next) {
    if (next == due.end()) next = due.begin();
    const Item& item = s.items[*next];
    if (!s.holders(item).empty() || !may_vote(s, machine, item)) continue;
    Lease lease{.machine = machine, .granted = now, .deadline = now + Lease::kWithoutProgress};
    lease.add(item);
    lease.latest = s.machines.speeds.latest_end(now, machine, lease.bytes);
    lease.is_spot_check = true;
    return lease;
  }
  return std::nullopt;
}

}  // namespace muster::roles::coordinator
