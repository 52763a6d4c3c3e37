#include "roles/coordinator/scheduling/text_allocation.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/coordinator/scheduling/allocation.h"

namespace muster::roles::coordinator {
namespace {

// Whether the voter had the same role in the previous segment or turn: generating it, or checking
// it.
bool has_cached_prefix(const Item& item, const Item& previous, const Vote& vote) {
  return !previous.votes.disputed() && vote.took_draft() == (item.votes.size() > 0);
}

bool has_free_place(const Situation& s, const Item& item) {
  return item.needs_lot() || s.holders(item).size() < (item.votes.size() == 0 ? 1 : item.needed);
}

}  // namespace

TextAllocator::TextAllocator(const Situation& s, Instant now)
    : situation_(s), now_(now), batches_(plan_batches(s, now)), stragglers_(s, batches_, now) {
  const VoteDemand& demand = s.items.demand();
  for (const auto& [name, batch] : batches_) unconfirmed_bytes_ += batch.unconfirmed_bytes;
  const size_t few = 2 * s.leases.texts();
  if (demand.text_positions().size() <= few)
    unleased_texts_ = with_free_places(demand.text_positions());
  if (demand.check_positions().size() <= few)
    unleased_checks_ = with_free_places(demand.check_positions());
  for (const uint32_t i : demand.by_lot()) {
    if (s.items[i].generates()) own_.emplace(s.items[i].chosen, &s.items[i]);
  }
  for (const uint32_t i : demand.continued()) {
    const Item& item = s.items[i];
    if (!has_free_place(s, item)) continue;
    if (item.votes.size() == 0) later_segments_.push_back(&item);
    for (const Vote& vote : item.previous->votes.all()) {
      if (has_cached_prefix(item, *item.previous, vote)) own_.emplace(vote.machine, &item);
    }
  }
  if (!s.items.can_grow()) return;
  find_turns();
  find_room_for_limited();
}

void TextAllocator::find_turns() {
  const Situation& s = situation_;
  for (const uint32_t i : s.items.demand().turns()) {
    const Item& item = s.items[i];
    if (*item.facts->parent >= i || !has_free_place(s, item)) continue;
    const Item& parent = *s.items.outcome(*item.facts->parent).parts().back();
    for (const Vote& vote : parent.votes.all()) {
      if (has_cached_prefix(item, parent, vote)) turns_.emplace(vote.machine, &item);
    }
  }
}

// After a crash an item needs a small batch, and the batches of an open job may never shrink by
// themselves. The emptiest machine that may take the item therefore drains until it fits.
void TextAllocator::find_room_for_limited() {
  const Situation& s = situation_;
  for (const uint32_t i : s.items.demand().limited()) {
    const Item& item = s.items[i];
    const std::string* emptiest = nullptr;
    size_t fewest = SIZE_MAX;
    for (const auto& [name, batch] : batches_) {
      const size_t held = (batch.texts + batch.checks) / batch.engines;
      if (held >= fewest || !s.machines.may_work(name) || !has_place(s, name, item)) continue;
      emptiest = &name;
      fewest = held;
    }
    if (emptiest == nullptr) continue;
    if (!item.needs_lot()) own_.emplace(*emptiest, &item);
    if (fewest >= item.max_batch) draining_.insert(*emptiest);
  }
}

std::set<uint32_t> TextAllocator::with_free_places(const std::set<uint32_t>& positions) const {
  std::set<uint32_t> free;
  for (const uint32_t position : positions) {
    if (has_free_place(situation_, situation_.items.at_position(position)))
      free.insert(free.end(), position);
  }
  return free;
}

// The server drops what exceeds its queues, and full batches of long prompts could fill them.
bool TextAllocator::may_send_to(const TextBatch& batch) const {
  constexpr size_t kMaxBytesToMachine = 4U << 20, kMaxBytesOfJob = 32U << 20;
  return batch.unconfirmed_bytes == 0 ||
         (batch.unconfirmed_bytes < kMaxBytesToMachine && unconfirmed_bytes_ < kMaxBytesOfJob);
}

// A trusted machine keeps no text for an untrusted one that is still loading the model.
bool TextAllocator::takes_leftovers(const std::string& machine) const {
  const Machines& machines = situation_.machines;
  if (situation_.items.can_grow()) return true;
  if (open_texts().empty() || !machines.trust.is_vouched_for(machine)) return false;
  const TextBatch& batch = batches_.at(machine);
  return batch.texts < batch.capacity &&
         std::ranges::none_of(machines.lent(), [&](const auto& entry) {
           return machines.trust.is_vouched_for(entry.first) &&
                  machines.is_ready_soon(entry.first, now_);
         });
}

std::optional<Lease> TextAllocator::next_lease(const std::string& machine, Source source,
                                               Rng& rng) {
  TextBatch& batch = batches_.at(machine);
  if (batch.is_overdue || !may_send_to(batch)) return std::nullopt;
  if (draining_.contains(machine) && source != Source::kOwn) return std::nullopt;
  TextDraft draft(batch, machine, now_);
  switch (source) {
    case Source::kOwn:
      offer_own(false, draft);
      if (!draining_.contains(machine)) offer_turns(draft);
      break;
    case Source::kChecks:
      offer_checks(batch.check_share, rng, draft);
      break;
    case Source::kMoreChecks:
      offer_checks(batch.limit(), rng, draft);
      break;
    case Source::kTexts:
      offer_texts(rng, draft);
      break;
    case Source::kMoreTexts:
      if (takes_leftovers(machine)) offer_from(open_texts(), 0, batch.capacity, draft);
      break;
    case Source::kRetries:
      if (batch.texts + batch.checks == 0) offer_own(true, draft);
      break;
    case Source::kWaiting:
      stragglers_.take_waiting(draft);
      break;
    case Source::kLate:
      stragglers_.copy_late(draft);
      break;
  }
  std::optional<Lease> lease = std::move(draft).finish();
  if (!lease) return lease;
  lease->is_copy = source == Source::kLate;
  unconfirmed_bytes_ += lease->unconfirmed_bytes;
  return lease;
}

// After a failure a machine tries other items first, which shows whether it or the item is at
// fault. Such retries come only from offer_own().
bool TextAllocator::offer(const Item& item, size_t limit, TextDraft& draft) const {
  const std::string& machine = draft.machine();
  if (item.failures.contains(machine) && !item.is_probe &&
      !situation_.machines.is_reliable(machine))
    return false;
  return has_place(situation_, machine, item) && !draft.contains(item) && draft.add(item, limit);
}

// Other texts may have taken a text's place while its previous segment was checked.
void TextAllocator::offer_own(bool takes_retries, TextDraft& draft) const {
  const TextBatch& batch = draft.batch();
  const size_t limit = std::max(batch.limit(), batch.capacity + batch.capacity / 2);
  for (auto [next, end] = own_.equal_range(draft.machine()); next != end; ++next) {
    const Item& item = *next->second;
    if (draft.is_closed()) return;
    if (offer(item, limit, draft) || !takes_retries || !draft.empty()) continue;
    if (has_place(situation_, draft.machine(), item)) draft.add(item, limit);
  }
}

// A conversation moves rather than wait in a queue while another machine has room, or keep one
// machine much busier than the rest.
void TextAllocator::offer_turns(TextDraft& draft) const {
  const TextBatch& batch = draft.batch();
  const bool are_all_full = batch.text_share > batch.capacity;
  const size_t max_texts =
      are_all_full ? batch.limit() : std::min(batch.capacity, 2 * (batch.text_share + 1));
  for (auto [next, end] = turns_.equal_range(draft.machine()); next != end; ++next) {
    const Item& item = *next->second;
    if (offer(item, item.votes.size() == 0 ? max_texts : batch.limit(), draft))
      MUSTER_PROBE("a turn follows its parent");
  }
}

void TextAllocator::offer_checks(size_t limit, Rng& rng, TextDraft& draft) const {
  const std::set<uint32_t>& open =
      unleased_checks_ ? *unleased_checks_ : situation_.items.demand().check_positions();
  if (open.empty() || draft.batch().checks >= limit) return;
  for (const uint32_t index : situation_.items.demand().required_checks()) {
    if (situation_.items[index].generates()) offer(situation_.items[index], limit, draft);
  }
  offer_from(open, random_block(open, rng), limit, draft);
}

void TextAllocator::offer_texts(Rng& rng, TextDraft& draft) const {
  const Situation& s = situation_;
  const TextBatch& batch = draft.batch();
  const std::set<uint32_t>& open = open_texts();
  if (batch.texts >= batch.text_share) return;
  // Each lease costs signatures, so a full engine's queue is refilled in few large steps.
  if (batch.texts > batch.capacity + batch.queue / 2) return;
  for (const Item* segment : later_segments_) {
    if (draft.is_closed() || batch.texts >= batch.text_share) return;
    offer(*segment, batch.text_share, draft);
  }
  if (open.empty()) return;
  uint32_t start = random_block(open, rng);
  if (const std::optional<uint32_t>& index = s.machines.find(draft.machine())->last_item) {
    const Item& last = s.items[*index];
    if (continues_at(s, last, last.position + 1)) start = last.position + 1;
  }
  offer_from(open, start, batch.text_share, draft);
}

// The samples of a document may exceed `limit`, because they share their prompt's cache.
void TextAllocator::offer_from(const std::set<uint32_t>& positions, uint32_t start, size_t limit,
                               TextDraft& draft) const {
  // A busy machine may be unable to check any of a large job's texts. It searches again later.
  constexpr size_t kMaxSearchWhileBusy = 4096;
  const TextBatch& batch = draft.batch();
  const size_t with_samples = std::min(2 * limit, batch.limit());
  const bool is_busy = batch.texts + batch.checks > 0;
  size_t left = is_busy ? std::min(positions.size(), kMaxSearchWhileBusy) : positions.size();
  for (auto next = positions.lower_bound(start); left > 0 && !draft.is_closed(); --left, ++next) {
    if (next == positions.end()) next = positions.begin();
    const Item& item = situation_.items.at_position(*next);
    const size_t allowed = draft.is_next_sample(item) ? with_samples : limit;
    if ((item.votes.size() == 0 ? batch.texts : batch.checks) >= allowed) return;
    offer(item, allowed, draft);
  }
}

uint32_t TextAllocator::random_block(const std::set<uint32_t>& positions, Rng& rng) const {
  const Items& items = situation_.items;
  const auto found = positions.lower_bound(static_cast<uint32_t>(rng.below(items.size())));
  return items.at_position(found == positions.end() ? *positions.begin() : *found).block;
}

}  // namespace muster::roles::coordinator
