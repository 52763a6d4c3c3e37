#include "roles/server/lending/voting_group.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "roles/server/lending/lending.h"
#include "roles/server/lending/trust.h"
#include "wire/model/placement.h"

namespace muster::roles::server {
namespace {

constexpr size_t kMaxGroupChoices =
    4;  // Each may be a half-finished job in a coordinator's memory.

// A machine gives one vote per item, so this is the mean of the missing votes, rounded up.
size_t voters_needed(const pb::JobRow& job) {
  const auto votes = static_cast<double>(votes_per_item(job));
  const auto total = static_cast<double>(job.total_items());
  const double open = total - static_cast<double>(job.settled_items());
  const double missing = std::round((total - job.activity().items_done()) * votes);
  if (open <= 0 || !std::isfinite(missing)) return votes_per_item(job);
  return static_cast<size_t>(std::clamp(std::ceil(missing / open), 1.0, votes));
}

bool loads_too_slowly(const Situation& pool, const std::string& job, const std::string& machine) {
  return pool.loans.is_late(job, machine) || pool.copies.is_stalled(machine);
}

}  // namespace

VotingGroup::VotingGroup(const Situation& pool, const pb::JobRow& job)
    : pool_(&pool), job_(&job), places_(voters_needed(job)) {
  const std::string& id = job.job();
  if (pool.loans.wants(id) > 0) places_ = std::min<size_t>(places_, pool.loans.wants(id));
  if (places_ < votes_per_item(job)) {
    for (const std::string& machine : pool.loans.released(id)) {
      if (pool.nodes.contains(machine)) owners_.insert(owner_of_machine(machine));
    }
  }
  std::set<std::string> others;
  for (const auto& [machine, node] : pool.nodes.all()) {
    if (others.size() == places_) break;
    const std::string owner = voting_owner(pool, machine, node);
    const bool is_new = !owners_.contains(owner) && !others.contains(owner);
    if (is_new && may_take(pool, job, machine, node) && !loads_too_slowly(pool, id, machine))
      others.insert(owner);
  }
  other_owners_ = others.size();
  for (const std::string& machine : pool.loans.lent(id)) {
    if (!is_full() && !loads_too_slowly(pool, id, machine) && fits(machine)) take_place(machine);
  }
  loans_ = pool.loans.times_lent(id);
}

std::string VotingGroup::owner_of_machine(const std::string& machine) const {
  return voting_owner(*pool_, machine, *pool_->nodes.find(machine));
}

bool VotingGroup::is_urgent() const {
  return loans_ >= (generates(job_->model()) ? 1 : votes_per_item(*job_));
}

bool VotingGroup::has_place_for(const std::string& machine) const {
  return !is_full() && pool_->loans.job_of(machine) != job_->job() && fits(machine);
}

bool VotingGroup::fits(const std::string& machine) const {
  if (other_owners_ >= places_ && owners_.contains(owner_of_machine(machine))) return false;
  return may_take(*pool_, *job_, machine, *pool_->nodes.find(machine));
}

bool VotingGroup::add(const std::string& machine) {
  if (!has_place_for(machine)) return false;
  take_place(machine);
  return true;
}

void VotingGroup::take_place(const std::string& machine) {
  --places_;
  ++loans_;
  if (owners_.insert(owner_of_machine(machine)).second && other_owners_ > 0) --other_owners_;
}

VotingGroup* choose_group(std::span<VotingGroup> groups, const std::string& machine,
                          size_t machines, const Rng& rng) {
  std::vector<VotingGroup*> choices;
  for (VotingGroup& group : groups) {
    if (!group.has_place_for(machine)) continue;
    choices.push_back(&group);
    const size_t votes = votes_per_item(group.job());
    const bool goes_in_order = votes == 1 || generates(group.job().model());
    if (goes_in_order || choices.size() >= std::min(machines / votes, kMaxGroupChoices)) break;
  }
  if (choices.empty()) return nullptr;
  return choices[rng.fork(machine + choices.back()->job().job()).below(choices.size())];
}

}  // namespace muster::roles::server
