#include "roles/coordinator/scheduling/lease_draft.h"

#include <algorithm>

#include "wire/bounds.h"

namespace muster::roles::coordinator {

LeaseDraft::LeaseDraft(const Situation& s, const Pace& pace, const std::string& machine,
                       Instant now)
    : machines_(s.machines),
      lease_{.machine = machine, .granted = now, .deadline = now + Lease::kWithoutProgress} {
  constexpr double kLeaseSeconds = 10, kFirstLeaseSeconds = 2;
  const MachineSpeeds::Lent& lent = s.machines.speeds.of(machine);
  const bool is_first = lent.bytes_per_second <= 0, is_alone = s.machines.lent().size() == 1;
  const double speed = is_first ? lent.assumed_speed : lent.bytes_per_second;
  if (speed <= 0 || (is_first && s.is_awaited_checker(machine))) return;
  max_cost_ = static_cast<size_t>(std::min<double>(
      speed * (is_first ? kFirstLeaseSeconds : kLeaseSeconds), Lease::kMaxPromptBytes));
  const auto share = static_cast<size_t>(pace.fair_share(machine) / (is_first ? 8 : 2));
  const size_t lone_share =
      lent.engines == 1 ? kMostLeaseItems
                        : (s.items.demand().wanting().size() + lent.engines - 1) / lent.engines;
  max_items_ = std::clamp<size_t>(is_alone ? lone_share : share, 1, kMostLeaseItems);
}

bool LeaseDraft::add(const Item& item) {
  if (is_full()) return false;
  is_closed_ = lease_.bytes + item.bytes > max_cost_ || !item.failures.empty();
  if (is_closed_ && !empty()) return false;
  lease_.add(item);
  return true;
}

bool LeaseDraft::contains(const Item& item) const {
  return std::find(lease_.items.begin(), lease_.items.end(), item.index()) != lease_.items.end();
}

std::optional<Lease> LeaseDraft::finish() && {
  if (empty()) return std::nullopt;
  lease_.latest = machines_.speeds.latest_end(lease_.granted, lease_.machine, lease_.bytes);
  return std::move(lease_);
}

}  // namespace muster::roles::coordinator
