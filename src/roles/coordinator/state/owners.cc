#include "roles/coordinator/state/owners.h"

#include <algorithm>
#include <utility>

namespace muster::roles::coordinator {

void Owners::on_arrival(Instant now, const std::string& owner) {
  if (!others_.contains(owner)) return;
  waits_for_others_ = true;
  last_vote_ = now;
}

bool Owners::look(Instant now, const Machines& machines, const Leases& leases,
                  const Standings& standings, bool wants_votes, Effects& effects) {
  if (now - last_vote_ >= kPatience && wants_votes) waits_for_others_ = false;
  forget_lost(now, standings, effects);
  const auto owners = able_now(now, machines, leases, standings);
  const bool known = !machines.supply.may_return(now);
  const bool are_the_same =
      known == are_known_ && std::equal(owners.begin(), owners.end(), able_.begin(), able_.end());
  if (std::exchange(has_looked_, true) && are_the_same) return false;
  able_ = {owners.begin(), owners.end()};
  are_known_ = known;
  return true;
}

// Those that have been away for too long, or whose votes do not count any more.
void Owners::forget_lost(Instant now, const Standings& standings, Effects& effects) {
  for (auto& [owner, machines] : may_return_) {
    std::erase_if(machines, [&](const auto& entry) {
      return entry.second <= now || standings.is_quarantined(entry.first);
    });
    for (const auto& [machine, until] : machines) effects.wake_by(until);
  }
  std::erase_if(may_return_, [](const auto& entry) { return entry.second.empty(); });
}

// In order, each once.
std::vector<std::string_view> Owners::able_now(Instant now, const Machines& machines,
                                               const Leases& leases,
                                               const Standings& standings) const {
  std::vector<std::string_view> owners;
  owners.reserve(others_.size() + machines.lent().size() + may_return_.size());
  if (waits_for_others_) owners.assign(others_.begin(), others_.end());
  std::set<std::string_view> lingering;
  for (const auto& [id, lease] : leases.all()) {
    const Duration patience = std::max(kPatience, Lease::kTimePerToken * lease.batch_tokens);
    if (now - leases.quiet_since(lease) >= patience) lingering.insert(lease.machine);
  }
  for (const auto& [name, machine] : machines.lent()) {
    const bool counts = machines.may_serve(name) && !standings.is_quarantined(name);
    if (counts && !lingering.contains(name)) owners.emplace_back(*machines.owner(name));
  }
  for (const auto& [owner, machines] : may_return_) owners.emplace_back(owner);
  std::sort(owners.begin(), owners.end());
  owners.erase(std::unique(owners.begin(), owners.end()), owners.end());
  return owners;
}

bool Owners::must_be_distinct(const Items& items) const {
  if (able_.size() > 1 || !are_known_) return true;
  return std::any_of(items.begin(), items.end(), [this](const Item& item) {
    const auto& votes = item.votes.all();
    return item.is_open() && std::any_of(votes.begin(), votes.end(), [this](const Vote& vote) {
             return !able_.contains(vote.owner);
           });
  });
}

}  // namespace muster::roles::coordinator
