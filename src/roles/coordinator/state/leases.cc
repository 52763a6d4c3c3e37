#include "roles/coordinator/state/leases.h"

#include <algorithm>

#include "base/check.h"
#include "roles/coordinator/state/feed_deadline.h"
#include "roles/coordinator/state/items.h"
#include "wire/generation_limits.h"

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
  bytes += item.generates() ? item.text_bytes() : item.bytes;
  is_long |= item.is_long || item.is_large();
  max_tokens = std::max(max_tokens, item.max_tokens);
  max_images = std::max(max_images, item.facts->images);
  if (item.generates() && item.votes.size() == 0) without_draft.insert(item.index());
}

Duration Lease::least_time() const {
  constexpr size_t kSlowestBytesPerSecond = 16;  // Four seconds for each generated token.
  constexpr size_t kSeveralSeconds = 600, kMaxSeconds = 3600;
  if (!is_long) return {};
  const size_t by_cost = bytes / kSlowestBytesPerSecond;
  if (generates()) {
    const size_t by_tokens = batch_tokens * kGeneratedTokenCost / kSlowestBytesPerSecond;
    return time_for_images() + seconds(static_cast<int64_t>(std::max(
                                   by_tokens, std::clamp(by_cost, kSeveralSeconds, kMaxSeconds))));
  }
  return seconds(
      static_cast<int64_t>(std::min(items.size() == 1 ? kMaxSeconds : kSeveralSeconds, by_cost)));
}

LeaseId Leases::add(Lease lease) {
  constexpr size_t kLargeGrantBytes = 16 << 10;  // About a second on the slowest link.
  if (lease.unconfirmed_bytes >= kLargeGrantBytes) large_grants_[lease.machine] = lease.granted;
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
    of_item_[item].insert(id);
    take_out(awaited_, item, lease.machine);
  }
  if (lease.generates()) {
    Batch& batch = batches_[lease.machine];
    batch.max_tokens.insert(lease.max_tokens);
    lease.batch_tokens = *batch.max_tokens.rbegin();
    lease.batch_texts = batch.texts += lease.items.size();
    texts_ += lease.items.size();
  }
  MUSTER_CHECK(leases_.emplace(id, std::move(lease)).second);
}

std::optional<Lease> Leases::end(const LeaseId& ending) {
  const auto found = leases_.find(ending);
  if (found == leases_.end()) return std::nullopt;
  const LeaseId id = ending;  // The argument may be an element of a set that is changed below.
  ++changes_;
  std::optional<Lease> lease = std::move(found->second);
  leases_.erase(found);
  changed_machines_.insert(lease->machine);
  take_out(of_machine_, lease->machine, id);
  if (lease->generates()) {
    Batch& batch = batches_.at(lease->machine);
    batch.texts -= lease->items.size();
    texts_ -= lease->items.size();
    batch.max_tokens.erase(batch.max_tokens.find(lease->max_tokens));
    if (batch.max_tokens.empty()) batches_.erase(lease->machine);
  }
  for (uint32_t item : lease->items) unlink(id, lease->machine, item);
  return lease;
}

void Leases::unlink(const LeaseId& id, const std::string& machine, uint32_t item) {
  take_out(of_item_, item, id);
  const auto is_its = [&](const LeaseId& other) { return leases_.at(other).machine == machine; };
  if (std::ranges::none_of(with(item), is_its)) take_out(holders_, item, machine);
}

void Leases::await(const Lease& lease) {
  for (uint32_t item : lease.items) awaited_[item].insert(lease.machine);
}

void Leases::renew(const LeaseId& id, Instant deadline) { leases_.at(id).deadline = deadline; }

void Leases::end_by(const LeaseId& id, Instant latest) {
  Lease& lease = leases_.at(id);
  lease.latest = std::min(lease.latest, latest);
}

void Leases::start(const LeaseId& id, Instant now) {
  Lease& lease = leases_.at(id);
  lease.deadline = std::max(lease.deadline, now + Lease::kWithoutProgress);
  lease.granted = now;
  lease.latest = Instant::max();
}

void Leases::note_answer(const std::string& machine, Instant now) {
  if (const auto batch = batches_.find(machine); batch != batches_.end())
    batch->second.last_answer = now;
}

size_t Leases::texts_of(const std::string& machine) const {
  const auto batch = batches_.find(machine);
  return batch == batches_.end() ? 0 : batch->second.texts;
}

Instant Leases::quiet_since(const Lease& lease) const {
  if (!lease.generates()) return lease.granted;
  return std::max(lease.granted, batches_.at(lease.machine).last_answer);
}

Instant Leases::end_of(const Lease& lease) const {
  const Instant at_least = quiet_since(lease) + lease.least_time();
  return std::min(lease.deadline, lease.generates() ? at_least : std::max(lease.latest, at_least));
}

void Leases::note_delivered(const LeaseId& id) {
  Lease& lease = leases_.at(id);
  if (std::exchange(lease.is_in_transit, false)) ++changes_;
  if (std::exchange(lease.unconfirmed_bytes, 0) > 0) ++changes_;
  const auto large = large_grants_.find(lease.machine);
  if (large != large_grants_.end() && large->second <= lease.granted) large_grants_.erase(large);
}

bool Leases::may_fill_link(const std::string& machine, Instant now) const {
  const auto large = large_grants_.find(machine);
  return large != large_grants_.end() && now - large->second < FeedDeadline::kQueueAllowance;
}

// A machine gets no further lease while one is in transit.
bool Leases::is_receiving(const std::string& machine) const {
  const std::set<LeaseId>& ids = of(machine);
  return !ids.empty() && leases_.at(*ids.rbegin()).is_in_transit;
}

void Leases::remove_item(const LeaseId& id, uint32_t item) {
  Lease& lease = leases_.at(id);
  if (std::erase(lease.items, item) == 0) return;
  ++changes_;
  unlink(id, lease.machine, item);
  if (!lease.generates()) {
    lease.is_measured = false;
    return;
  }
  lease.without_draft.erase(item);
  --batches_.at(lease.machine).texts;
  --texts_;
}

void Leases::excuse(Instant now) {
  for (auto& [id, lease] : leases_) {
    start(id, now);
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

const std::set<LeaseId>& Leases::with(uint32_t item) const { return under(of_item_, item); }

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
  std::map<uint32_t, std::set<LeaseId>> of_item;
  std::map<std::string, size_t> texts;
  size_t all_texts = 0;
  for (const auto& [id, lease] : leases_) {
    for (uint32_t item : lease.items) {
      holders[item].insert(lease.machine);
      of_item[item].insert(id);
    }
    if (!lease.generates()) continue;
    texts[lease.machine] += lease.items.size();
    all_texts += lease.items.size();
  }
  MUSTER_CHECK(holders == holders_ && of_item == of_item_);
  MUSTER_CHECK(texts.size() == batches_.size() && all_texts == texts_);
  for (const auto& [machine, count] : texts) MUSTER_CHECK(count == texts_of(machine));
}

}  // namespace muster::roles::coordinator
