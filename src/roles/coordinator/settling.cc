#include "roles/coordinator/settling.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>
#include <vector>

#include "base/probe.h"
#include "base/token_lists.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/state/drafts.h"
#include "roles/coordinator/state/voters.h"
#include "roles/coordinator/voting/judging.h"
#include "wire/segments.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

bool is_finite(const pb::Answer& answer) {
  if (!std::isfinite(answer.tolerance())) return false;
  return std::all_of(answer.responses().begin(), answer.responses().end(), [](const auto& r) {
    return std::isfinite(r.loglikelihood()) && std::isfinite(r.margin());
  });
}

// The journal has verified them.
pb::GrantTerms terms_of(const pb::Answer& answer) {
  pb::Record record;
  return record.ParseFromString(answer.grant().body()) ? record.grant() : pb::GrantTerms();
}

bool has_right_lists(const Item& item, const pb::Answer& answer) {
  return std::ranges::all_of(answer.responses(), [&](const pb::Response& response) {
    if (!item.facts->lists_tokens) return response.token_lists().empty();
    return are_valid_token_lists(response.token_lists(), response.tokens());
  });
}

// Whether each response has the form that its kind of request calls for.
bool has_right_kind(const Item& item, const pb::Answer& answer) {
  return std::all_of(answer.responses().begin(), answer.responses().end(), [&](const auto& r) {
    if (!item.generates()) return r.text().empty() && r.token_ids().empty() && r.logprobs().empty();
    return is_valid_generation(r, item.facts->max_tokens, item.segment * kSegmentTokens);
  });
}

// A later segment's verdict holds only after the same earlier tokens. In an open job, a restored
// database may give an index to another request.
std::string settled_digest(const Items& items, const Item& item) {
  return item.segment > 0 || items.can_grow() ? item.digest() : "";
}

// Moves the responses out of a record that has to wait, as most do after a takeover.
Responses take_responses(google::protobuf::RepeatedPtrField<pb::Response>& from, TextStore& texts) {
  Responses responses(from.begin(), from.end());
  google::protobuf::RepeatedPtrField<pb::Response>().Swap(&from);
  texts.store(responses);
  return responses;
}

bool is_contradicted_value(const Item& item) {
  return item.votes_at_settling == 1 && item.votes.count().is_contradicted;
}

// Of no machine.
Vote value_of(const pb::Settled& settled, Responses responses) {
  Vote value;
  value.numeric_class = settled.numeric_class();
  value.model_digest = settled.model_digest();
  const auto its_vote = Digest::from_bytes(settled.votes_size() > 0 ? settled.votes(0) : "");
  if (its_vote) value.digest = *its_vote;
  value.responses = std::move(responses);
  value.tolerance = settled.tolerance();
  return value;
}

}  // namespace

bool Settling::take_answer(Instant now, const OpenedRecord& opened, const std::string& owner,
                           Effects& effects) {
  const uint32_t index = opened.record.answer().item();
  const bool has_lease = parts_.leases.holders(index).contains(opened.machine);
  // What was there when this coordinator came was in time, for all that it can know.
  const bool is_late = running_ && !has_lease;
  if (parts_.items.has(index)) return add_vote(now, opened, owner, is_late, effects);
  if (index >= parts_.items.frozen().index_limit() ||
      parts_.standings.is_quarantined(opened.machine))
    return true;
  Answer& early = early_answers_[index].emplace_back(Answer{opened, {}, owner, is_late});
  early.responses = take_responses(*early.opened.record.mutable_answer()->mutable_responses(),
                                   parts_.items.text_store());
  return true;
}

