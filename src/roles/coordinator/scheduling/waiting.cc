#include "roles/coordinator/scheduling/waiting.h"

#include <algorithm>
#include <iterator>

#include "roles/coordinator/scheduling/allocation.h"
#include "roles/coordinator/state/voters.h"
#include "wire/runs/waiting_words.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

constexpr int kMostAttempts = 3;  // At having the model ready.
constexpr const char* kTooFewVoters = "too few machines can vote; waiting for another";
constexpr const char* kQueuedVoters =
    "waiting up to 1 hour for a queued worker to cross-check; --quorum_wait sets another limit";

// What the machines that are here do before they are ready, or why they cannot be; somebody at
// work: nothing.
WaitReason waiting_for_the_model(const Situation& s) {
  std::string unable, preparing;
  bool all_ready = true, has_failed = false;
  for (const auto& [name, machine] : s.machines.lent()) {
    all_ready &= machine.ready;
    has_failed |= machine.failures > 0;
    if (!machine.ready && !machine.preparing.empty()) preparing = ": " + machine.preparing;
    if (!machine.unable.empty()) unable = "machine " + short_id(name) + ": " + machine.unable;
  }
  if (!all_ready && !unable.empty()) return {unable, Cause::kMachineUnable};
  if (!all_ready) return {"machines are loading the model" + preparing, Cause::kLoadingModel};
  if (has_failed) return {"machines are pausing after a failed attempt", Cause::kBetweenLeases};
  const bool has_taker = std::ranges::any_of(
      s.machines.lent(), [&](const auto& entry) { return is_useful(s, entry.first); });
  return {has_taker ? "machines are between two leases"
                    : "waiting for another machine, because its own can add no further vote",
          Cause::kBetweenLeases};
}

// Each new reason is stored and printed, so the time is rounded up in large steps.
std::string waiting_for_a_machine(const MachineSupply& supply) {
  constexpr int64_t kSteps[] = {10, 30, 60, 120, 300, 600, 1200, 1800}, kHour = 3600;
  if (supply.awaits_download())
    return "no machine is free to compute; earlier downloads of shared weights must end first";
  const int64_t time_s = supply.free_within_s();
  if (time_s == 0) return "no machine is free to compute";
  const int64_t* step = std::ranges::lower_bound(kSteps, time_s);
  const int64_t shown_s = step != std::end(kSteps) ? *step : (time_s + kHour - 1) / kHour * kHour;
  return "no machine is free to compute; another job should return one within " +
         time_span_text(1000 * shown_s);
}

// By a machine whose votes count, or one that is not known any more.
bool was_answered(const Situation& s) {
  const auto& classes = s.items.progress().answered_classes();
  return std::any_of(classes.begin(), classes.end(), [&](const std::string& its_class) {
    bool is_known = false;
    for (const auto& [name, machine] : s.machines.known()) {
      if (machine.numeric_class != its_class) continue;
      if (!s.standings.is_quarantined(name)) return true;
      is_known = true;
    }
    return !is_known;
  });
}

// Whether items are waiting, and each of them already has an answer.
bool only_lacks_further_votes(const Situation& s) {
  const auto& wanting = s.items.demand().wanting();
  return !wanting.empty() && std::all_of(wanting.begin(), wanting.end(),
                                         [&](uint32_t i) { return s.items[i].votes.size() > 0; });
}

// Whether a worker in a batch queue could add a vote to an answered item. A text counts the votes
// of its weakest segment, so a later segment waits only for as many as the one before it had.
bool awaits_queued_voter(const Situation& s) {
  return s.owners.has_queued_workers() &&
         std::ranges::any_of(s.items.demand().wanting(), [&](uint32_t i) {
           const Item& item = s.items[i];
           return item.votes.size() > 0 && (item.previous == nullptr || item.votes.disputed() ||
                                            item.votes.size() < item.previous->votes_at_settling);
         });
}

// An open job has no lease between any two requests, and a report may precede the next grant.
bool is_between_leases(const Situation& s) {
  if (!s.machines.any_was_ready()) return false;
  return s.items.demand().wanting().empty() ||
         std::ranges::any_of(s.machines.lent(), [&](const auto& entry) {
           return s.machines.may_work(entry.first) && entry.second.failures == 0 &&
                  is_useful(s, entry.first);
         });
}

// Empty while a machine of the job can add a vote, or an item has no answer at all.
std::set<std::string> machines_in_dispute(const Situation& s) {
  std::set<std::string> machines;
  const auto can_vote = [&](const auto& entry) {
    return s.machines.may_serve(entry.first) && is_useful(s, entry.first);
  };
  if (s.items.contradictions().empty() || !s.leases.empty() || !s.machines.any_was_ready() ||
      s.items.demand().unanswered() > 0 || std::ranges::any_of(s.machines.lent(), can_vote))
    return machines;
  for (const auto& [machine, indices] : s.items.contradictions()) {
    if (std::ranges::any_of(indices, [&](uint32_t i) { return s.items[i].is_open(); }))
      machines.insert(machine);
  }
  return machines;
}

}  // namespace

