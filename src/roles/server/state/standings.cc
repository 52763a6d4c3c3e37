#include "roles/server/state/standings.h"

#include <algorithm>

#include "base/cause.h"
#include "base/check.h"
#include "base/probe.h"
#include "roles/distrust.h"
#include "roles/server/state/client_replies.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

constexpr Duration kNoteEvery = seconds(10);  // A machine's refusals, in the database.
constexpr int kMostChargesShown = 5;

bool is_forgiven(const pb::Charge& charge) { return charge.difference().empty(); }

// Nothing but an operator's word speaks for its quarantine.
bool is_asked_for(const pb::MachineRow& row) {
  return row.quarantined() && !row.misbehaved() && row.strikes() == 0;
}

// Or the machine was pardoned in that run: whoever takes it over judges all of its votes anew.
bool has_charge(const pb::MachineRow& row, const pb::Charge& charge) {
  return std::any_of(row.charges().begin(), row.charges().end(), [&](const pb::Charge& known) {
    return known.job() == charge.job() && known.run() == charge.run() &&
           (is_forgiven(known) || known.item() == charge.item());
  });
}

// One for each run is left, which says nothing.
void forgive_charges(pb::MachineRow& row) {
  auto& charges = *row.mutable_charges();
  const auto is_same_run = [](const pb::Charge& a, const pb::Charge& b) {
    return a.job() == b.job() && a.run() == b.run();
  };
  charges.erase(std::unique(charges.begin(), charges.end(), is_same_run), charges.end());
  for (pb::Charge& charge : charges) charge.clear_difference();
}

bool is_removed_or_drained(const pb::MachineRow& row) {
  return row.removed_at_ms() != 0 || row.drained_at_ms() != 0;
}

// An operator's request replaces the owner's, but not the other way round.
void note_remover(const std::string& by_owner, pb::MachineRow& row) {
  row.set_removed_by_owner(!by_owner.empty() &&
                           (row.removed_by_owner() || !is_removed_or_drained(row)));
  if (!by_owner.empty()) row.set_owner(by_owner);
}

pb::MachineRow resumed_row(pb::MachineRow row) {
  row.set_paused_at_ms(0);
  row.set_paused_until_ms(0);
  row.set_removed_at_ms(0);
  row.set_drained_at_ms(0);
  row.set_removed_by_owner(false);
  return row;
}

pb::Envelope pardon_failure(const std::string& client, Code code, const std::string& why) {
  pb::Envelope reply = to_client(client);
  *reply.mutable_pardon_reply()->mutable_failure() = to_failure({code, why});
  return reply;
}

pb::Envelope charge_noted(const std::string& coordinator, const pb::ReportCharge& report) {
  pb::Envelope answer = envelope_to(address(pb::ROLE_COORDINATOR, coordinator));
  *answer.mutable_charge_noted()->mutable_key() = report.key();
  answer.mutable_charge_noted()->set_item(report.charge().item());
  answer.mutable_charge_noted()->set_machine(report.charge().machine());
  return answer;
}

}  // namespace

const pb::Charge* last_charge(const pb::MachineRow& row) {
  const bool is_held = !row.charges().empty() && !is_forgiven(*row.charges().rbegin());
  return is_held ? &*row.charges().rbegin() : nullptr;
}

void Standings::restore(pb::MachineRow row) {
  Standing& standing = standings_[row.machine()];
  standing.refused = row.refused();
  standing.refusal = row.refusal();
  standing.banished = row.misbehaved();
  standing.row = std::move(row);
  note_row(standing);
}

Standings::Standing& Standings::standing_of(const std::string& machine) {
  Standing& standing = standings_[machine];
  standing.row.set_machine(machine);
  return standing;
}

const Standings::Standing* Standings::find(const std::string& machine) const {
  const auto found = standings_.find(machine);
  return found == standings_.end() ? nullptr : &found->second;
}

const pb::MachineRow* Standings::row_of(const std::string& machine) const {
  const Standing* standing = find(machine);
  return standing == nullptr ? nullptr : &standing->row;
}

void Standings::note_refusal(Instant now, const std::string& machine, const std::string& what,
                             uint32_t times, Effects& effects) {
  Standing& standing = standing_of(machine);
  if (standing.refused == 0 || standing.refusal != what) {
    effects.warn("refused a message from machine " + short_id(machine) + ": " + what,
                 {.machine = machine});
  }
  standing.refused += times;
  standing.refusal = what;
  if (standing.write || standing.note_due > now) return;
  standing.note_due = now + kNoteEvery;
  pb::MachineRow row = standing.row;
  row.set_refused(standing.refused);
  row.set_refusal(standing.refusal);
  write(standing, std::move(row), effects);
}