bool Settling::add_vote(Instant now, const OpenedRecord& opened, const std::string& owner,
                        bool is_late, Effects& effects) {
  const pb::Answer& answer = opened.record.answer();
  const Item& item = parts_.items[answer.item()];
  const bool fits = answer.request_digest() == item.digest() &&
                    answer.responses_size() == item.request_count() && is_finite(answer) &&
                    has_right_lists(item, answer);
  if (!fits || !has_right_kind(item, answer)) {
    effects.warn(
        "an answer of " + short_id(opened.machine) + " does not match its requests and is ignored",
        {.job = key_.job(), .machine = opened.machine});
    return false;
  }
  const bool was_contested = item.is_contested();
  Vote vote{opened.machine,
            owner,
            opened.digest,
            answer.numeric_class(),
            {answer.responses().begin(), answer.responses().end()},
            answer.model_digest(),
            is_late};
  vote.tolerance = answer.tolerance();
  vote.choices = choices_of(item.for_scoring(), vote.responses);
  if (item.generates()) describe_generation(item, opened.record.epoch(), terms_of(answer), vote);
  const LeaseId lease{vote.turn.first, vote.turn.second};
  vote.is_late |= parts_.leases.was_recalled(lease, item.index());
  if (vote.is_late) MUSTER_PROBE("an answer comes when its machine's turn is over");
  const bool ends_text = !vote.responses.front().continues();
  if (parts_.standings.is_quarantined(opened.machine))
    (void)parts_.items.distrust(item.index(), opened.machine);
  if (parts_.items.vote(item.index(), std::move(vote)) != ItemVotes::Added::kNew) return true;
  recount(item);
  const Vote* standing = item.votes.find(opened.machine);
  const bool stands = standing != nullptr && standing->digest == opened.digest;
  if (stands) {
    if (running_ && ends_text) parts_.machines.speeds.note_answer(opened.machine, item.bytes);
    note_repairs(now, item, *standing, effects);
    parts_.owners.on_vote(now);
    parts_.machines.on_served(opened.machine);
    if (item.generates()) parts_.leasing.close_text(now, opened.machine, item, effects);
  } else if (item.generates()) {
    MUSTER_PROBE("a text is set aside, and its machine may vote again");
    parts_.leasing.release(now, lease, opened.machine, item.index());
  }
  if (item.is_contested() && !was_contested && !item.is_settled()) {
    effects.warn("item " + std::to_string(answer.item()) + ": the answer of " +
                     short_id(opened.machine) + " does not agree; another machine is asked",
                 {.job = key_.job(), .machine = opened.machine});
  }
  if (item.is_settled()) judge_votes(now, item, effects);
  if (running_) settle_if_agreed(now, item, redundancy_, effects);
  if (item.generates()) {
    parts_.leasing.stop_needless(item, effects);
  } else {
    parts_.leasing.close_answered(now, opened.machine);
  }
  return true;
}

void Settling::note_repairs(Instant now, const Item& item, const Vote& repair, Effects& effects) {
  if (!item.is_open() || !item.votes.awaits_recheck()) return;
  std::set<std::string> machines;
  for (const Vote& vote : item.votes.ballot().votes) {
    if (item.votes.is_repaired(vote.machine) && repair.rejected(vote.text))
      machines.insert(vote.machine);
  }
  for (const std::string& machine : machines) {
    MUSTER_PROBE("a text is repaired");
    parts_.items.choose(item.index(), "", now);
    effects.note(parts_.items.frozen().name_of(item) + ": the text of " + short_id(machine) +
                     " was repaired, and is checked again",
                 {.job = key_.job(), .machine = machine});
  }
}

void Settling::take_settled(const OpenedRecord& opened) {
  const pb::Settled& settled = opened.record.settled();
  const uint64_t epoch = opened.record.epoch();
  const bool believed = epoch < key_.epoch() &&
                        settled.item() < parts_.items.frozen().index_limit() &&
                        (parts_.items.can_grow() ||
                         settled.responses_size() == parts_.items[settled.item()].request_count());
  if (!believed || running_) return;
  Adopted& best = adopted_[{settled.item(), settled.request_digest()}];
  // Within an epoch, a value with one vote can be followed by one with more.
  if (std::pair(epoch, settled.votes_size()) < std::pair(best.epoch, best.settled.votes_size()))
    return;
  best = {epoch, settled};
  best.responses = take_responses(*best.settled.mutable_responses(), parts_.items.text_store());
}

void Settling::take_items(Instant now, uint32_t first, Effects& effects) {
  for (uint32_t i = first; i < parts_.items.size(); ++i) {
    const Item& item = parts_.items[i];
    if (early_answers_.contains(i)) MUSTER_PROBE("an answer was read before its page");
    if (item.is_open()) open_item(now, item, effects);
  }
}

bool Settling::will_adopt(const Item& item) const {
  const auto found = adopted_.find({item.index(), settled_digest(parts_.items, item)});
  return found != adopted_.end() && std::ssize(found->second.responses) == item.request_count() &&
         !found->second.responses.front().continues();
}

void Settling::doubt(const std::string& machine) {
  parts_.standings.doubt(machine);
  parts_.items.recount_votes_of(machine);
}

