#include "roles/coordinator/scheduling/leasing.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/coordinator/scheduling/allocation.h"
#include "roles/coordinator/scheduling/fixed_leases.h"
#include "roles/coordinator/scheduling/grant.h"
#include "roles/coordinator/scheduling/retiring.h"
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
constexpr Duration kShortLease = seconds(2);

// The time that a chosen voter gets beyond kChosenFor once it holds a text. Even a checker may have
// to generate all of it.
Duration time_to_generate(const Item& item) {
  return Lease::kTimePerToken * item.max_tokens + Lease::kTimePerImage * item.facts->images;
}

MachineSpeeds::AnsweredText measurement(Instant now, const Leases& leases, const Lease& lease,
                                        const Item& item, const Vote& vote) {
  const uint32_t tokens = vote.responses.front().tokens();
  const size_t token_cost = vote.took_draft() ? kCheckedTokenCost : kGeneratedTokenCost;
  return {.tokens = tokens,
          .was_check = vote.took_draft(),
          .cost = 1 + item.text_bytes() + token_cost * tokens,
          .batch = std::max(lease.batch_texts, leases.texts_of(lease.machine)),
          .time = lease.is_measured ? now - lease.granted : Duration()};
}

// After a failure, a machine gets one lease at a time until it has answered one.
size_t engines_to_fill(const Machines& machines, const std::string& name) {
  return machines.find(name)->failures > 0 ? 1 : machines.speeds.of(name).engines;
}

}  // namespace

void Leasing::grant_all(Instant now, const Situation& s, Effects& effects) {
  if (!has_changed() && (due_ > now || due_ == Instant())) {
    if (due_ > now) effects.wake_by(due_);
    return;
  }
  seen_ = changes();
  due_ = {};
  for (const auto& [id, items] : texts_to_take_back(s, now)) recall(id, items, effects);
  draw_voters(now, s, effects);
  const std::vector<std::string> idle = idle_machines(now, effects);
  if (idle.empty()) return;
  if (takes_fixed_leases(s, idle.front())) {
    if (auto lease = next_fixed_lease(s, idle.front(), now)) grant(std::move(*lease), effects);
    return;
  }
  const VoteDemand& demand = items_.demand();
  if (demand.open_texts() == 0 && demand.check_positions().empty()) {
    grant_scoring(now, s, idle, effects);
  } else {
    grant_with_texts(now, s, idle, effects);
  }
}

void Leasing::grant_with_texts(Instant now, const Situation& s,
                               const std::vector<std::string>& idle, Effects& effects) {
  // Texts come first, because the job would otherwise end with a few long ones.
  using Source = TextAllocator::Source;
  TextAllocator texts(s, now);
  for (const Source source : {Source::kOwn, Source::kChecks, Source::kMoreChecks, Source::kTexts,
                              Source::kMoreTexts, Source::kRetries, Source::kWaiting}) {
    grant_texts(now, texts, source, idle, effects);
  }
  grant_scoring(now, s, idle, effects);
  grant_texts(now, texts, Source::kLate, idle, effects);
  if (leases_.texts() > 0) watch_for_late_leases(now, effects);
}

void Leasing::grant_texts(Instant now, TextAllocator& allocator, TextAllocator::Source source,
                          const std::vector<std::string>& names, Effects& effects) {
  for (const std::string& name : names) {
    while (takes_lease(now, name) && can_receive(now, name, effects)) {
      auto lease = allocator.next_lease(name, source, rng_);
      if (!lease) break;
      if (lease->is_copy) MUSTER_PROBE("a late text is copied");
      if (source == TextAllocator::Source::kWaiting) recall_from_others(*lease, effects);
      grant(std::move(*lease), effects);
    }
  }
}