bool Standings::is_too_much(Instant now, const std::string& machine, uint32_t times) {
  auto& seen = standing_of(machine).refused_at;
  for (uint32_t i = 0; i < std::min<uint32_t>(times, kMostRefusals); ++i) seen.push_back(now);
  while (!seen.empty() && (seen.front() + kRefusalWindow < now || seen.size() > kMostRefusals)) {
    seen.pop_front();
  }
  if (seen.size() < kMostRefusals) return false;
  MUSTER_PROBE("a machine that says what it may not loses its line");
  seen.clear();
  return true;
}

void Standings::banish(const std::string& machine, const std::string& what, Effects& effects) {
  Standing& standing = standing_of(machine);
  standing.banished = true;
  excluded_.insert(machine);
  standing.refusal = what;
  to_banish_.insert(machine);
  if (!standing.write) write_banished(standing, effects);
}

void Standings::write_banished(Standing& standing, Effects& effects) {
  pb::MachineRow row = standing.row;
  row.set_misbehaved(true);
  row.set_quarantined(true);
  row.set_refused(standing.refused);
  row.set_refusal(standing.refusal);
  write(standing, std::move(row), effects);
}

void Standings::keep(Instant now, Effects& effects) {
  if (to_banish_.empty()) return;
  if (banish_due_ > now) return effects.wake_by(banish_due_);
  for (const std::string& machine : to_banish_) {
    Standing& standing = standings_.at(machine);
    if (!standing.write) write_banished(standing, effects);
  }
}

StoreLapses& Standings::mutable_store(const std::string& machine) {
  std::optional<StoreLapses>& lapses = standing_of(machine).store;
  return lapses ? *lapses : lapses.emplace(machine);
}

const StoreLapses& Standings::store(const std::string& machine) const {
  static const StoreLapses kNone("");
  const Standing* standing = find(machine);
  return standing != nullptr && standing->store ? *standing->store : kNone;
}

bool Standings::is_news(const pb::Charge& charge) const {
  const Standing* standing = find(charge.machine());
  return standing == nullptr || (!standing->write && !has_charge(standing->row, charge));
}

// A strike is a charge that came before the one before it was made good by many agreeing items;
// one now and then is no reason to lose a machine.
void Standings::add_charge(const std::string& from, const pb::ReportCharge& report,
                           Effects& effects) {
  const pb::Charge& charge = report.charge();
  Standing& standing = standing_of(charge.machine());
  if (standing.write) {
    if (standing.waiting.size() < kMostWaiting) standing.waiting.emplace_back(from, report);
    return;
  }
  pb::Envelope answer = charge_noted(from, report);
  if (has_charge(standing.row, charge)) return effects.send.push_back({std::move(answer)});
  pb::MachineRow row = standing.row;
  auto* charges = row.mutable_charges();
  if (charges->size() >= kMostCharges) charges->DeleteSubrange(0, 1);
  *charges->Add() = charge;
  if (is_forgiven(charge)) charges->rbegin()->set_difference("no details were reported");
  row.set_agreed(0);
  row.set_strikes(charge.agreed() >= kForgivenBy ? 1 : row.strikes() + 1);
  row.set_quarantined(row.quarantined() ||
                      (quarantine_after_ > 0 && row.strikes() >= quarantine_after_));
  standing.replies.push_back({std::move(answer), {}});
  effects.warn("machine " + short_id(charge.machine()) + " was outvoted: " + charge.difference(),
               {.job = charge.job(), .machine = charge.machine()});
  write(standing, std::move(row), effects);
}

void Standings::add_tallies(const std::vector<pb::Tally>& tallies, const OwnerOf& owner_of,
                            Effects& effects) {
  for (const pb::Tally& tally : tallies) {
    Standing& standing = standing_of(tally.machine());
    if (standing.write) continue;
    pb::MachineRow row = standing.row;
    row.set_agreed(tally.agreed() + (tally.charged() ? 0 : row.agreed()));
    if (std::string owner = owner_of(tally.machine()); !owner.empty()) {
      row.set_owner(std::move(owner));
    }
    write(standing, std::move(row), effects);
  }
}