void Settling::add_stored_votes(const Item& item) {
  for (Vote& vote : first_votes_.find(item, parts_.items.frozen().stride())) {
    MUSTER_PROBE("a stored vote is used");
    parts_.items.restore_vote(item.index(), std::move(vote));
  }
  if (item.votes.disputed()) MUSTER_PROBE("a dispute is taken over from the database");
}

void Settling::adopt_if_settled(Instant now, const Item& item, Effects& effects) {
  if (item.is_ahead) return;
  const auto found = adopted_.extract({item.index(), settled_digest(parts_.items, item)});
  if (found.empty() || !item.is_open()) return;
  const Adopted& adopted = found.mapped();
  if (std::ssize(adopted.responses) != item.request_count()) return;
  const auto votes = static_cast<size_t>(std::max(1, adopted.settled.votes_size()));
  Vote value = value_of(adopted.settled, adopted.responses);
  // The client of an open job may have used the reply.
  if (votes == 1 && !parts_.items.can_grow() &&
      decide(item.votes.ballot(), {}, {&value, votes}).is_contradicted) {
    MUSTER_PROBE("a contradicted value is not adopted");
    // The value's own vote may be lost.
    if (!item.votes.count().is_contradicted) parts_.items.add_objector(item.index(), "");
    return;
  }
  // The value and the votes stay as they are; the record is this epoch's.
  MUSTER_PROBE("a settled item is adopted");
  settle(now, adopted.settled, std::move(value), votes, effects);
}

void Settling::continue_texts(Instant now, Effects& effects) {
  constexpr int kSegmentsPerRound = 256;  // A takeover can find more than one step has time for.
  Items& items = parts_.items;
  const auto has_more = [&] {
    return items.has_changed_text() || items.texts().has_text_to_continue();
  };
  const auto end_leases = [&](const Item& stale) { parts_.leasing.recall_item(stale, effects); };
  for (int i = 0; i < kSegmentsPerRound && has_more(); ++i) {
    // A settled segment is replaced only after those ahead of it have been reviewed.
    const Item* next =
        items.has_changed_text() ? items.review_text(end_leases) : items.continue_text();
    if (next == nullptr) continue;
    MUSTER_PROBE("a text continues in another segment");
    if (next->votes.size() > 0) MUSTER_PROBE("a segment was answered ahead of its predecessor");
    open_item(now, *next, effects);
  }
  if (has_more()) effects.wake_by(now);
}

void Settling::open_item(Instant now, const Item& item, Effects& effects) {
  for (const std::string& machine : parts_.standings.quarantined()) {
    (void)parts_.items.distrust(item.index(), machine);
  }
  add_stored_votes(item);
  // As before begin(), nothing settles until all answers and an earlier verdict have been read.
  const bool was_running = std::exchange(running_, false);
  if (auto waiting = early_answers_.extract(item.index())) {
    for (Answer& early : waiting.mapped()) {
      for (pb::Response& response : early.responses.whole())
        *early.opened.record.mutable_answer()->add_responses() = std::move(response);
      (void)add_vote(now, early.opened, early.owner, early.is_late, effects);
    }
  }
  running_ = was_running;
  if (!running_) return;  // begin() does the rest.
  if (item.votes.size() > 0) recount(item);
  adopt_if_settled(now, item, effects);
  settle_if_agreed(now, item, redundancy_, effects);
}

void Settling::settle(Instant now, const pb::Settled& settled, Vote value, size_t votes,
                      Effects& effects) {
  parts_.journal.write(settled, value.responses);
  parts_.items.settle(settled.item(), std::move(value), votes, settled.trusted_alone());
  judge_votes(now, parts_.items[settled.item()], effects);
}

Decision Settling::decision_on(const Item& item, size_t votes) const {
  VotingRules rules = parts_.items.rules_of(item);
  rules.votes = votes;
  rules.first_class = parts_.machines.first_class();
  return decide(item.votes.ballot(), rules);
}

void Settling::settle_if_agreed(Instant now, const Item& item, size_t votes, Effects& effects) {
  if (!item.is_open() || item.is_ahead || item.votes.size() < votes) return;
  const Decision decision = decision_on(item, votes);
  if (decision.missing == 0) settle_as(now, item, decision, effects);
}