void Leasing::grant_scoring(Instant now, const Situation& s, const std::vector<std::string>& names,
                            Effects& effects) {
  if (items_.demand().scoring_positions().empty()) return;
  const Pace pace(s, now);
  Allocator allocator(s, pace, now);
  std::vector<std::string> still_idle;
  for (const std::string& name : names) {
    // Each batch of scored items would hold up all running texts. An open job's may never end.
    if (leases_.texts_of(name) > 0 && !items_.can_grow()) continue;
    while (can_receive(now, name, effects)) {
      auto lease = allocator.next_lease(name, rng_);
      if (!lease) break;
      grant(std::move(*lease), effects);
      if (leases_.of(name).size() >= engines_to_fill(machines_, name)) break;
    }
    if (leases_.of(name).empty()) still_idle.push_back(name);
  }
  if (!still_idle.empty()) copy_stragglers(now, s, pace, still_idle, effects);
}

void Leasing::draw_voters(Instant now, const Situation& s, Effects& effects) {
  for (uint32_t i : items_.demand().by_lot()) {
    const Item& item = items_[i];
    const bool is_at_it = leases_.holders(i).contains(item.chosen);
    const bool can = is_at_it || may_be_drawn(s, item.chosen, item);
    const bool needs_time = is_at_it && now < item.chosen_until + time_to_generate(item);
    if ((now >= item.chosen_until && !needs_time) || !can) {
      items_.choose(i, draw_voter(s, item, rng_), now + kChosenFor);
    }
    look_again_at(
        item.chosen_until + (now < item.chosen_until ? Duration() : time_to_generate(item)),
        effects);
  }
}

// Between two leases, a machine waits until its last answer has come through storage and the next
// grant has reached it. A far one therefore gets that grant shortly before its lease should end.
// The lead is twice that wait, because a measured speed may itself include one.
std::optional<Leasing::Period> Leasing::time_to_send_next(const std::string& name) const {
  constexpr Duration kNegligibleWait = milliseconds(50);  // Of a lease of about 10 s.
  const Duration wait = machines_.find(name)->round_trip.value_or(Duration()) + storage_round_trip_;
  if (wait < kNegligibleWait) return std::nullopt;
  const MachineSpeeds::Lent& machine = machines_.speeds.of(name);
  const std::set<LeaseId>& held = leases_.of(name);
  if (held.size() != machine.engines || machine.bytes_per_second <= 0) return std::nullopt;
  const Lease& lease = *leases_.find(*held.begin());
  if (lease.is_long || leases_.texts_of(name) > 0) return std::nullopt;
  const Instant end =
      lease.granted + from_seconds(static_cast<double>(lease.bytes) / machine.bytes_per_second);
  return Period{end - std::min(2 * wait, kShortLease), end};
}

// A machine for which even a full lease is short always has the next one in advance. Otherwise it
// would spend much of its time waiting for storage and the network.
bool Leasing::needs_lease(Instant now, const std::string& name) const {
  const std::set<LeaseId>& held = leases_.of(name);
  const size_t engines = engines_to_fill(machines_, name);
  if (held.size() < engines) return true;
  // Near the end, a waiting lease would keep one engine busy while the others are idle.
  const bool is_near_end =
      engines > 1 && items_.demand().wanting().size() < 2 * engines * kMostLeaseItems;
  if (held.size() >= 2 * engines || is_near_end) return false;
  const std::optional<Period> next = time_to_send_next(name);
  if (next && next->from <= now && now < next->until) {
    MUSTER_PROBE("a far machine may get its next lease in advance");
    return true;
  }
  const Lease& lease = *leases_.find(*held.begin());
  return lease.items.size() == kMostLeaseItems && !lease.is_long &&
         static_cast<double>(lease.bytes) <
             to_seconds(kShortLease) * machines_.speeds.of(name).bytes_per_second;
}

// Whether all engines of its machine have earlier leases to score.
bool Leasing::is_waiting(const LeaseId& id) const {
  const Lease& lease = *leases_.find(id);
  const MachineSpeeds::Lent* machine = machines_.speeds.find(lease.machine);
  if (lease.generates() || machine == nullptr) return false;
  const auto earlier = std::ranges::count_if(leases_.of(lease.machine), [&](const LeaseId& other) {
    return other < id && !leases_.find(other)->generates();
  });
  return static_cast<size_t>(earlier) >= machine->engines;
}

