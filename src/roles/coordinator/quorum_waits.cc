#include "roles/coordinator/quorum_waits.h"

#include <algorithm>
#include <string>

#include "base/probe.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/state/voters.h"

namespace muster::roles::coordinator {

void QuorumWaits::watch(Instant now, Effects& effects) {
  constexpr size_t kItemsPerMillisecond = 100;
  if (now < next_pass_) return effects.wake_by(next_pass_);
  forget_finished();
  next_pass_ = now + milliseconds(waits_.size() / kItemsPerMillisecond);
  reason_ = {};
  for (auto& [index, since] : waits_) {
    const Item& item = situation_.items.outcome(index);
    if (!lacks_voter(now, item)) {
      since.reset();
      continue;
    }
    since = std::max(since.value_or(now), excused_);
    if (const Instant due = *since + wait_for(now, item); now < due) {
      effects.wake_by(due);
    } else {
      since = now;
      end_wait(now, item, effects);
    }
    if (item.is_open()) note_reason(item);
  }
}

void QuorumWaits::forget_finished() {
  std::erase_if(waits_, [this](const auto& entry) {
    const Item& item = situation_.items.outcome(entry.first);
    if (item.is_open() || item.is_settled_segment()) return false;
    if (item.is_settled() && !item.is_reused) is_pool_small_ = item.votes_at_settling < redundancy_;
    return true;
  });
}

// A job without machines is waiting for its turn among other jobs.
bool QuorumWaits::lacks_voter(Instant now, const Item& item) const {
  const Situation& s = situation_;
  if (!item.is_open() || item.votes.size() == 0 || s.expects_answer(item)) return false;
  if (s.machines.lent().empty() ? s.machines.supply.others_may_come(now)
                                : s.machines.supply.may_return(now))
    return false;
  return item.needed == 0 || needs_another_machine(s, item);
}

bool QuorumWaits::is_held(const Item& item) const {
  if (!item.is_open() || item.votes.size() == 0 || item.is_contested()) return false;
  if (!situation_.holders(item).empty() || has_trusted_or_own_vote(item)) return false;
  return item.needed == 0 || needs_another_machine(situation_, item);
}

bool QuorumWaits::has_held_reply() const {
  return std::ranges::any_of(
      waits_, [this](const auto& entry) { return is_held(situation_.items.outcome(entry.first)); });
}

bool QuorumWaits::has_no_use_for_machines() const {
  return std::ranges::all_of(waits_, [this](const auto& entry) {
    const Item& item = situation_.items.outcome(entry.first);
    if (!item.is_open()) return !item.is_settled_segment();
    const auto has_voted = [&](const std::string& owner) { return item.votes.has_owner(owner); };
    return is_held(item) && std::ranges::all_of(situation_.owners.others(), has_voted);
  });
}

bool QuorumWaits::has_trusted_or_own_vote(const Item& item) const {
  return std::ranges::any_of(item.votes.all(), [this](const Vote& vote) {
    return situation_.machines.trust.is_trusted_or_own(vote.machine);
  });
}

Duration QuorumWaits::wait_for(Instant now, const Item& item) const {
  const bool has_waited = is_pool_small_ || (item.previous != nullptr &&
                                             item.previous->votes_at_settling < redundancy_);
  const bool is_disputed = item.is_contested() || item.votes.awaits_recheck();
  if (has_waited && !is_disputed && has_trusted_or_own_vote(item)) return {};
  if (situation_.owners.has_queued_workers()) return quorum_wait_ + kMaxQueueWait;
  if (situation_.machines.supply.others_may_come(now)) return quorum_wait_ + kMaxWaitForOthers;
  return situation_.owners.wait_for_others(quorum_wait_);
}

void QuorumWaits::note_reason(const Item& item) {
  if (reason_.cause == Cause::kReplyHeld) return;
  if (item.votes.count().is_contradicted) {
    reason_ = votes_differ(parties_to(item));
    return;
  }
  if (item.votes.disputed() || has_trusted_or_own_vote(item)) {
    reason_ = too_few_voters(situation_.owners.has_queued_workers());
    return;
  }
  MUSTER_PROBE("a reply is held");
  reason_ = {"a reply is held, because it has the votes of fewer than " +
                 std::to_string(redundancy_) +
                 " owners and none is from your own or a trusted machine; add a machine, or ask an "
                 "operator for 'muster machine trust'",
             Cause::kReplyHeld};
}

void QuorumWaits::end_wait(Instant now, const Item& item, Effects& effects) {
  settling_.settle_whatever_agrees(now, item, effects);
  if (item.is_settled()) is_pool_small_ = item.votes_at_settling < redundancy_;
  // The next round opens a further segment, leases a disputed text, or ends the other waits.
  if (!item.is_open() || item.votes.has_asked_again()) effects.wake_by(now);
}

}  // namespace muster::roles::coordinator