void Settling::settle_as(Instant now, const Item& item, const Decision& decision,
                         Effects& effects) {
  if (is_held(item, decision)) return;
  const Vote& value = *decision.supporters.front();
  pb::Settled settled;
  settled.set_item(item.index());
  settled.set_request_digest(settled_digest(parts_.items, item));
  for (const Vote* vote : decision.supporters) {
    if (vote == &value || !item.is_late(*vote)) settled.add_votes(std::string(vote->digest.view()));
  }
  settled.set_numeric_class(value.numeric_class);
  settled.set_model_digest(value.model_digest);
  // One vote confirms nothing, so its own measurement is not the item's tolerance.
  if (settled.votes_size() > 1) settled.set_tolerance(decision.tolerance);
  settled.set_trusted_alone(item.votes.count().is_lone && decision.support == 1);
  if (!item.generates() || !value.responses.front().continues()) {
    effects.count(Count::What::kItemSettled, parts_.is_upload
                                                 ? Count::kUploadedTask
                                                 : parts_.items.frozen().tasks()[item.task].task);
  }
  settle(now, settled, value_of(settled, value.responses), decision.support, effects);
  parts_.leasing.stop_needless(item, effects);
}

bool Settling::is_held(const Item& item, const Decision& decision) const {
  const auto may_stand_alone = [this](const Vote* vote) {
    return parts_.machines.trust.is_trusted_or_own(vote->machine);
  };
  if (!parts_.items.can_grow() || std::ranges::any_of(decision.supporters, may_stand_alone))
    return false;
  // The support may count several machines of one owner.
  std::set<std::string> owners;
  for (const Vote* vote : decision.supporters) {
    if (!item.is_late(*vote)) owners.insert(vote->owner);
  }
  return std::min(decision.support, owners.size()) < redundancy_;
}

void Settling::reopen_contradicted(Instant now, Effects& effects) {
  std::erase_if(contradicted_, [&](uint32_t index) {
    const Item& whole = parts_.items.outcome(index % parts_.items.frozen().stride());
    if (!whole.acknowledged || whole.is_settled_segment()) return whole.has_failed;
    // An earlier segment may have settled on other tokens since.
    if (!parts_.items.has(index) || !is_contradicted_value(parts_.items[index])) return true;
    MUSTER_PROBE("the only vote on a settled item is contradicted");
    parts_.items.reopen(index);
    const Item& item = parts_.items[index];
    effects.wake_by(now);
    effects.warn(parts_.items.frozen().name_of(item) +
                     ": its only vote is contradicted; another machine is asked",
                 {.job = key_.job()});
    for (const std::string& machine : parts_.standings.quarantined())
      (void)parts_.items.distrust(index, machine);
    recount_and_settle(now, item, effects);
    return true;
  });
}

void Settling::settle_provisional(Instant now, Effects& effects) {
  constexpr int kPartForChecks = 10;  // Of the time that the other work took.
  const VoteDemand& demand = parts_.items.demand();
  const size_t checks = lone_voters_ == LoneVoters::kTrusted ? demand.lone_checks().size() : 0;
  const size_t lone = demand.provisional() + checks;
  if (lone == 0 || !demand.ahead().empty() || lone < parts_.items.progress().open()) {
    if (demand.unanswered() > 0) only_checks_since_.reset();
    return;
  }
  const Instant since = *(only_checks_since_ = only_checks_since_.value_or(now));
  const Instant limit = since + (since - begun_) / kPartForChecks;
  if (checks > 0 && !should_skip_checks(situation(), now, limit - now)) {
    if (now < limit) effects.wake_by(limit);
    return;
  }
  if (checks > 0) MUSTER_PROBE("a job ends without some of its checks");
  settle_lone_answers(now, /*with_checks=*/true, effects);
}

void Settling::keep_provisional(Instant now, Effects& effects) {
  settle_lone_answers(now, /*with_checks=*/false, effects);
}

void Settling::settle_lone_answers(Instant now, bool with_checks, Effects& effects) {
  for (const Item& item : parts_.items) {
    if (item.provisional || (with_checks && item.is_open() && item.votes.count().is_lone))
      settle_as(now, item, decision_on(item, redundancy_), effects);
  }
}

void Settling::begin(Instant now, Effects& effects) {
  running_ = true;
  begun_ = now;
  parts_.owners.on_vote(now);
  for (const Item& item : parts_.items) adopt_if_settled(now, item, effects);
  watch_owners(now, effects);
  for (const Item& item : parts_.items) settle_if_agreed(now, item, redundancy_, effects);
  continue_texts(now, effects);
}

// ---- Whose votes count.

