#include "roles/coordinator/supervising.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/byte_size.h"
#include "base/printable.h"
#include "base/probe.h"
#include "roles/coordinator/scheduling/grant.h"
#include "roles/coordinator/scheduling/text_batch.h"
#include "wire/bounds.h"
#include "wire/failure.h"
#include "wire/generation_limits.h"
#include "wire/lease_id.h"
#include "wire/owner.h"
#include "wire/records/run_key.h"
#include "wire/short_id.h"
#include "wire/yielding.h"

namespace muster::roles::coordinator {
namespace {

// Of what a machine says of the model: a task's own note has room beside it.
constexpr size_t kMostNoteBytes = 300;
constexpr int64_t kFailedItemsWhenBroken = 3;

// What the machine last reported, if that was that it yields to its owner; otherwise empty.
std::string yielding_report(const Machines::Lent* machine) {
  if (machine == nullptr) return "";
  if (!machine->unable.empty() && machine->unable_cause == Cause::kYielding) return machine->unable;
  return machine->preparing_cause == Cause::kYielding ? machine->preparing : "";
}

// One fault of an engine ends all leases of its batch, and counts once. `at` is when it happened,
// at the earliest.
bool is_part_of_last_failure(Instant at, const Lease& lease, const Machines& machines) {
  const Machines::Lent* machine = machines.find(lease.machine);
  return lease.generates() && machine != nullptr && at < machine->not_before;
}

}  // namespace

// ---- Who is lent.

void Supervising::on_lend(Instant now, const pb::Lend& lend, Effects& effects) {
  if (!parts_.machines.supply.hear(lend)) return;
  parts_.owners.set_many(lend.many_owners());
  parts_.owners.set_queued_workers(lend.has_queued_workers());
  parts_.owners.set_lone_worker(lend.is_lone_worker());
  parts_.settling.hear_standings(now, lend, effects);
  for (const std::string& name : parts_.machines.arrive(now, lend, effects)) {
    effects.note("machine " + short_id(name) + " is lent to job " + short_id(key_.job()),
                 {.job = key_.job(), .machine = name});
    parts_.owners.on_arrival(now, *parts_.machines.owner(name));
  }
  on_gone(now, lend, effects);
  parts_.settling.look_again_at_disputes();
  parts_.owners.set_others({lend.other_owners().begin(), lend.other_owners().end()});
  parts_.settling.watch_owners(now, effects);
}

void Supervising::on_gone(Instant now, const pb::Lend& lend, Effects& effects) {
  const std::vector<std::string> names = parts_.machines.leaving(lend);
  const auto is_paused = [&lend](const std::string& name) {
    return std::ranges::find(lend.paused(), name) != lend.paused().end();
  };
  std::set<LeaseId> gone;
  for (const std::string& name : names) {
    gone.insert(parts_.leases.of(name).begin(), parts_.leases.of(name).end());
    if (!is_paused(name)) continue;
    effects.note("machine " + short_id(name) + " is paused; its leases will be reassigned",
                 {.job = key_.job(), .machine = name});
    parts_.report.note_event(now, name, "was paused");
  }
  std::set<std::string> batches;  // The texts of a machine fail as one.
  for (const LeaseId& id : gone) {
    const std::string& machine = parts_.leases.find(id)->machine;
    const bool counts = !parts_.leases.find(id)->generates() || batches.insert(machine).second;
    if (is_paused(machine)) {
      if (counts) on_paused_lease(now, machine, effects);
    } else {
      effects.warn("machine " + short_id(machine) + " is gone; lease " + std::to_string(id.number) +
                       " will be reassigned",
                   {.job = key_.job(), .machine = machine, .lease = name_of(id)});
      effects.count(Count::What::kLeaseExpired, "machine_gone");
      if (counts) came_to_nothing(now, machine, effects);
    }
    parts_.leasing.suspend(id);
  }
  for (const std::string& name : names) {
    const bool may_return =
        parts_.machines.may_serve(name) && !parts_.standings.is_quarantined(name);
    if (may_return) parts_.owners.on_left(now, name, *parts_.machines.owner(name));
    parts_.machines.leave(name);
  }
}

// A machine could pause and resume until it gets an accomplice's items. It therefore waits as after
// a disconnection, but nothing is blamed, and the reason never fails the job.
void Supervising::on_paused_lease(Instant now, const std::string& name, Effects& effects) {
  if (!parts_.machines.note_fruitless(name)) return;
  give_back(now, name,
            {Code::kFailed, yielding("it was paused before it answered"), Cause::kYielding},
            effects);
}

// ---- Who has the model.

// Only what a machine says when it was not known to be ready counts: later it holds what it was
// granted here. The exception is a fallback, which can change its class and its number of engines.
void Supervising::on_ready(Instant now, const std::string& name, const pb::Ready& ready,
                           Effects& effects) {
  const Machines::Lent* machine = parts_.machines.find(name);
  if (machine == nullptr || (machine->ready && ready.fallback().empty())) return;
  if (ready.numeric_class().empty())
    return refusals_.note(name, "it reported ready without a numeric class");
  if (!machine->ready) {
    for (const auto& held : ready.leases()) adopt_lease(now, name, held, effects);
    for (const auto& held : ready.more_leases()) adopt_lease(now, name, held, effects);
  }
  parts_.machines.speeds.note_capacity(name, ready.capacity());
  const std::string fallback = printable(ready.fallback(), kMaxTextBytes);
  if (parts_.machines.note_engines(name, ready.engines(), fallback)) {
    parts_.report.note_event(now, name, fallback);
  }
  parts_.machines.note_reply(now, name);
  parts_.machines.on_ready(name, ready.numeric_class());
  parts_.failing.withdraw(name);
  const std::string note = printable(ready.note(), kMostNoteBytes);
  if (parts_.machines.hear_note(name, note)) {
    parts_.report.note_event(now, name, "reports about the model: " + note);
  }
}

std::optional<Error> Supervising::on_unable(Instant now, const std::string& name,
                                            const pb::Unable& unable, Effects& effects) {
  const Machines::Lent* machine = parts_.machines.find(name);
  if (machine == nullptr) return std::nullopt;
  Error error = to_error(unable.failure());
  if (error.message.empty()) error.message = "no reason was given";
  if (machine->unable.empty()) {
    effects.warn("machine " + short_id(name) + " cannot load the model: " + error.message,
                 {.job = key_.job(), .machine = name});
    parts_.report.note_event(now, name, "cannot load the model: " + error.message);
  }
  // What it says once more before it was asked again changes nothing.
  if (!parts_.machines.backoffs().waits(now, name)) give_back(now, name, error, effects);
  if (error.cause == Cause::kModelChanged) parts_.failing.note_changed_model(name, error);
  if (!is_users_fault(error.code)) return std::nullopt;
  // Another engine, or a newer release, may read what this one cannot.
  if (error.code == Code::kUnsupported && parts_.machines.has_abler_peer(name)) return std::nullopt;
  return parts_.failing.object(name, error);
}

// Who does not get ready is asked again later; what it has begun goes on.
void Supervising::prepare_machines(Instant now, Effects& effects) {
  set_aside_broken(now, effects);
  for (const std::string& name : parts_.machines.overdue(now)) {
    parts_.report.note_event(now, name, "did not load the model in time");
    if (give_back_if_yielding(now, name, effects)) continue;
    give_back(now, name, {Code::kFailed, "did not load the model in time"}, effects);
  }
  parts_.machines.send_due(now, key_, effects);
}

void Supervising::give_back(Instant now, const std::string& name, const Error& why,
                            Effects& effects) {
  parts_.machines.give_back(now, name, why, effects);
  parts_.settling.look_again_at_disputes();
}

// The machine waits as after any failure, but its reason never fails the job. The report counts
// once, so that it does not excuse a later fault.
bool Supervising::give_back_if_yielding(Instant now, const std::string& name, Effects& effects) {
  const std::string report = yielding_report(parts_.machines.find(name));
  if (report.empty()) return false;
  parts_.machines.on_preparing(now, name, "starting again");
  if (!parts_.machines.backoffs().waits(now, name)) {
    give_back(now, name, {Code::kFailed, report, Cause::kYielding}, effects);
  }
  return true;
}

// ---- What becomes of leases.

// A lease that the machine holds from before, of this epoch or an earlier one, goes on as it is:
// the terms that it shows were signed by a coordinator of this run, for it and for these items.
void Supervising::adopt_lease(Instant now, const std::string& name, const pb::HeldLease& held,
                              Effects& effects) {
  const auto found = parts_.grants.open(held.terms(), assignments_);
  if (!found) return refusals_.note(name, "it claims a lease that was not granted");
  const OpenedRecord* opened = *found;
  if (!same_run(opened->record, key_)) return;
  const pb::GrantTerms& terms = opened->record.grant();
  const LeaseId id{opened->record.epoch(), terms.lease()};
  if (terms.machine() != name) return refusals_.note(name, "it claims another machine's lease");
  if (parts_.leases.find(id) != nullptr) return;
  parts_.leasing.adopt(now, id, terms, held, effects);
}

void Supervising::on_progress(Instant now, const std::string& name, const pb::Progress& progress) {
  renew(now, name, progress.lease(), progress.is_receiving());
  for (const pb::LeaseId& id : progress.more_leases()) renew(now, name, id, false);
  if (progress.has_load()) parts_.machines.speeds.note_load(name, progress.load());
  if (const uint32_t rate = progress.slow_link_bytes_per_s(); rate > 0) {
    note_slow_link(now, name,
                   "answers reach a storage node at less than " +
                       format_bytes(rate, ByteUnits::kBinary) + "/s");
  }
}

// Once for each machine, so that it does not displace other events.
void Supervising::note_slow_link(Instant now, const std::string& name, const std::string& what) {
  if (parts_.machines.find(name) != nullptr && slow_links_.insert(name).second)
    parts_.report.note_event(now, name, "has a link that is too slow for this job: " + what);
}

void Supervising::renew(Instant now, const std::string& name, const pb::LeaseId& id,
                        bool is_receiving) {
  const Lease* lease = parts_.leases.find(to_lease_id(id));
  if (lease == nullptr) return;
  if (lease->machine != name)
    return refusals_.note(name, "it reported progress on another machine's lease");
  if (is_receiving && now - lease->granted >= Lease::kSlowTransfer)
    note_slow_link(now, name, "a prompt takes over 10 s to arrive");
  if (!is_receiving) parts_.leases.note_delivered(to_lease_id(id));
  parts_.leases.renew(to_lease_id(id), now + Lease::kWithoutProgress);
}

void Supervising::expire_leases(Instant now, Effects& effects) {
  for (const Leasing::Expired& expired : parts_.leasing.expire(now, effects)) {
    const std::string& name = expired.lease.machine;
    const Lease& lease = expired.lease;
    const Instant at = expired.stood ? lease.deadline - Lease::kWithoutProgress : now;
    if (is_part_of_last_failure(at, lease, parts_.machines)) continue;
    if (lease.generates() && expired.texts > parts_.machines.speeds.of(name).engines)
      parts_.machines.speeds.limit_batch(name, expired.texts);
    parts_.report.note_event(now, name,
                             "lost a lease of " + describe(expired.lease.items) +
                                 (expired.stood ? ": no progress for 10 s"
                                                : ": it took five times as long as expected"));
    parts_.machines.ask_again(name);
    parts_.machines.back_off(now, name);
    if (!expired.stood) parts_.machines.note_hopeless(name);
    came_to_nothing(now, name, effects);
  }
}

// One of its leases did. Whoever takes leases and answers none waits, if it comes and goes as well.
void Supervising::came_to_nothing(Instant now, const std::string& name, Effects& effects) {
  if (!parts_.machines.note_fruitless(name) || give_back_if_yielding(now, name, effects)) return;
  give_back(now, name, {Code::kFailed, "accepts leases but returns no answers"}, effects);
  const bool is_not_the_machines = parts_.machines.note_barren(name);
  if (is_not_the_machines) {
    parts_.journal.blame_the_only(now, "delivers none of the workers' answers");
  }
}

// ---- Attempts that failed: the engine crashed, or gave no number. Never an answer.

// Believed of a lease of whoever says so, and of an item in it.
void Supervising::on_lease_failed(Instant now, const std::string& name,
                                  const pb::LeaseFailed& failed, Effects& effects) {
  const LeaseId id = to_lease_id(failed.lease());
  const Lease* lease = parts_.leases.find(id);
  if (lease == nullptr) return;
  if (lease->machine != name)
    return refusals_.note(name, "it reported a failure of another machine's lease");
  const auto& items = lease->items;
  if (std::find(items.begin(), items.end(), failed.item()) == items.end()) return;
  // In a list it is not known whose fault it was: only an attempt on the item alone excludes.
  const Machines::Lent* machine = parts_.machines.find(name);
  const bool alone =
      items.size() == 1 && parts_.leases.texts_of(name) <= parts_.machines.speeds.of(name).engines;
  const bool is_repeat =
      !failed.users_fault() && is_part_of_last_failure(now, *lease, parts_.machines);
  const bool has_crashed = lease->generates() && !failed.users_fault() && !is_repeat;
  if (has_crashed) split_batch(name, failed.item());
  end_failed_lease(now, id, failed);
  if (is_repeat) return;
  // Its worker restarts the engine with the other texts, which have now failed twice.
  if (has_crashed && machine->failures > 0) parts_.leasing.trim_batch(name, effects);
  const Item& item = parts_.items[failed.item()];
  // A machine with a small KV cache is sound. One that claims less than a segment is not believed,
  // because it could then choose its items at no cost.
  if (failed.users_fault() && item.generates() && parts_.item_failures.may_lack_room(name, item) &&
      parts_.machines.speeds.of(name).cache_tokens > wire::kSegmentTokens)
    return note_failure(now, name, failed, alone, effects);
  parts_.machines.note_failed_item(name, failed.item());
  suspects_.insert(name);
  note_failure(now, name, failed, alone, effects);
  // An engine that refuses one request is healthy, unless another machine has answered it.
  const bool is_plausible = item.votes.size() == 0 && !parts_.item_failures.is_doubted(name);
  if (failed.users_fault() && (item.has_failed || is_plausible)) return;
  // What fails elsewhere too says nothing against the machine.
  if (item.failures.size() > 1 || item.is_probe) parts_.machines.forget_failures(name);
  parts_.machines.back_off(now, name);
}

// A crash ends all texts of a batch, and any of them may be the cause. The named one runs alone
// next, and the others in batches of half the size, until the cause is alone too.
// The batch itself may be too large for the machine, so its next ones are smaller too.
void Supervising::split_batch(const std::string& machine, uint32_t named_item) {
  const auto batch = leased_texts(parts_.items, parts_.leases, machine);
  const size_t engines = parts_.machines.speeds.of(machine).engines;
  for (const Item* item : batch) {
    const bool is_named = item->index() == named_item;
    if (is_named || item->votes.size() == 0)
      parts_.items.limit_batch(item->index(), is_named ? 1 : batch.size() / engines / 2);
  }
  const bool is_item_at_fault =
      batch.size() <= engines && !parts_.items[named_item].failures.empty();
  if (is_item_at_fault) parts_.machines.speeds.lift_batch_limits();
  if (batch.size() > engines) parts_.machines.speeds.limit_batch(machine, batch.size());
}

// The lease keeps the items whose answers are in flight. These would otherwise count as late.
void Supervising::end_failed_lease(Instant now, const LeaseId& id, const pb::LeaseFailed& failed) {
  if (failed.unanswered().empty()) return parts_.leasing.close(id);
  const std::string machine = parts_.leases.find(id)->machine;
  const auto is_disputed = [this](uint32_t i) { return parts_.items[i].votes.disputed(); };
  if (std::ranges::any_of(parts_.leases.find(id)->items, is_disputed))
    parts_.settling.look_again_at_disputes();
  for (const uint32_t item : failed.unanswered()) parts_.leases.remove_item(id, item);
  parts_.leasing.release(now, id, machine, failed.item());
}

void Supervising::note_failure(Instant now, const std::string& name, const pb::LeaseFailed& failed,
                               bool alone, Effects& effects) {
  effects.warn("item " + std::to_string(failed.item()) + " failed on " + short_id(name) + ": " +
                   failed.message(),
               {.job = key_.job(), .machine = name, .lease = name_of(to_lease_id(failed.lease()))});
  const Item& item = parts_.items[failed.item()];
  const std::string where = parts_.items.frozen().name_of(item);
  parts_.report.note_event(now, name, where + " failed: " + failed.message());
  const int weight = failed.users_fault() ? Item::kExcludedAt : alone ? 1 : 0;
  parts_.items.fail(item.index(), name, weight, failed.message());
  parts_.settling.recount(item);
  if (weight == 1 && item.failures.at(name) == Item::kExcludedAt)
    parts_.report.note_event(now, name,
                             "excluded from " + where + " after two failures on it alone");
  parts_.item_failures.on_failed_attempt(now, name, item, failed.users_fault(), effects);
}

// Only items that another machine has answered count, and that answer may come after the failure.
void Supervising::set_aside_broken(Instant now, Effects& effects) {
  const auto is_answered = [this](uint32_t i) { return parts_.items[i].votes.size() > 0; };
  std::erase_if(suspects_, [&](const std::string& name) {
    const std::set<uint32_t>& failed = parts_.machines.known().at(name).failed_items;
    if (std::count_if(failed.begin(), failed.end(), is_answered) < kFailedItemsWhenBroken)
      return failed.empty();
    MUSTER_PROBE("a broken machine is set aside");
    const std::string why = "set aside after failing on items that other machines answered (" +
                            parts_.items[*failed.begin()].last_failure + ")";
    effects.warn("machine " + short_id(name) + " is " + why, {.job = key_.job(), .machine = name});
    parts_.report.note_event(now, name, why);
    give_back(now, name, {Code::kFailed, why}, effects);
    return true;
  });
}

}  // namespace muster::roles::coordinator
