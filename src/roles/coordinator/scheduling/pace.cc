#include "roles/coordinator/scheduling/pace.h"

#include <algorithm>
#include <string_view>

namespace muster::roles::coordinator {

Pace::Pace(const Situation& s, Instant now) : situation_(s), now_(now) {
  constexpr size_t kMaxFastest = 4;
  std::vector<std::pair<double, std::string_view>> measured;
  for (const auto& [name, machine] : s.machines.speeds.lent()) {
    if (machine.bytes_per_second <= 0) continue;
    measured.emplace_back(machine.bytes_per_second, name);
    total_speed_ += machine.bytes_per_second * machine.engines;
  }
  if (measured.empty()) return;
  std::sort(measured.rbegin(), measured.rend());
  median_speed_ = measured[measured.size() / 2].first;
  total_speed_ += median_speed_ * static_cast<double>(s.machines.lent().size() - measured.size());
  for (size_t i = 0; i < measured.size() && fastest_.size() < kMaxFastest; ++i) {
    std::string name(measured[i].second);
    if (!s.machines.trust.is_vouched_for(name) && !s.standings.is_trusted(name)) continue;
    if (s.machines.may_work(name) && s.machines.is_reliable(name))
      fastest_.push_back(std::move(name));
  }
}

double Pace::speed_of(const std::string& machine) const {
  const MachineSpeeds::Lent* lent = situation_.machines.speeds.find(machine);
  return lent != nullptr && lent->bytes_per_second > 0 ? lent->bytes_per_second : median_speed_;
}

double Pace::seconds_for(const std::string& machine, size_t cost) const {
  return is_known() ? static_cast<double>(cost) / speed_of(machine) : 0;
}

double Pace::seconds_left(const Lease& lease) const {
  const double left = seconds_for(lease.machine, lease.bytes) - to_seconds(now_ - lease.granted);
  return left >= 0 ? left : -2 * left;
}

double Pace::fair_share(const std::string& machine) const {
  const Situation& s = situation_;
  // With lone voters, one answer per item may be all that is left.
  const auto answers =
      static_cast<double>(s.lone_voters != LoneVoters::kNone ? s.items.demand().wanting().size()
                                                             : s.items.demand().votes_wanted());
  // Until a machine is measured, its engines divide the share of one.
  const MachineSpeeds::Lent* lent = s.machines.speeds.find(machine);
  const double sharers = lent != nullptr && lent->bytes_per_second <= 0 ? lent->engines : 1;
  if (is_known()) return answers * speed_of(machine) / total_speed_ / sharers;
  return answers / static_cast<double>(s.machines.lent().size()) / sharers;
}

}  // namespace muster::roles::coordinator