void Standings::pardon(const std::string& client, const pb::Pardon& pardon, int64_t now_ms,
                       Effects& effects) {
  pb::Envelope reply = to_client(client);
  auto refuse = [&](Code code, const std::string& why) {
    *reply.mutable_pardon_reply()->mutable_failure() = to_failure({code, why});
    effects.send.push_back({std::move(reply)});
  };
  const auto matching = named(pardon.machine());
  if (matching.empty()) {
    return refuse(Code::kNotFound,
                  "there is nothing to pardon for machine '" + pardon.machine() + "'");
  }
  if (matching.size() > 1) {
    return refuse(Code::kInvalidArgument,
                  "this prefix matches several machines; give more characters");
  }
  Standing& standing = standings_.at(matching.front());
  if (standing.write)
    return refuse(Code::kTryLater, "that machine's record is being updated; try again");
  pb::MachineRow row = standing.row;
  if (is_distrusted(row)) row.set_pardoned_at_ms(now_ms);
  row.set_strikes(0);
  row.set_quarantined(false);
  forgive_charges(row);
  row.set_misbehaved(false);
  row.set_removed_at_ms(0);
  row.set_drained_at_ms(0);
  row.set_removed_by_owner(false);
  row.set_refused(0);
  row.clear_refusal();
  pb::Envelope otherwise = to_client(client);
  *otherwise.mutable_pardon_reply()->mutable_failure() =
      to_failure({Code::kTryLater, "the database cannot be written; try again in a minute"});
  reply.mutable_pardon_reply()->set_machine(row.machine());
  standing.replies.push_back({std::move(reply), std::move(otherwise)});
  to_banish_.erase(row.machine());
  write(standing, std::move(row), effects);
}

void Standings::remove(const std::string& client, const std::string& machine, int64_t now_ms,
                       Effects& effects, const std::string& by_owner) {
  pb::MachineRow row = standing_of(machine).row;
  note_remover(by_owner, row);
  if (row.removed_at_ms() == 0) row.set_removed_at_ms(now_ms);
  ask_for(client, std::move(row), effects);
}

void Standings::drain(const std::string& client, const std::string& machine, int64_t now_ms,
                      Effects& effects, const std::string& by_owner) {
  pb::MachineRow row = standing_of(machine).row;
  note_remover(by_owner, row);
  if (row.drained_at_ms() == 0 && row.removed_at_ms() == 0) row.set_drained_at_ms(now_ms);
  ask_for(client, std::move(row), effects);
}

void Standings::pause(const std::string& client, const std::string& machine, int64_t now_ms,
                      Effects& effects, std::chrono::seconds length) {
  pb::MachineRow row = standing_of(machine).row;
  if (row.paused_at_ms() == 0) row.set_paused_at_ms(now_ms);
  row.set_paused_until_ms(length.count() > 0 ? now_ms + length / milliseconds(1) : 0);
  ask_for(client, std::move(row), effects);
}

void Standings::end_pauses(Instant now, int64_t now_ms, Effects& effects) {
  for (const auto& [until_ms, machine] : pause_ends_) {
    if (until_ms > now_ms) return effects.wake_by(now + milliseconds(until_ms - now_ms));
    if (now < drain_due_) return effects.wake_by(drain_due_);
    Standing& standing = standings_.at(machine);
    if (standing.write) continue;
    pb::MachineRow row = standing.row;
    row.set_paused_at_ms(0);
    row.set_paused_until_ms(0);
    write(standing, std::move(row), effects);
  }
}

void Standings::trust(const std::string& client, const std::string& machine, bool trusted,
                      Effects& effects) {
  pb::MachineRow row = standing_of(machine).row;
  row.set_trusted(trusted);
  ask_for(client, std::move(row), effects);
}

