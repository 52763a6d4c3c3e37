#include "roles/coordinator/scheduling/leasing.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/coordinator/scheduling/allocation.h"
#include "roles/coordinator/scheduling/grant.h"
#include "roles/coordinator/scheduling/stragglers.h"
#include "roles/coordinator/state/voters.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/generation_limits.h"
#include "wire/records/record_batch.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

constexpr Duration kChosenFor = seconds(30);
constexpr size_t kCheckedTokenCost = 4;  // A draft is scored like text.

// The time that a chosen voter gets beyond kChosenFor once it holds a lengthy item. Even a checker
// may have to generate the whole text.
Duration time_to_generate(const Item& item) {
  return std::max<Duration>(seconds(120), Lease::kTimePerToken * item.max_tokens);
}

// The lease's cost without the tokens that its machine did not have to generate.
size_t work_done(const Lease& lease, const Items& items) {
  size_t work = lease.bytes;
  for (uint32_t i : lease.items) {
    const Vote* vote = items[i].generates() ? items[i].votes.find(lease.machine) : nullptr;
    if (vote == nullptr) continue;
    work -= kGeneratedTokenCost * items[i].max_tokens;
    work += (vote->took_draft() ? kCheckedTokenCost : kGeneratedTokenCost) *
            vote->responses.front().tokens();
  }
  return work;
}

// After a failure, a machine gets one lease at a time until it has answered one.
size_t engines_to_fill(const Machines::Lent& machine) {
  return machine.failures > 0 ? 1 : machine.engines;
}

// Checks that shared the engine with other leases say nothing about its speed.
bool shows_speed(const Lease& lease, const Items& items) {
  const auto was_generated = [&](uint32_t i) {
    const Vote* vote = items[i].votes.find(lease.machine);
    return vote != nullptr && !vote->took_draft();
  };
  return lease.is_measured &&
         (lease.crowding == 1 || std::ranges::any_of(lease.items, was_generated));
}

}  // namespace

void Leasing::grant_all(Instant now, const Situation& s, Effects& effects) {
  if (!has_changed() && (due_ > now || due_ == Instant())) {
    if (due_ > now) effects.wake_by(due_);
    return;
  }
  if (items_.rules().classes.empty()) return;
  seen_ = changes();
  due_ = {};
  draw_voters(now, s, effects);
  const std::vector<std::string> idle = idle_machines(now, effects);
  if (idle.empty()) return;
  const Pace pace(s, now);
  Allocator allocator(s, pace, now);
  std::vector<std::string> still_idle;
  for (const std::string& name : idle) {
    while (can_receive(now, name, effects)) {
      auto lease = allocator.cached_segments(name);
      if (!lease) break;
      grant(std::move(*lease), effects);
      if (!can_extend_batch(name)) break;
    }
  }
  for (const std::string& name : idle) {
    while (can_receive(now, name, effects)) {
      auto lease = allocator.next_lease(name, rng_);
      if (!lease) break;
      grant(std::move(*lease), effects);
      if (can_extend_batch(name)) continue;
      if (leases_.of(name).size() >= engines_to_fill(*machines_.find(name))) break;
    }
    if (leases_.of(name).empty()) still_idle.push_back(name);
  }
  if (!still_idle.empty()) copy_stragglers(now, s, pace, still_idle, effects);
}

void Leasing::draw_voters(Instant now, const Situation& s, Effects& effects) {
  for (uint32_t i : items_.demand().by_lot()) {
    const Item& item = items_[i];
    const bool is_at_it = leases_.holders(i).contains(item.chosen) &&
                          !(item.is_lengthy && item.votes.has(item.chosen));
    const bool can = is_at_it || may_be_drawn(s, item.chosen, item);
    const bool needs_time =
        is_at_it && item.is_lengthy && now < item.chosen_until + time_to_generate(item);
    if ((now >= item.chosen_until && !needs_time) || !can) {
      items_.choose(i, draw_voter(s, item, rng_), now + kChosenFor);
    }
    look_again_at(
        item.chosen_until + (now < item.chosen_until ? Duration() : time_to_generate(item)),
        effects);
  }
}

