#include "roles/coordinator/scheduling/text_stragglers.h"

#include <algorithm>
#include <map>

#include "roles/coordinator/state/voters.h"

namespace muster::roles::coordinator {

TextStragglers::TextStragglers(const Situation& s, TextBatches& batches, Instant now)
    : situation_(s), batches_(batches), now_(now) {
  for (const auto& [name, batch] : batches) {
    if (s.leases.of(name).empty()) idle_.insert(idle_.end(), name);
    const MachineSpeeds::Lent& lent = s.machines.speeds.of(name);
    const size_t running = std::max<size_t>(batch.capacity, lent.running_texts);
    if (batch.texts > running) running_.emplace(name, running);
  }
}

// An engine starts texts in the order of their grants, so the latest ones are waiting.
void TextStragglers::take_waiting(TextDraft& draft) {
  const Situation& s = situation_;
  const std::string& machine = draft.machine();
  const size_t limit = std::min(draft.batch().text_share, draft.batch().capacity);
  if (draft.batch().texts >= limit || !s.machines.is_reliable(machine)) return;
  for (const auto& [name, running] : running_) {
    TextBatch& holder = batches_.at(name);
    const std::set<LeaseId>& ids = s.leases.of(name);
    for (auto id = ids.rbegin(); id != ids.rend() && holder.texts > running; ++id) {
      for (const uint32_t i : s.leases.find(*id)->without_draft) {
        if (draft.is_closed() || draft.batch().texts >= limit) return;
        const Item& item = s.items[i];
        const bool is_movable = holder.texts > running && item.votes.size() == 0 &&
                                !item.needs_lot() && s.holders(item).size() == 1;
        if (is_movable && may_vote(s, machine, item) && draft.add(item, limit)) --holder.texts;
      }
    }
  }
}

bool TextStragglers::would_overtake(const TextBatch& copier, const TextBatch& holder,
                                    const Lease& lease) const {
  constexpr double kMinSpeedup = 2;  // Equal machines can differ by half in their first answers.
  if (!copier.is_measured || holder.seconds_per_token < kMinSpeedup * copier.seconds_per_token)
    return false;
  return (holder.seconds_per_token - copier.seconds_per_token) * lease.max_tokens >
         to_seconds(now_ - lease.granted);
}

// A holder that has finished no text counts as the median machine, and may be far slower. A trusted
// machine does not wait to find that out about an untrusted one.
bool TextStragglers::may_be_much_slower(const std::string& machine, const Lease& lease) const {
  constexpr double kMargin = 1.5;
  const Situation& s = situation_;
  if (s.items.can_grow() || lease.without_draft.empty()) return false;
  if (batches_.at(lease.machine).is_measured && s.machines.speeds.of(lease.machine).has_generated)
    return false;
  if (s.machines.trust.is_vouched_for(machine) && !s.machines.trust.is_vouched_for(lease.machine))
    return true;
  const TextBatch& copier = batches_.at(machine);
  return copier.is_measured &&
         to_seconds(now_ - lease.granted) > kMargin * copier.seconds_per_token * lease.max_tokens;
}

bool TextStragglers::is_late_for(const std::string& machine, const Lease& lease,
                                 const Item& item) const {
  const Situation& s = situation_;
  const bool is_exclusive = now_ - lease.granted < Lease::kExclusiveFor;
  if (item.votes.size() > 0) return !is_exclusive && idle_.contains(machine);
  // A turn's time depends on its prompt and the cache, so it hardly shows a machine's speed.
  if (is_exclusive && s.items.can_grow()) return false;
  const TextBatch& holder = batches_.at(lease.machine);
  if (holder.is_overdue && holder.is_late_with(lease, s.leases, now_)) return true;
  // A machine that answers one text now and then is never overdue.
  constexpr double kMaxGenerations = 4;
  const TextBatch& copier = batches_.at(machine);
  double patience = kMaxGenerations * copier.seconds_per_token * lease.max_tokens;
  // If one machine has taken all texts, the others are only measured by copying one.
  constexpr double kUnmeasuredPatienceS = 300;
  if (patience == 0 && holder.texts > 1) patience = kUnmeasuredPatienceS;
  const bool is_old = !is_exclusive && patience > 0 && to_seconds(now_ - lease.granted) > patience;
  if (is_old && idle_.contains(machine)) return true;
  if (!would_overtake(copier, holder, lease) && !may_be_much_slower(machine, lease)) return false;
  return !is_exclusive || item.needed == 1 || s.standings.is_trusted(machine) ||
         s.machines.trust.is_vouched_for(machine);
}

// One copy for each vote, and one more if that copy is late too.
bool TextStragglers::may_copy(const std::string& machine, const Item& item,
                              size_t late_holders) const {
  const Situation& s = situation_;
  if (item.needed == 0 || item.votes.disputed() || item.failures.contains(machine)) return false;
  const size_t missing = item.votes.size() == 0 || is_answered_alone(s, item) ? 1 : item.needed;
  const size_t holders = s.holders(item).size();
  return holders < missing + late_holders && holders <= 2 * missing && may_vote(s, machine, item);
}

// The latest leases come first, because their texts are the furthest from their end. A share leaves
// the slow machines theirs, so copies may exceed it by a quarter. The share of a holder of unknown
// speed means little, so copies of its texts may fill the batch.
void TextStragglers::copy_late(TextDraft& draft) const {
  const Situation& s = situation_;
  const TextBatch& batch = draft.batch();
  const size_t max_texts =
      std::clamp<size_t>(batch.text_share + batch.text_share / 4, 1, batch.capacity);
  const bool is_idle = idle_.contains(draft.machine());
  std::map<uint32_t, size_t> late_holders;  // By item.
  for (auto next = s.leases.all().rbegin(); next != s.leases.all().rend(); ++next) {
    if (draft.is_closed() || (batch.texts >= batch.capacity && !is_idle)) return;
    const Lease& lease = next->second;
    const auto holder = batches_.find(lease.machine);
    if (!lease.generates() || holder == batches_.end()) continue;
    const bool is_unknown = may_be_much_slower(draft.machine(), lease);
    const bool is_slow = holder->second.is_overdue || would_overtake(batch, holder->second, lease);
    if (!is_idle && !is_unknown && (!is_slow || batch.texts >= max_texts)) continue;
    for (const uint32_t i : lease.items) {
      const Item& item = s.items[i];
      if (!is_late_for(draft.machine(), lease, item) || draft.contains(item)) continue;
      if (may_copy(draft.machine(), item, ++late_holders[i]))
        draft.add(item, item.votes.size() == 0 && !is_unknown ? max_texts : batch.capacity);
    }
  }
}

}  // namespace muster::roles::coordinator