// A worker also holds the leases whose answers it is still storing, so a quarter of its places
// stays free.
bool Leasing::takes_lease(Instant now, const std::string& name) const {
  const std::set<LeaseId>& held = leases_.of(name);
  if (leases_.texts_of(name) == 0) return needs_lease(now, name);
  if (held.size() < engines_to_fill(machines_, name)) return true;
  return machines_.is_reliable(name) && held.size() < kMaxLeasesOfWorker * 3 / 4;
}

// This process holds a large grant until it has arrived, and only one for each machine. A slow
// transfer stops counting towards the job's limit, so that it cannot hold up other machines.
bool Leasing::can_receive(Instant now, const std::string& name, Effects& effects) {
  constexpr size_t kMaxTransfers = 16;
  std::erase_if(transfers_, [&](const LeaseId& id) {
    const Lease* lease = leases_.find(id);
    return lease == nullptr || !lease->is_in_transit ||
           now - lease->granted >= Lease::kSlowTransfer;
  });
  if (transfers_.size() < kMaxTransfers) return !leases_.is_receiving(name);
  look_again_at(leases_.find(transfers_.front())->granted + Lease::kSlowTransfer, effects);
  return false;
}

std::vector<std::string> Leasing::idle_machines(Instant now, Effects& effects) {
  std::vector<std::string> idle;
  for (const auto& [name, machine] : machines_.lent()) {
    if (!machine.ready || machines_.supply.is_retiring(name)) continue;
    if (!takes_lease(now, name)) {
      const std::optional<Period> next = time_to_send_next(name);
      if (next && next->from > now) look_again_at(next->from, effects);
      continue;
    }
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
  watch_for_late_leases(now, effects);
}

// A lease becomes late without any event.
void Leasing::watch_for_late_leases(Instant now, Effects& effects) {
  const Duration quiet = now - leases_.all().rbegin()->second.granted;
  look_again_at(now + std::max<Duration>(milliseconds(100), quiet / 2), effects);
}

void Leasing::grant(Lease granted, Effects& effects) {
  // Checks arrive between the leases that continue with one prefix.
  if (!granted.generates() || !granted.without_draft.empty())
    machines_.note_last_item(granted.machine, granted.items.back());
  granted.is_in_transit =
      std::ranges::any_of(granted.items, [&](uint32_t i) { return items_[i].is_large(); });
  const LeaseId id = leases_.add(std::move(granted));
  const Lease& lease = *leases_.find(id);
  if (lease.is_in_transit) transfers_.push_back(id);
  effects.note("lease " + std::to_string(id.number) + " to " + short_id(lease.machine) + ": " +
                   describe(lease.items) + (lease.is_copy ? ", a copy" : ""),
               {.job = key_.job(), .machine = lease.machine, .lease = name_of(id)});
  effects.count(Count::What::kLeaseGranted);
  pb::Envelope envelope = grant_of(key_, id, lease, machines_, items_, keys_);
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
  std::set<LeaseId> others;
  for (const LeaseId& other : leases_.of(name)) {
    if (!lease.generates() && !leases_.find(other)->generates()) others.insert(other);
  }
  const bool is_latest = others.empty() || *others.rbegin() < id;
  if (lease.items.empty() || !is_latest) return say_withdraw(name, id, effects);
  for (const LeaseId& other : others) withdraw(other, effects);
  MUSTER_PROBE("a lease from before goes on");
  lease.latest = machines_.speeds.latest_end(now, name, lease.bytes);
  lease.is_measured = false;  // It began before.
  effects.note("lease " + std::to_string(id.number) + " of " + short_id(name) +
                   " continues: " + describe(lease.items),
               {.job = key_.job(), .machine = name, .lease = name_of(id)});
  leases_.adopt(id, std::move(lease));
}

void Leasing::close_answered(Instant now, const std::string& machine) {
  for (const LeaseId& id : std::set(leases_.of(machine))) {
    const Lease& lease = *leases_.find(id);
    if (lease.generates()) continue;
    // From the end, where an open item is found soonest.
    const bool all_in = std::all_of(lease.items.rbegin(), lease.items.rend(),
                                    [&](uint32_t i) { return items_[i].votes.has(machine); });
    if (!all_in) continue;
    const auto ended = end(id);
    // The oldest leases are already running on the machine's other engines.
    const MachineSpeeds::Lent* lent = machines_.speeds.find(machine);
    for (size_t place = 1; const LeaseId& next : leases_.of(machine)) {
      if (leases_.find(next)->generates()) continue;
      const bool has_waited = lent == nullptr || place++ >= lent->engines;
      // Answers to later leases must not keep an earlier one alive.
      if (has_waited && id < next) leases_.start(next, now);
    }
    if (ended && ended->is_measured)
      machines_.note_speed(machine, ended->bytes, now - ended->granted);
  }
}

void Leasing::close_text(Instant now, const std::string& machine, const Item& item,
                         Effects& effects) {
  const Vote* vote = item.votes.find(machine);
  for (const LeaseId& id : std::set(leases_.with(item.index()))) {
    const Lease& lease = *leases_.find(id);
    if (lease.machine != machine) {
      note_overtaken(now, lease, item);
      continue;
    }
    if (vote != nullptr)
      machines_.note_text(machine, measurement(now, leases_, lease, item, *vote));
    leases_.note_answer(machine, now);
    leases_.note_delivered(id);
    release(now, id, machine, item.index());
    const Lease* rest = leases_.find(id);
    const auto in_vain = [&](uint32_t i) { return is_in_vain(*rest, i); };
    if (rest != nullptr && std::ranges::all_of(rest->items, in_vain)) withdraw(id, effects);
  }
}

void Leasing::release(Instant now, const LeaseId& id, const std::string& machine, uint32_t item) {
  const Lease* lease = leases_.find(id);
  if (lease == nullptr || lease->machine != machine) return;
  leases_.remove_item(id, item);
  if (!lease->generates()) return close_answered(now, machine);
  if (items_[item].votes.disputed()) ended_disputes_.insert(item);
  if (lease->items.empty()) (void)end(id);
}

bool Leasing::is_in_vain(const Lease& lease, uint32_t index) const {
  const Item& item = items_[index];
  return !item.is_open() || item.votes.has(lease.machine) ||
         (item.votes.size() > 0 && lease.without_draft.contains(index));
}

void Leasing::stop_needless(const Item& item, Effects& effects) {
  for (const LeaseId& id : std::set(leases_.with(item.index()))) {
    const Lease& lease = *leases_.find(id);
    if (!is_in_vain(lease, item.index())) continue;
    const auto in_vain = [&](uint32_t i) { return is_in_vain(lease, i); };
    const auto is_answered = [&](uint32_t i) { return items_[i].votes.has(lease.machine); };
    if (lease.generates()) {
      recall(id, {item.index()}, effects);
      continue;
    }
    if (std::all_of(lease.items.rbegin(), lease.items.rend(), in_vain) &&
        !std::ranges::all_of(lease.items, is_answered))
      withdraw(id, effects);
  }
}

// A machine that is always overtaken would never be measured. Other machines also stop leaving
// checks to a silent one until it answers.
void Leasing::note_overtaken(Instant now, const Lease& lease, const Item& item) {
  if (item.votes.size() == 0) return;
  if (lease.without_draft.contains(item.index()) && !lease.is_copy) {
    const uint32_t tokens = item.votes.all().front().responses.front().tokens();
    machines_.speeds.note_overtaken(lease.machine, tokens, now - lease.granted);
  }
  const bool is_silent = now - leases_.quiet_since(lease) >= Lease::kExclusiveFor;
  if (item.needed == 0 && is_silent && machines_.has_claim(lease.machine))
    (void)machines_.note_fruitless(lease.machine);
}

// An answer may be in flight. It would count as late, and keep its machine from checking the text.
void Leasing::recall(const LeaseId& id, const std::vector<uint32_t>& items, Effects& effects) {
  const Lease& lease = *leases_.find(id);
  for (const uint32_t item : items) leases_.note_recalled(id, item);
  if (items.size() == lease.items.size()) return withdraw(id, effects);
  say_withdraw(lease.machine, id, effects, items);
  for (const uint32_t item : items) leases_.remove_item(id, item);
}

void Leasing::recall_item(const Item& item, Effects& effects) {
  for (const LeaseId& id : std::set(leases_.with(item.index())))
    recall(id, {item.index()}, effects);
}

void Leasing::recall_from_others(const Lease& lease, Effects& effects) {
  MUSTER_PROBE("a waiting text moves to another machine");
  std::map<LeaseId, std::vector<uint32_t>> moved;
  for (const uint32_t item : lease.items) {
    for (const LeaseId& id : leases_.with(item)) moved[id].push_back(item);
  }
  for (const auto& [id, items] : moved) recall(id, items, effects);
}

void Leasing::trim_batch(const std::string& name, Effects& effects) {
  const size_t limit =
      machines_.speeds.known().at(name).batch_limit.texts() * machines_.speeds.of(name).engines;
  const std::vector<LeaseId> latest_first(leases_.of(name).rbegin(), leases_.of(name).rend());
  for (const LeaseId& id : latest_first) {
    if (leases_.texts_of(name) > limit && leases_.find(id)->generates()) withdraw(id, effects);
  }
}

void Leasing::close(const LeaseId& id) { (void)end(id); }

void Leasing::withdraw_all(Effects& effects) {
  while (!leases_.empty()) withdraw(LeaseId(leases_.all().begin()->first), effects);
}

void Leasing::suspend(const LeaseId& id) {
  if (const auto lease = end(id)) leases_.await(*lease);
}

std::vector<Leasing::Expired> Leasing::expire(Instant now, Effects& effects) {
  std::vector<LeaseId> over, not_begun;
  for (const auto& [id, lease] : leases_.all()) {
    // How long it should take may only be known since others were measured.
    if (!lease.generates() && !(lease.is_fixed && machines_.lent().size() == 1))
      leases_.end_by(id, machines_.speeds.latest_end(lease.granted, lease.machine, lease.bytes));
    const Instant ends = leases_.end_of(lease);
    if (ends <= now) (is_waiting(id) ? not_begun : over).push_back(id);
    effects.wake_by(ends);
  }
  for (const LeaseId& id : not_begun) withdraw(id, effects);
  std::vector<Expired> expired;
  for (const LeaseId& id : over) {
    const Lease& lease = *leases_.find(id);
    const bool stood = lease.deadline <= now;
    effects.warn("lease " + std::to_string(id.number) + " of " + short_id(lease.machine) +
                     (stood ? " made no progress" : " is taking too long") +
                     "; its items will be reassigned",
                 {.job = key_.job(), .machine = lease.machine, .lease = name_of(id)});
    effects.count(Count::What::kLeaseExpired, stood ? "no_progress" : "too_slow");
    expired.push_back({lease, stood, leases_.texts_of(lease.machine)});
    withdraw(id, effects);
  }
  return expired;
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

void Leasing::say_withdraw(const std::string& name, const LeaseId& id, Effects& effects,
                           const std::vector<uint32_t>& items) const {
  pb::Envelope say = envelope_to(address(pb::ROLE_WORKER, name));
  *say.mutable_withdraw()->mutable_key() = key_;
  *say.mutable_withdraw()->mutable_lease() = to_message(id);
  say.mutable_withdraw()->mutable_items()->Add(items.begin(), items.end());
  effects.send.push_back({std::move(say)});
}

}  // namespace muster::roles::coordinator
