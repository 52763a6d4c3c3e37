#include "roles/coordinator/state/leases.h"

#include <algorithm>

#include "base/check.h"
#include "roles/coordinator/state/items.h"

namespace muster::roles::coordinator {
namespace {

// What there is under a key; the empty set for one that is not there.
template <typename Key, typename Value>
const std::set<Value>& under(const std::map<Key, std::set<Value>>& sets, const Key& key) {
  static const std::set<Value> kNone;
  const auto found = sets.find(key);
  return found == sets.end() ? kNone : found->second;
}

template <typename Key, typename Value>
void take_out(std::map<Key, std::set<Value>>& sets, const Key& key, const Value& value) {
  const auto found = sets.find(key);
  if (found == sets.end()) return;
  found->second.erase(value);
  if (found->second.empty()) sets.erase(found);
}

}  // namespace

void Lease::add(const Item& item) {
  items.push_back(item.index());
  bytes += item.bytes;
  is_long |= item.is_long || item.is_large();
  is_exclusive |= item.generates();
  if (item.is_lengthy) lengthy_tokens = std::max(lengthy_tokens, item.max_tokens);
  if (item.is_lengthy && item.votes.size() == 0) without_draft.insert(item.index());
}

Duration Lease::least_time() const {
  constexpr size_t kSlowestBytesPerSecond = 16;  // Four seconds for each generated token.
  if (!is_long) return {};
  // It may have to wait for room in the engine's batch.
  if (is_lengthy()) return seconds(std::max<int64_t>(3600, int64_t{4} * lengthy_tokens));
  const size_t longest = items.size() == 1 ? 3600 : 600;
  return seconds(static_cast<int64_t>(std::min(longest, bytes / kSlowestBytesPerSecond)));
}

LeaseId Leases::add(Lease lease) {
  while (leases_.contains({epoch_, next_})) ++next_;
  const LeaseId id{epoch_, next_++};
  for (uint32_t item : lease.items) awaited_.erase(item);
  for (uint32_t item : lease.items) {
    if (item >= granted_.size()) granted_.resize(item + 1);
    granted_[item] = true;
  }
  adopt(id, std::move(lease));
  return id;
}

void Leases::adopt(const LeaseId& id, Lease lease) {
  ++changes_;
  of_machine_[lease.machine].insert(id);
  changed_machines_.insert(lease.machine);
  for (uint32_t item : lease.items) {
    holders_[item].insert(lease.machine);
    take_out(awaited_, item, lease.machine);
  }
  MUSTER_CHECK(leases_.emplace(id, std::move(lease)).second);
}

std::optional<Lease> Leases::end(const LeaseId& id) {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return std::nullopt;
  ++changes_;
  std::optional<Lease> lease = std::move(found->second);
  leases_.erase(found);
  changed_machines_.insert(lease->machine);
  take_out(of_machine_, lease->machine, id);
  for (uint32_t item : lease->items) {
    if (!has_another(lease->machine, item)) take_out(holders_, item, lease->machine);
  }
  return lease;
}

void Leases::await(const Lease& lease) {
  for (uint32_t item : lease.items) awaited_[item].insert(lease.machine);
}

bool Leases::has_another(const std::string& machine, uint32_t item) const {
  const auto& ids = of(machine);
  return std::any_of(ids.begin(), ids.end(), [&](const LeaseId& id) {
    const auto& items = leases_.at(id).items;
    return std::find(items.begin(), items.end(), item) != items.end();
  });
}

void Leases::renew(const LeaseId& id, Instant deadline) { leases_.at(id).deadline = deadline; }

void Leases::end_by(const LeaseId& id, Instant latest) {
  Lease& lease = leases_.at(id);
  lease.latest = std::min(lease.latest, latest);
}

void Leases::note_load(const std::string& machine, size_t items) {
  for (const LeaseId& id : of(machine)) {
    Lease& lease = leases_.at(id);
    lease.crowding = std::max(lease.crowding,
                              static_cast<double>(items) / static_cast<double>(lease.items.size()));
  }
}

void Leases::note_lengthy_vote(const std::string& machine, Instant now) {
  for (const LeaseId& id : of(machine)) leases_.at(id).last_vote = now;
}

bool Leases::is_stalled(const Lease& lease, Instant now) const {
  const Duration quiet = now - std::max(lease.granted, lease.last_vote);
  return std::ranges::all_of(of(lease.machine), [&](const LeaseId& id) {
    return quiet >= Lease::kTimePerToken * leases_.at(id).lengthy_tokens;
  });
}

void Leases::note_delivered(const LeaseId& id) {
  if (std::exchange(leases_.at(id).is_in_transit, false)) ++changes_;
}

bool Leases::is_receiving(const std::string& machine) const {
  return std::ranges::any_of(of(machine),
                             [this](const LeaseId& id) { return leases_.at(id).is_in_transit; });
}

void Leases::allow_copies(const LeaseId& id) {
  ++changes_;
  leases_.at(id).is_exclusive = false;
}

void Leases::remove_item(const LeaseId& id, uint32_t item) {
  Lease& lease = leases_.at(id);
  if (std::erase(lease.items, item) == 0) return;
  ++changes_;
  lease.is_measured = false;
  if (!has_another(lease.machine, item)) take_out(holders_, item, lease.machine);
}

void Leases::excuse(Instant now) {
  for (auto& [id, lease] : leases_) {
    lease.deadline = std::max(lease.deadline, now + Lease::kWithoutProgress);
    lease.granted = now;
    lease.latest = Instant::max();
    lease.is_measured = false;
  }
}

const Lease* Leases::find(const LeaseId& id) const {
  const auto found = leases_.find(id);
  return found == leases_.end() ? nullptr : &found->second;
}

const std::set<LeaseId>& Leases::of(const std::string& machine) const {
  return under(of_machine_, machine);
}

const std::set<std::string>& Leases::holders(uint32_t item) const { return under(holders_, item); }

bool Leases::is_awaited(const std::string& machine, uint32_t item) const {
  return under(awaited_, item).contains(machine);
}

void Leases::check() const {
  size_t named = 0;
  for (const auto& [machine, ids] : of_machine_) {
    MUSTER_CHECK(!ids.empty());
    for (const LeaseId& id : ids) MUSTER_CHECK(leases_.at(id).machine == machine);
    named += ids.size();
  }
  MUSTER_CHECK(named == leases_.size());
  std::map<uint32_t, std::set<std::string>> holders;
  for (const auto& [id, lease] : leases_) {
    for (uint32_t item : lease.items) holders[item].insert(lease.machine);
  }
  MUSTER_CHECK(holders == holders_);
}

}  // namespace muster::roles::coordinator
