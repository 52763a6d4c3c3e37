#include "roles/coordinator/scheduling/allocation.h"

#include <algorithm>
#include <functional>

#include "roles/coordinator/state/voters.h"
#include "wire/bounds.h"

namespace muster::roles::coordinator {
namespace {

// The machines that hold the item and have not answered it yet.
size_t pending_answers(const Situation& s, const Item& item) {
  const std::set<std::string>& at_it = s.holders(item);
  return static_cast<size_t>(std::count_if(
      at_it.begin(), at_it.end(), [&](const std::string& name) { return !item.votes.has(name); }));
}

// The position after the item's block.
uint32_t block_end(const Items& items, const Item& item) {
  uint32_t end = item.position + 1;
  while (end < items.size() && items.at_position(end).block == item.block) ++end;
  return end;
}

// Whether another machine is checking a segment that this one would continue.
bool awaits_check(const Situation& s, const std::string& machine) {
  return std::ranges::any_of(s.items.demand().wanting(), [&](uint32_t i) {
    const Vote* vote = s.items[i].generates() ? s.items[i].votes.find(machine) : nullptr;
    return vote != nullptr && vote->responses.front().continues() && !s.holders(s.items[i]).empty();
  });
}

}  // namespace

size_t places(const Situation& s, const std::string& machine, const Item& item) {
  const std::set<std::string>& at_it = s.holders(item);
  if (is_answered_alone(s, item)) return 0;
  if (item.needs_lot()) return item.chosen == machine ? at_it.size() + 1 : 0;
  return item.generates() && item.votes.size() == 0 ? 1 : item.needed;
}

bool has_place(const Situation& s, const std::string& machine, const Item& item, size_t claims) {
  return may_vote(s, machine, item) && pending_answers(s, item) + claims < places(s, machine, item);
}

bool continues_at(const Situation& s, const Item& last, uint32_t position) {
  if (position == s.items.size()) return false;
  const Item& next = s.items.at_position(position);
  return next.prefix == last.prefix && next.needed > 0 && next.votes.size() == 0 &&
         s.holders(next).empty();
}

Allocator::Allocator(const Situation& s, const Pace& pace, Instant now)
    : situation_(s), pace_(pace), now_(now) {
  for (const auto& [name, machine] : s.machines.lent()) {
    prefers_first_class_ =
        prefers_first_class_ || (s.items.demand().redundancy() > 1 && machine.ready &&
                                 *s.machines.class_of(name) == s.machines.first_class());
    if (!machine.last_item || !machine.ready || machine.failures > 0) continue;
    const Item& last = s.items[*machine.last_item];
    if (block_end(s.items, last) > last.position + 1) claimants_.emplace(last.block, name);
  }
  size_t leased = 0;
  for (const auto& [id, lease] : s.leases.all()) leased += lease.items.size();
  if (s.items.demand().scoring_positions().size() > leased) return;
  unleased_.emplace();
  for (const uint32_t position : s.items.demand().scoring_positions()) {
    const Item& item = s.items.at_position(position);
    if (item.needs_lot() || (pending_answers(s, item) < item.needed && !is_answered_alone(s, item)))
      unleased_->insert(item.position);
  }
}

std::optional<Lease> Allocator::next_lease(const std::string& machine, Rng& rng) {
  if (open().empty()) return std::nullopt;
  const Situation& s = situation_;
  LeaseDraft draft(s, pace_, machine, now_);
  for (const uint32_t i : s.items.demand().by_lot()) {
    const Item& item = s.items[i];
    if (item.chosen == machine && !item.generates()) offer(item, Scope::kOwnItems, draft);
  }
  offer_checks(draft);
  const auto found = open().lower_bound(static_cast<uint32_t>(rng.below(s.items.size())));
  const uint32_t drawn = found == open().end() ? *open().begin() : *found;
  uint32_t start = s.items.at_position(drawn).block;
  if (const std::optional<uint32_t>& index = s.machines.find(machine)->last_item) {
    const Item& last = s.items[*index];
    const uint32_t end = block_end(s.items, last);
    offer_range(open().upper_bound(last.position), open().lower_bound(end), Scope::kOwnItems,
                draft);
    if (continues_at(s, last, end)) start = end;
  }
  offer_from(start, Scope::kUnclaimed, draft);
  if (draft.empty()) offer_from(drawn, Scope::kAnything, draft);

  std::optional<Lease> lease = std::move(draft).finish();
  if (!lease) return lease;
  std::erase_if(claimants_, [&](const auto& entry) { return entry.second == machine; });
  claimants_.emplace(s.items[lease->items.back()].block, machine);
  return lease;
}

// A slow machine may have time for little else. One that answers alone finds the other checks on
// its way through the job.
void Allocator::offer_checks(LeaseDraft& draft) const {
  const Situation& s = situation_;
  if (s.lone_voters != LoneVoters::kTrusted) return;
  const VoteDemand& demand = s.items.demand();
  for (const ItemIndices* checks : {&demand.required_checks(), &demand.lone_checks()}) {
    for (auto next = checks->begin(); next != checks->end() && !draft.is_full(); ++next) {
      if (!s.items[*next].generates()) offer(s.items[*next], Scope::kOwnItems, draft);
    }
    if (s.may_answer_alone(draft.machine())) return;
  }
}

void Allocator::offer(const Item& item, Scope scope, LeaseDraft& draft) const {
  const Situation& s = situation_;
  const std::string& machine = draft.machine();
  // After a failure it tries other items first, which shows whether it or the item is at fault.
  const bool is_retry = item.failures.contains(machine) && !s.machines.is_reliable(machine);
  if (is_retry && !item.is_probe && scope != Scope::kAnything) return;
  if (scope == Scope::kUnclaimed && is_kept_for_first_class(item, machine)) return;
  const size_t claimed = scope == Scope::kUnclaimed ? claims(item, machine) : 0;
  if (!has_place(s, machine, item, claimed) || draft.contains(item)) return;
  if (!draft.empty() || !is_left_to_faster(item, machine)) draft.add(item);
}

void Allocator::offer_range(Position from, Position to, Scope scope, LeaseDraft& draft) const {
  while (from != to && !draft.is_full()) offer(situation_.items.at_position(*from++), scope, draft);
}

void Allocator::offer_from(uint32_t position, Scope scope, LeaseDraft& draft) const {
  const auto start = open().lower_bound(position);
  offer_range(start, open().end(), scope, draft);
  offer_range(open().begin(), start, scope, draft);
}

// The votes on the item that the machines within its block will give in their next leases.
size_t Allocator::claims(const Item& item, const std::string& except) const {
  const Situation& s = situation_;
  size_t votes = 0;
  for (auto [next, end] = claimants_.equal_range(item.block); next != end; ++next) {
    const std::string& name = next->second;
    if (name == except || !may_vote(s, name, item)) continue;
    votes += s.may_answer_alone(name) ? item.needed : 1;
  }
  return votes;
}

// The last vote on an item is better given by the first class, if no other vote is of it.
bool Allocator::is_kept_for_first_class(const Item& item, const std::string& machine) const {
  const Situation& s = situation_;
  if (!prefers_first_class_) return false;
  const std::string& first = s.machines.first_class();
  const auto is_first = [&](const std::string& name) {
    const std::string* its_class = s.machines.class_of(name);
    return its_class != nullptr && *its_class == first;
  };
  return !is_first(machine) && pending_answers(s, item) + 1 >= item.needed &&
         std::ranges::count(item.votes.all(), first, &Vote::numeric_class) == 0 &&
         std::ranges::none_of(s.holders(item), is_first);
}

// Whether faster machines could give all missing votes in half the time, after their other work.
bool Allocator::is_left_to_faster(const Item& item, const std::string& machine) const {
  const Situation& s = situation_;
  const double allowed = pace_.seconds_for(machine, item.bytes) / 2;
  size_t faster = 0;
  for (const std::string& other : pace_.fastest()) {
    double wait = pace_.seconds_for(other, item.bytes) * (1 + pace_.fair_share(other));
    if (wait >= allowed) break;
    if (s.leases.texts_of(other) > 0) continue;
    for (const LeaseId& id : s.leases.of(other))
      wait += pace_.seconds_left(*s.leases.find(id)) / s.machines.speeds.of(other).engines;
    faster += wait < allowed && has_place(s, other, item) ? 1 : 0;
  }
  return faster > 0 && faster + pending_answers(s, item) >= item.needed;
}

bool is_useful(const Situation& s, const std::string& machine) {
  const auto& wanting = s.items.demand().wanting();
  return !s.leases.of(machine).empty() ||
         std::any_of(wanting.begin(), wanting.end(),
                     [&](uint32_t i) { return may_vote(s, machine, s.items[i]); });
}

size_t machines_wanted(const Situation& s, Instant now) {
  size_t wanted = s.items.demand().votes_wanted() + s.machines.loading_long(now);
  // An open job would keep a machine that it borrowed for the copy of a young lease.
  for (const auto& [id, lease] : s.leases.all()) {
    const bool is_young = s.items.can_grow() && now - lease.granted < Lease::kExclusiveFor;
    wanted += lease.is_copy || is_young ? 0 : 1;
  }
  if (!s.items.can_grow()) return wanted;
  const size_t lent = s.machines.lent().size();
  const auto is_blocked = [&](uint32_t i) { return needs_another_machine(s, s.items[i]); };
  if (wanted <= lent)
    wanted = lent + (std::ranges::any_of(s.items.demand().wanting(), is_blocked) ? 1 : 0);
  return std::max(wanted, s.items.demand().redundancy());
}

std::vector<std::string> released(const Situation& s, Instant now) {
  std::vector<std::string> names;
  for (const auto& [name, known] : s.machines.known()) {
    const bool retires = s.machines.supply.is_retiring(name) && s.machines.find(name) != nullptr &&
                         s.leases.of(name).empty();
    const bool is_held_back = s.machines.backoffs().waits(now, name);
    const bool is_useless = !s.items.can_grow() && !is_useful(s, name) && !awaits_check(s, name);
    if (retires || is_held_back || is_useless) names.push_back(name);
  }
  return names;
}

}  // namespace muster::roles::coordinator