// A machine for which even a full lease is short gets the next one in advance. Otherwise it would
// spend much of its time waiting for storage and the network.
bool Leasing::needs_lease(const std::string& name, const Machines::Lent& machine) const {
  constexpr double kShortLeaseSeconds = 2;
  const std::set<LeaseId>& held = leases_.of(name);
  const size_t engines = engines_to_fill(machine);
  if (held.size() < engines) return true;
  // Near the end, a waiting lease would keep one engine busy while the others are idle.
  const bool is_near_end =
      engines > 1 && items_.demand().wanting().size() < 2 * engines * kMostLeaseItems;
  if (held.size() >= 2 * engines || is_near_end) return false;
  const Lease& lease = *leases_.find(*held.begin());
  return lease.items.size() == kMostLeaseItems && !lease.is_long &&
         static_cast<double>(lease.bytes) < kShortLeaseSeconds * machine.bytes_per_second;
}

// Lengthy texts end at different times, so others join them while they run.
bool Leasing::can_extend_batch(const std::string& name) const {
  constexpr size_t kMaxLeases = 48;  // A worker holds 64, including those that it is still storing.
  const std::set<LeaseId>& held = leases_.of(name);
  const auto is_lengthy = [this](const LeaseId& id) { return leases_.find(id)->is_lengthy(); };
  return held.size() < kMaxLeases && std::ranges::all_of(held, is_lengthy) &&
         machines_.known().at(name).gives_logprobs && machines_.is_reliable(name);
}

// This process holds a large grant until it has arrived, and only one for each machine. A slow
// transfer stops counting towards the job's limit, so that it cannot hold up other machines.
bool Leasing::can_receive(Instant now, const std::string& name, Effects& effects) {
  constexpr size_t kMaxTransfers = 16;
  constexpr Duration kSlowTransfer = seconds(10);
  std::erase_if(transfers_, [&](const LeaseId& id) {
    const Lease* lease = leases_.find(id);
    return lease == nullptr || !lease->is_in_transit || now - lease->granted >= kSlowTransfer;
  });
  if (transfers_.size() < kMaxTransfers) return !leases_.is_receiving(name);
  look_again_at(leases_.find(transfers_.front())->granted + kSlowTransfer, effects);
  return false;
}

std::vector<std::string> Leasing::idle_machines(Instant now, Effects& effects) {
  std::vector<std::string> idle;
  for (const auto& [name, machine] : machines_.lent()) {
    if (!machine.ready || machines_.is_retiring(name)) continue;
    if (!needs_lease(name, machine) && !can_extend_batch(name)) continue;
    if (machine.not_before > now) {
      look_again_at(machine.not_before, effects);
    } else {
      idle.push_back(name);
    }
  }
  for (size_t i = 0; i + 1 < idle.size(); ++i) {
    std::swap(idle[i], idle[i + rng_.below(idle.size() - i)]);
  }
  return idle;
}

void Leasing::look_again_at(Instant due, Effects& effects) {
  if (due_ == Instant() || due < due_) due_ = due;
  effects.wake_by(due);
}

void Leasing::copy_stragglers(Instant now, const Situation& s, const Pace& pace,
                              const std::vector<std::string>& idle, Effects& effects) {
  Stragglers stragglers(s, pace, now);
  if (stragglers.empty()) return;
  for (const std::string& name : idle) {
    if (!can_receive(now, name, effects)) continue;
    auto copy = stragglers.copy_for(name);
    if (!copy) continue;
    MUSTER_PROBE("an idle machine copies a lease");
    grant(std::move(*copy), effects);
  }
  // A lease becomes late without any event.
  const Duration quiet = now - leases_.all().rbegin()->second.granted;
  look_again_at(now + std::max<Duration>(milliseconds(100), quiet / 2), effects);
}