void Standings::resume(const std::string& client, const std::string& machine, Effects& effects) {
  Standing& standing = standing_of(machine);
  const auto refuse = [&](Code code, const std::string& why) {
    effects.send.push_back({pardon_failure(client, code, why)});
  };
  if (standing.write) {
    return refuse(Code::kTryLater, "that machine's record is being updated; try again");
  }
  if (is_removed_or_drained(standing.row) && !standing.row.removed_by_owner()) {
    return refuse(Code::kPermission,
                  "an operator has removed that machine; only an operator can readmit it, with "
                  "'muster pardon " +
                      short_id(machine) + "'");
  }
  pb::Envelope reply = to_client(client);
  reply.mutable_pardon_reply()->set_machine(machine);
  if (!is_paused(machine) && !standing.row.removed_by_owner()) {
    if (!is_quarantined(machine)) return effects.send.push_back({std::move(reply)});
    return refuse(Code::kPermission,
                  "that machine is quarantined; only an operator can end that, with "
                  "'muster pardon " +
                      short_id(machine) + "'");
  }
  standing.replies.push_back(
      {std::move(reply), pardon_failure(client, Code::kTryLater,
                                        "the database cannot be written; try again in a minute")});
  write(standing, resumed_row(standing.row), effects);
}

Status Standings::add_again(const std::string& machine, Effects& effects) {
  Standing& standing = standing_of(machine);
  MUSTER_CHECK(standing.row.removed_by_owner());
  if (standing.write) return fail(Code::kTryLater, "its record is being updated; try again");
  write(standing, resumed_row(standing.row), effects);
  return {};
}

void Standings::quarantine(const std::string& client, const std::string& machine,
                           Effects& effects) {
  pb::MachineRow row = standing_of(machine).row;
  row.set_quarantined(true);
  ask_for(client, std::move(row), effects);
}

// Answers once the row is there, which it may be.
void Standings::ask_for(const std::string& client, pb::MachineRow row, Effects& effects) {
  Standing& standing = standing_of(row.machine());
  pb::Envelope reply = to_client(client);
  reply.mutable_remove_machine_reply()->set_machine(row.machine());
  reply.mutable_remove_machine_reply()->set_paused_until_ms(row.paused_until_ms());
  const auto refused = [&](const std::string& why) {
    pb::Envelope refusal = to_client(client);
    *refusal.mutable_remove_machine_reply()->mutable_failure() = to_failure({Code::kTryLater, why});
    return refusal;
  };
  const bool is_there = row.SerializeAsString() == standing.row.SerializeAsString();
  if (is_there) return effects.send.push_back({std::move(reply)});
  if (standing.write) {
    return effects.send.push_back({refused("that machine's record is being updated; try again")});
  }
  standing.replies.push_back(
      {std::move(reply), refused("the database cannot be written; try again in a minute")});
  write(standing, std::move(row), effects);
}

void Standings::end_drain(Instant now, const std::string& machine, int64_t now_ms,
                          Effects& effects) {
  Standing& standing = standing_of(machine);
  if (standing.write) return;
  if (now < drain_due_) return effects.wake_by(drain_due_);
  pb::MachineRow row = standing.row;
  row.set_removed_at_ms(now_ms);
  write(standing, std::move(row), effects);
}

Status Standings::may_be_here(const std::string& machine) const {
  const Standing* standing = find(machine);
  if (standing == nullptr || standing->row.removed_at_ms() == 0) return {};
  if (standing->row.removed_by_owner()) {
    return fail(Code::kPermission,
                "its owner has removed it; to add it again, use a new join command, select Add "
                "again under My machines on the website, or run 'muster machine resume " +
                    short_id(machine) + "'",
                Cause::kRemovedByOwner);
  }
  return fail(Code::kPermission,
              "an operator has removed it; 'muster pardon " + short_id(machine) + "' readmits it",
              Cause::kRemovedByOperator);
}

void Standings::write(Standing& standing, pb::MachineRow row, Effects& effects) {
  MUSTER_CHECK(!standing.write);
  standing.write = ids_.next();
  writes_[*standing.write] = row;
  effects.commits.push_back({*standing.write, {SaveMachine{std::move(row)}}});
}

int64_t Standings::first_tried_ms(const std::string& machine, int64_t now_ms) {
  int64_t& tried_ms = standing_of(machine).tried_ms;
  if (tried_ms == 0) tried_ms = now_ms;
  return tried_ms;
}