// Where owners have no vote to add and do not agree, those that came late are heard before the
// machines of one count as several.
void Settling::recount(const Item& item) {
  if (!item.is_open()) return;
  const bool are_exhausted = owners_are_exhausted(situation(), item);
  const bool hears_all = are_exhausted && item.votes.disputed();
  if (hears_all) parts_.items.recount(item.index(), /*by_machine=*/false, hears_all);
  const bool by_machine = are_exhausted && !(hears_all && item.votes.count().missing == 0);
  if (by_machine) MUSTER_PROBE("every owner has voted: votes of machines count");
  parts_.items.recount(item.index(), by_machine, hears_all);
}

void Settling::recount_and_settle(Instant now, const Item& item, Effects& effects) {
  recount(item);
  if (running_) settle_if_agreed(now, item, redundancy_, effects);
}

void Settling::recount_all(Instant now, Effects& effects) {
  for (const Item& item : parts_.items) recount_and_settle(now, item, effects);
}

void Settling::look_again_at_disputes() {
  for (uint32_t i : parts_.items.demand().by_lot()) {
    if (parts_.items[i].votes.disputed()) disputes_to_recount_.insert(i);
  }
}

void Settling::watch_owners(Instant now, Effects& effects) {
  if (!running_) return;
  // This comes first, because a stored dispute must not be counted before the owners are known.
  const bool wants_votes = !parts_.items.demand().wanting().empty();
  if (parts_.owners.look(now, parts_.machines, parts_.leases, parts_.standings, wants_votes,
                         effects)) {
    parts_.items.set_distinct_owners(parts_.owners.must_be_distinct(parts_.items));
    recount_all(now, effects);
  }
  disputes_to_recount_.merge(parts_.leasing.take_ended_disputes());
  for (uint32_t i : std::exchange(disputes_to_recount_, {})) {
    if (!parts_.items[i].is_settled()) recount_and_settle(now, parts_.items[i], effects);
  }
}

// Each vote on a settled item is judged once, whenever it came. Where one vote was enough there is
// nobody to be outvoted by. An open job's client may already have used that reply, so it stays.
void Settling::judge_votes(Instant now, const Item& item, Effects& effects) {
  if (is_contradicted_value(item) && !parts_.items.can_grow()) contradicted_.insert(item.index());
  if (item.votes_at_settling < 2 || item.is_reused) return;
  const Decision decision = item.decision();
  for (const Vote* vote : decision.standing) {
    if (parts_.standings.has_judged(item.index(), vote->machine)) continue;
    const bool answered_alone = situation().may_answer_alone(vote->machine);
    const Judgement judgement = decision.judge(*vote);
    if (judgement.agrees) credit(item, *vote);
    if (judgement.is_charged) {
      charge(now, item, *vote, effects);
    } else if (judgement.is_outvoted || judgement.is_contested) {
      parts_.standings.on_contested(item.index(), vote->machine);
    }
    // Its votes elsewhere are worth something else now.
    if (situation().may_answer_alone(vote->machine) != answered_alone)
      parts_.items.recount_votes_of(vote->machine);
  }
}

void Settling::credit(const Item& item, const Vote& vote) {
  // Any user with access to the other run can read its answers.
  const bool earns_trust = !item.had_reused_vote;
  if (!earns_trust) MUSTER_PROBE("an answer that could have been copied earns no trust");
  parts_.standings.on_agreed(item.index(), vote.machine, earns_trust);
}

void Settling::charge(Instant now, const Item& item, const Vote& vote, Effects& effects) {
  MUSTER_PROBE("a machine is charged");
  const std::string where =
      parts_.items.frozen().name_of(item) + ", " + difference(vote, item.value);
  effects.warn(short_id(vote.machine) + " was outvoted: " + where,
               {.job = key_.job(), .machine = vote.machine});
  effects.count(Count::What::kVoteDisagreed);
  parts_.standings.charge(now, item.index(), vote.machine, where);
}