bool is_stuck(const Situation& s, Instant now) {
  if (s.items.can_grow() && s.items.size() == 0) {
    const auto may_serve = [&](const auto& entry) { return s.machines.may_serve(entry.first); };
    return !s.machines.any_was_ready() && !s.machines.supply.others_may_come(now) &&
           std::ranges::none_of(s.machines.lent(), may_serve);
  }
  const bool others_may_vote = s.items.demand().wanting().empty()
                                   ? s.machines.supply.may_return(now)
                                   : s.machines.supply.others_may_come(now);
  const auto is_expected = [&](const auto& entry) { return s.may_answer(entry.second.machine); };
  if (others_may_vote || std::ranges::any_of(s.leases.all(), is_expected)) return false;
  if (now - s.owners.last_vote() < kMaxQueueWait && awaits_queued_voter(s)) return false;
  const auto& lent = s.machines.lent();
  const bool can_go_on = std::any_of(lent.begin(), lent.end(), [&](const auto& entry) {
    return s.machines.may_serve(entry.first) && is_useful(s, entry.first);
  });
  return !can_go_on && s.items.progress().open() > 0;
}

const Error* nobody_has_the_model(const Situation& s) {
  if (was_answered(s)) return nullptr;
  const Error *missing = nullptr, *cannot = nullptr;
  bool has_hope = false;
  for (const auto& [name, entry] : s.machines.backoffs().all()) {
    has_hope |= entry.why.cause == Cause::kYielding;
    if (entry.why.code == Code::kNotFound) missing = &entry.why;
    const bool declines = entry.why.code == Code::kDisk || entry.why.cause == Cause::kHubAllowance;
    // Nor has whoever says that it has it, and answers nothing.
    const bool is_final =
        declines || entry.why.code == Code::kNotFound || entry.why.code == Code::kFailed;
    has_hope |= !is_final && (entry.why.code == Code::kUnavailable || entry.times < kMostAttempts);
    if (declines || entry.times >= kMostAttempts) cannot = &entry.why;
  }
  if (has_hope) return nullptr;
  return missing != nullptr ? missing : cannot;
}

std::set<std::string> parties_to(const Item& item) {
  const Ballot& ballot = item.votes.ballot();
  std::set<std::string> machines = ballot.objectors;
  for (const Vote& vote : ballot.votes) machines.insert(vote.machine);
  std::erase_if(machines, [&](const std::string& machine) {
    return machine.empty() || ballot.distrusted.contains(machine);
  });
  return machines;
}

std::string describe_dispute(const std::set<std::string>& machines) {
  return "the answers of " + short_ids(machines) + " do not agree" +
         (machines.size() < 2 ? " with an earlier one" : "");
}

WaitReason votes_differ(const std::set<std::string>& machines) {
  return {describe_dispute(machines) + "; " + std::string(kRemedyOfDispute), Cause::kVotesDiffer};
}

WaitReason too_few_voters(bool has_queued_workers) {
  return has_queued_workers ? WaitReason{kQueuedVoters}
                            : WaitReason{kTooFewVoters, Cause::kTooFewVoters};
}

WaitReason waiting_reason(const Situation& s, bool stuck) {
  const bool is_idle = s.items.can_grow() && s.items.progress().open() == 0;
  if (is_idle && (s.items.size() > 0 || s.machines.any_was_ready())) return {};
  const auto& lent = s.machines.lent();
  const auto& backoffs = s.machines.backoffs().all();
  if (const auto machines = machines_in_dispute(s); !machines.empty())
    return votes_differ(machines);
  if (lent.empty() && !s.machines.supply.nobody_can().empty())
    return {s.machines.supply.nobody_can(), Cause::kNoSuitableMachine};
  if (lent.empty() && !backoffs.empty()) {
    const auto& [name, entry] = *backoffs.begin();
    return {"machine " + short_id(name) + ": " + entry.why.message + "; it will be retried later",
            Cause::kMachineUnable};
  }
  if (stuck && s.owners.is_lone_worker() && only_lacks_further_votes(s)) return {};
  if (lent.empty() && !stuck && awaits_queued_voter(s)) return {kQueuedVoters};
  if (lent.empty() && stuck && only_lacks_further_votes(s))
    return {kTooFewVoters, Cause::kTooFewVoters};
  if (lent.empty()) return {waiting_for_a_machine(s.machines.supply), Cause::kNoFreeMachine};
  if (!s.leases.empty() || (s.items.can_grow() && !is_idle && is_between_leases(s))) return {};
  const bool some_cannot = std::any_of(
      lent.begin(), lent.end(), [](const auto& entry) { return !entry.second.unable.empty(); });
  if (some_cannot || is_idle) return waiting_for_the_model(s);
  if (s.items.progress().open() == 0) {
    return {"waiting for the storage nodes to store the settled items", Cause::kSavingAnswers};
  }
  if (stuck) return {kTooFewVoters, Cause::kTooFewVoters};
  return waiting_for_the_model(s);
}

}  // namespace muster::roles::coordinator