void Leasing::grant(Lease granted, Effects& effects) {
  machines_.note_last_item(granted.machine, granted.items.back());
  granted.is_in_transit = items_[granted.items.front()].is_large();  // Such an item is alone.
  const LeaseId id = leases_.add(std::move(granted));
  const Lease& lease = *leases_.find(id);
  if (lease.is_in_transit) transfers_.push_back(id);
  effects.note("lease " + std::to_string(id.number) + " to " + short_id(lease.machine) + ": " +
                   describe(lease.items) + (lease.is_copy ? ", a copy" : ""),
               {.job = key_.job(), .machine = lease.machine, .lease = name_of(id)});
  effects.count(Count::What::kLeaseGranted);
  if (lease.is_lengthy()) {
    leases_.note_load(lease.machine, open_items(items_, leases_, lease.machine).size() /
                                         machines_.find(lease.machine)->engines);
  }
  const std::string& owner = *machines_.owner(lease.machine);
  const bool reads_answers = machines_.reads_answers(lease.machine);
  pb::Envelope envelope = grant_of(key_, id, lease, owner, items_, keys_, reads_answers,
                                   machines_.known().at(lease.machine).gives_logprobs);
  envelope.mutable_grant()->set_batch_key(batch_key(run_secret_, lease.machine));
  effects.send.push_back({std::move(envelope)});
  effects.wake_by(lease.deadline);
}

bool Leasing::may_go_on(const std::string& name, uint32_t item) const {
  const bool is_new = machines_.class_of(name) == nullptr;
  const bool may = leases_.is_awaited(name, item) || (is_new && !leases_.was_granted(item));
  if (!may) MUSTER_PROBE("a machine shows a lease that has ended");
  return may;
}

void Leasing::adopt(Instant now, const LeaseId& id, const pb::GrantTerms& terms,
                    const pb::HeldLease& held, Effects& effects) {
  const std::string& name = terms.machine();
  Lease lease{.machine = name, .granted = now, .deadline = now + Lease::kWithoutProgress};
  for (uint32_t item : terms.items()) {
    if (!items_.has(item) || !items_[item].is_open()) continue;
    const bool held_still =
        std::find(held.items().begin(), held.items().end(), item) != held.items().end();
    if (!may_go_on(name, item) || !held_still || items_[item].votes.has(name)) continue;
    lease.add(items_[item]);
  }
  const std::set<LeaseId> others = lease.is_lengthy() ? std::set<LeaseId>() : leases_.of(name);
  const bool is_latest = others.empty() || *others.rbegin() < id;
  if (lease.items.empty() || !is_latest) return say_withdraw(name, id, effects);
  for (const LeaseId& other : others) withdraw(other, effects);
  MUSTER_PROBE("a lease from before goes on");
  lease.latest = machines_.latest_end(now, name, lease.bytes);
  lease.is_measured = false;  // It began before.
  effects.note("lease " + std::to_string(id.number) + " of " + short_id(name) +
                   " continues: " + describe(lease.items),
               {.job = key_.job(), .machine = name, .lease = name_of(id)});
  leases_.adopt(id, std::move(lease));
}

void Leasing::close_answered(Instant now, const std::string& machine) {
  for (const LeaseId& id : std::set(leases_.of(machine))) {
    const Lease& lease = *leases_.find(id);
    // From the end, where an open item is found soonest.
    const bool all_in = std::all_of(lease.items.rbegin(), lease.items.rend(),
                                    [&](uint32_t i) { return items_[i].votes.has(machine); });
    if (!all_in) continue;
    const auto ended = end(id);
    // The oldest leases are already running on the machine's other engines.
    const Machines::Lent* lent = machines_.find(machine);
    for (size_t place = 1; const LeaseId& next : leases_.of(machine)) {
      if (leases_.find(next)->is_lengthy()) continue;
      if (lent == nullptr || place++ >= lent->engines) leases_.start(next, now);
    }
    if (!ended || !shows_speed(*ended, items_)) continue;
    const double work = ended->crowding * static_cast<double>(work_done(*ended, items_));
    machines_.note_speed(machine, static_cast<size_t>(work), now - ended->granted);
  }
}