std::optional<Standings::Settled> Standings::settle(Instant now, const Stored& stored,
                                                    Effects& effects) {
  auto written = writes_.extract(stored.id);
  if (written.empty()) return std::nullopt;
  Settled settled{.machine = written.mapped().machine()};
  Standing& standing = standings_.at(settled.machine);
  standing.write.reset();
  const auto replies = std::exchange(standing.replies, {});
  auto waiting = std::exchange(standing.waiting, {});
  if (stored.outcome != Outcome::kDone) {
    MUSTER_PROBE("a machine's standing could not be committed");
    for (const Reply& reply : replies) {
      if (reply.otherwise.has_to()) effects.send.push_back({reply.otherwise});
    }
    if (standing.banished && !standing.row.misbehaved()) {
      to_banish_.insert(settled.machine);
      banish_due_ = now + kRepeatEvery;
    }
    drain_due_ = now + kRepeatEvery;
    return settled;
  }
  const bool was = standing.row.quarantined(), was_removed = standing.row.removed_at_ms() != 0,
             was_draining = draining_.contains(settled.machine);
  const bool was_paused = is_paused(settled.machine), was_owners = standing.row.removed_by_owner();
  const bool was_trusted = standing.row.trusted(), was_distrusted = is_distrusted(standing.row);
  const int64_t was_until_ms = standing.row.paused_until_ms();
  pause_ends_.erase({was_until_ms, settled.machine});
  standing.row = std::move(written.mapped());
  standing.tried_ms = 0;
  note_row(standing);
  settled.is_drained = draining_.contains(settled.machine) && !was_draining;
  settled.is_quarantined = standing.row.quarantined() && !was;
  settled.is_removed = standing.row.removed_at_ms() != 0 && !was_removed;
  settled.is_distrusted = is_distrusted(standing.row) && !was_distrusted;
  settled.is_trusted = standing.row.trusted() && !was_trusted;
  settled.is_paused_or_resumed =
      is_paused(settled.machine) != was_paused || standing.row.paused_until_ms() != was_until_ms;
  settled.waited = std::move(waiting);
  for (const Reply& reply : replies) effects.send.push_back({reply.when_done});
  const std::string name = short_id(settled.machine);
  if (settled.is_quarantined) {
    effects.warn("machine " + name + " is quarantined; 'muster pardon " + name + "' readmits it",
                 {.machine = settled.machine});
  }
  if (settled.is_drained)
    effects.note("machine " + name + " is drained", {.machine = settled.machine});
  if (settled.is_removed)
    effects.note("machine " + name + " is removed", {.machine = settled.machine});
  if (settled.is_paused_or_resumed) {
    effects.note("machine " + name + (is_paused(settled.machine) ? " is paused" : " is resumed"),
                 {.machine = settled.machine});
  }
  if (standing.row.misbehaved()) to_banish_.erase(settled.machine);
  // What was seen while another row was being written.
  const bool is_banished = to_banish_.contains(settled.machine);
  if (is_banished) write_banished(standing, effects);
  // A row may have said nothing of what is forgiven: it could not be written.
  const bool may_stay = standing.row.removed_at_ms() == 0 && standing.row.drained_at_ms() == 0;
  settled.is_pardoned = !is_banished && !standing.row.quarantined() && may_stay &&
                        (was || was_removed || was_draining || standing.banished);
  if (settled.is_pardoned && was_owners && !was && !standing.banished) {
    effects.note("machine " + name + " is added again", {.machine = settled.machine});
  } else if (settled.is_pardoned) {
    forgive(standing);
    effects.note("machine " + name + " is pardoned", {.machine = settled.machine});
  }
  return settled;
}

void Standings::note_row(const Standing& standing) {
  const pb::MachineRow& row = standing.row;
  const bool drains = row.drained_at_ms() != 0 && row.removed_at_ms() == 0;
  drains ? void(draining_.insert(row.machine())) : void(draining_.erase(row.machine()));
  row.paused_at_ms() != 0 ? void(paused_.insert(row.machine()))
                          : void(paused_.erase(row.machine()));
  if (row.paused_until_ms() != 0) pause_ends_.emplace(row.paused_until_ms(), row.machine());
  standing.is_excluded() ? void(excluded_.insert(row.machine()))
                         : void(excluded_.erase(row.machine()));
}

void Standings::forgive(Standing& standing) {
  standing.banished = false;
  excluded_.erase(standing.row.machine());
  standing.refused = 0;
  standing.refused_at.clear();
  if (standing.store) standing.store->forgive();
}

bool Standings::is_quarantined(const std::string& machine) const {
  const Standing* standing = find(machine);
  return standing != nullptr && (standing->row.quarantined() || standing->banished);
}

bool Standings::is_banished(const std::string& machine) const {
  const Standing* standing = find(machine);
  return standing != nullptr && standing->banished;
}