void Settling::hear_standings(Instant now, const pb::Lend& lend, Effects& effects) {
  for (const pb::Loan& loan : lend.loans()) {
    if (parts_.standings.set_before(loan.machine(), loan.agreed()))
      parts_.items.recount_votes_of(loan.machine());
  }
  const auto& listed = lend.trusted_machines();
  for (const std::string& machine :
       parts_.machines.trust.set_listed({listed.begin(), listed.end()}))
    parts_.items.recount_votes_of(machine);
  std::set<std::string> named(lend.quarantined().begin(), lend.quarantined().end());
  if (!running_) named.insert(lend.pardoned().begin(), lend.pardoned().end());
  for (const std::string& machine : parts_.standings.set_quarantined(std::move(named))) {
    MUSTER_PROBE("a machine is quarantined during a job");
    for (const Item& item : parts_.items) {
      const bool had_voted = !item.is_settled() && parts_.items.distrust(item.index(), machine);
      if (had_voted) recount_and_settle(now, item, effects);
    }
    for (const auto& [index, ahead] : parts_.items.texts().ahead())
      (void)parts_.items.distrust(index, machine);
    for (auto& [index, answers] : early_answers_)
      std::erase_if(answers, [&](const Answer& early) { return early.opened.machine == machine; });
  }
}

// ---- Where nobody can vote.

void Settling::settle_whatever_agrees(Instant now, Effects& effects) {
  // What trusted machines said alone waits: should one be charged here, others can vote on it.
  std::vector<uint32_t> open;
  for (const Item& item : parts_.items) {
    if (item.is_open() && !item.provisional) open.push_back(item.index());
  }
  for (const uint32_t index : open) settle_whatever_agrees(now, parts_.items[index], effects);
}

void Settling::settle_whatever_agrees(Instant now, const Item& item, Effects& effects) {
  if (item.votes.size() == 0 && !item.is_contested()) return;
  parts_.items.end_wait(item.index());
  settle_if_agreed(now, item, redundancy_, effects);
  if (item.is_open() && item.is_contested()) {
    // No owner has a vote to add, so those of machines decide.
    parts_.items.recount(item.index(), /*by_machine=*/true);
    settle_if_agreed(now, item, redundancy_, effects);
  }
  if (!item.votes.disputed()) settle_if_agreed(now, item, 1, effects);
  if (item.is_open() && item.is_contested() && !ask_voters_again(item, effects))
    give_up_dispute(item, effects);
}

// An honest text is refuted now and then.
bool Settling::ask_voters_again(const Item& item, Effects& effects) {
  const std::vector<std::string> machines = voters_to_ask_again(item);
  if (machines.empty()) return false;
  MUSTER_PROBE("the voters of a disputed text are asked again");
  for (const std::string& machine : machines) {
    parts_.items.ask_again(item.index(), machine);
    effects.warn(parts_.items.frozen().name_of(item) + ": no further machine can vote, so " +
                     short_id(machine) + " checks the other text",
                 {.job = key_.job(), .machine = machine});
  }
  return true;
}

bool Settling::settle_like_previous_segments(Instant now, Effects& effects) {
  bool has_settled = false;
  for (const uint32_t i : ItemIndices(parts_.items.demand().continued())) {
    const Item& item = parts_.items[i];
    const size_t enough = item.previous->votes_at_settling;
    if (enough >= redundancy_ || item.votes.size() < enough) continue;
    if (item.is_ahead || item.previous->trusted_alone) continue;
    if (item.is_contested() || item.votes.awaits_recheck()) continue;
    parts_.items.end_wait(i);
    settle_if_agreed(now, item, enough, effects);
    has_settled |= item.is_settled();
  }
  return has_settled;
}

void Settling::give_up(const Item& item, const std::string& why, Effects& effects,
                       bool is_impossible) {
  parts_.items.give_up(item.index(), why, is_impossible);
  parts_.leasing.stop_needless(item, effects);
  for (const auto& [machine, count] : item.failures)
    parts_.machines.excuse_failure(machine, item.index());
}

// Any of the voters may be wrong, so what they have answered alone needs a check.
void Settling::give_up_dispute(const Item& item, Effects& effects) {
  const std::set<std::string> machines = parties_to(item);
  const std::string why = describe_dispute(machines) + ", and no further machine can vote; " +
                          std::string(kRemedyOfDispute);
  effects.warn("giving up on " + parts_.items.frozen().name_of(item) + ": " + why,
               {.job = key_.job()});
  give_up(item, why, effects);
  for (const std::string& machine : machines) {
    if (!parts_.standings.is_trusted(machine) && !situation().may_answer_alone(machine)) continue;
    parts_.standings.on_contested(item.index(), machine);
    parts_.items.recount_votes_of(machine);
  }
}

Situation Settling::situation() const {
  return {parts_.items,  parts_.leases,    parts_.machines,
          parts_.owners, parts_.standings, lone_voters_};
}

}  // namespace muster::roles::coordinator