void Leasing::release(Instant now, const LeaseId& id, const std::string& machine, uint32_t item) {
  if (!leases_.of(machine).contains(id)) return;
  leases_.remove_item(id, item);
  close_answered(now, machine);
}

void Leasing::stop_needless(const Item& item, Effects& effects) {
  for (const std::string& name : std::set(leases_.holders(item.index()))) {
    for (const LeaseId& id : std::set(leases_.of(name))) {
      const Lease& lease = *leases_.find(id);
      const bool in_vain = std::all_of(lease.items.rbegin(), lease.items.rend(), [&](uint32_t i) {
        return !items_[i].is_open() || items_[i].votes.has(name) ||
               (items_[i].votes.size() > 0 && lease.without_draft.contains(i));
      });
      if (!in_vain) continue;
      const bool all_in = std::all_of(lease.items.begin(), lease.items.end(),
                                      [&](uint32_t i) { return items_[i].votes.has(name); });
      if (all_in) continue;
      // A copy has overtaken it, so other machines stop leaving checks to it until it answers.
      if (item.is_settled() && item.generates() && !lease.is_exclusive)
        (void)machines_.note_fruitless(name);
      withdraw(id, effects);
    }
  }
}

void Leasing::close(const LeaseId& id) { (void)end(id); }

void Leasing::suspend(const LeaseId& id) {
  if (const auto lease = end(id)) leases_.await(*lease);
}

std::vector<Leasing::Expired> Leasing::expire(Instant now, Effects& effects) {
  std::vector<LeaseId> over;
  for (const auto& [id, lease] : leases_.all()) {
    // How long it should take may only be known since others were measured.
    leases_.end_by(id, machines_.latest_end(lease.granted, lease.machine, lease.bytes));
    if (lease.ends() <= now) over.push_back(id);
    effects.wake_by(lease.ends());
    if (lease.is_exclusive) end_exclusivity(now, id, lease, effects);
  }
  std::vector<Expired> expired;
  for (const LeaseId& id : over) {
    const Lease& lease = *leases_.find(id);
    const bool stood = lease.deadline <= now;
    effects.warn("lease " + std::to_string(id.number) + " of " + short_id(lease.machine) +
                     (stood ? " made no progress" : " is taking too long") +
                     "; its items will be reassigned",
                 {.job = key_.job(), .machine = lease.machine, .lease = name_of(id)});
    effects.count(Count::What::kLeaseExpired, stood ? "no_progress" : "too_slow");
    expired.push_back({lease, stood});
    withdraw(id, effects);
  }
  return expired;
}

void Leasing::end_exclusivity(Instant now, const LeaseId& id, const Lease& lease,
                              Effects& effects) {
  const Instant due = lease.granted + Lease::kExclusiveFor;
  now < due ? effects.wake_by(due) : leases_.allow_copies(id);
}

std::optional<Lease> Leasing::end(const LeaseId& id) {
  auto lease = leases_.end(id);
  if (!lease) return lease;
  for (uint32_t i : lease->items) {
    if (items_[i].votes.disputed()) ended_disputes_.insert(i);
  }
  return lease;
}

void Leasing::withdraw(const LeaseId& id, Effects& effects) {
  say_withdraw(leases_.find(id)->machine, id, effects);
  (void)end(id);
}

void Leasing::say_withdraw(const std::string& name, const LeaseId& id, Effects& effects) const {
  pb::Envelope say = envelope_to(address(pb::ROLE_WORKER, name));
  *say.mutable_withdraw()->mutable_key() = key_;
  *say.mutable_withdraw()->mutable_lease() = to_message(id);
  effects.send.push_back({std::move(say)});
}

}  // namespace muster::roles::coordinator