bool Standings::has_lapsed(Instant now, const std::string& machine) const {
  return store(machine).is_out(now) || is_banished(machine);
}

uint64_t Standings::agreed(const std::string& machine) const {
  const Standing* standing = find(machine);
  return standing == nullptr ? 0 : standing->row.agreed();
}

std::vector<std::string> Standings::pardoned_since(int64_t since_ms) const {
  std::vector<std::string> machines;
  for (const auto& [machine, standing] : standings_) {
    const int64_t at_ms = standing.row.pardoned_at_ms();
    if (at_ms != 0 && at_ms >= since_ms) machines.push_back(machine);
  }
  return machines;
}

std::vector<std::string> Standings::named(const std::string& prefix) const {
  std::vector<std::string> machines;
  if (prefix.empty()) return machines;
  for (auto it = standings_.lower_bound(prefix);
       it != standings_.end() && it->first.starts_with(prefix); ++it) {
    machines.push_back(it->first);
  }
  return machines;
}

std::string Standings::explain(const std::string& machine) const {
  const Standing* standing = find(machine);
  if (standing == nullptr) return "";
  const std::string pardon = "'muster pardon " + short_id(machine) + "' readmits it";
  if (standing->banished) {
    return ": it sent 10 unauthorized messages in a minute (" + standing->refusal + "); " + pardon;
  }
  const std::string lapse = store(machine).lapse_of();
  std::string words = lapse.empty() ? "" : "; " + lapse;
  if (!standing->row.quarantined()) return words;
  if (is_asked_for(standing->row)) return words + ": " + kAskedFor + "; " + pardon;
  return words + ": it was outvoted " + std::to_string(standing->row.strikes()) + " times; " +
         pardon;
}

std::string Standings::explain_refusals(const std::string& machine) const {
  const Standing* standing = find(machine);
  if (standing == nullptr || standing->refused == 0) return "";
  return "; refused: " + std::to_string(standing->refused) +
         " messages, most recently: " + standing->refusal;
}

void Standings::describe(pb::Machine& machine) const {
  const Standing* standing = find(machine.machine());
  if (standing == nullptr) return;
  const auto& charges = standing->row.charges();
  for (int i = std::max(0, charges.size() - kMostChargesShown); i < charges.size(); ++i) {
    if (!is_forgiven(charges[i])) *machine.add_charges() = charges[i];
  }
  machine.set_agreed(standing->row.agreed());
  machine.set_strikes(standing->row.strikes());
  machine.set_quarantined(standing->row.quarantined());
  machine.set_paused(standing->row.paused_at_ms() != 0);
  machine.set_paused_until_ms(standing->row.paused_until_ms());
  if (standing->row.has_trusted()) machine.set_trusted(standing->row.trusted());
  machine.set_refused(standing->refused);
  if (machine.owner().empty()) machine.set_owner(standing->row.owner());
  if (standing->row.removed_at_ms() != 0) machine.set_state("removed");
  if (standing->refused > 0) machine.set_reason("refused: " + standing->refusal);
  if (is_asked_for(standing->row)) machine.set_reason(kAskedFor);
  if (!is_quarantined(machine.machine())) return;
  if (const pb::Charge* last = last_charge(standing->row)) {
    machine.set_reason("outvoted: " + last->difference());
  }
}

void Standings::check() const {
  size_t writing = 0;
  for (const auto& [machine, standing] : standings_) {
    MUSTER_CHECK(standing.row.machine() == machine);
    MUSTER_CHECK(standing.write || (standing.replies.empty() && standing.waiting.empty()));
    MUSTER_CHECK(standing.waiting.size() <= kMostWaiting);
    MUSTER_CHECK(standing.refused_at.size() < kMostRefusals);
    const bool to_banish = standing.banished && !standing.row.misbehaved();
    MUSTER_CHECK(!to_banish || standing.write || to_banish_.contains(machine));
    MUSTER_CHECK(excluded_.contains(machine) == standing.is_excluded());
    if (!standing.write) continue;
    ++writing;
    const auto write = writes_.find(*standing.write);
    MUSTER_CHECK(write != writes_.end() && write->second.machine() == machine);
  }
  MUSTER_CHECK(writing == writes_.size());
  for (const auto& [until_ms, machine] : pause_ends_)
    MUSTER_CHECK(standings_.at(machine).row.paused_until_ms() == until_ms);
}

}  // namespace muster::roles::server
