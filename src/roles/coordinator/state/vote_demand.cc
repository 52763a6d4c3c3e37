#include "roles/coordinator/state/vote_demand.h"

#include "base/check.h"

namespace muster::roles::coordinator {
namespace {

void put(ItemIndices& items, uint32_t index, bool in) {
  in ? void(items.insert(index)) : void(items.erase(index));
}

bool is_lone(const Item& item) {
  return item.is_open() && !item.is_ahead && item.votes.count().is_lone;
}

bool is_provisional(const Item& item) {
  return is_lone(item) && !item.is_check && !item.is_required_check;
}

}  // namespace

size_t VoteDemand::needed(const Item& item) const {
  if (item.is_ahead) return item.earlier_tokens.empty() ? 0 : 1;
  const bool wants_none = !item.is_open() || is_full(item) || is_provisional(item);
  return wants_none ? 0 : item.votes.count().missing;
}

void VoteDemand::refresh(Item& item) {
  ++changes_;
  const size_t wants = needed(item);
  const bool provisional = is_provisional(item);
  const bool was_wanting = item.needed > 0;
  votes_wanted_ += wants - item.needed;
  provisional_ += (provisional ? 1 : 0) - (item.provisional ? 1 : 0);
  item.needed = wants;
  item.provisional = provisional;
  unanswered_ -= item.is_unanswered ? 1 : 0;
  item.is_unanswered = item.lacks_answer();
  unanswered_ += item.is_unanswered ? 1 : 0;
  // A settled segment shares its position with the open one, and must not remove it.
  if (wants > 0 || was_wanting) update_positions(item);
  update_sets(item);
}

void VoteDemand::forget(const Item& item) {
  ++changes_;
  votes_wanted_ -= item.needed;
  unanswered_ -= item.is_unanswered ? 1 : 0;
  for (ItemIndices* set : {&wanting_, &continued_, &limited_, &by_lot_, &ahead_})
    set->erase(item.index());
}

void VoteDemand::update_positions(const Item& item) {
  const bool wants = item.needed > 0;
  if (item.is_ahead) return put(ahead_, item.index(), wants);
  if (!item.generates()) return put(scoring_, item.position, wants);
  put(texts_, item.position, wants && item.votes.size() == 0);
  put(checks_, item.position, wants && item.votes.size() > 0);
}

void VoteDemand::update_sets(const Item& item) {
  const bool wants = item.needed > 0;
  put(wanting_, item.index(), wants);
  put(continued_, item.index(), wants && item.segment > 0);
  put(turns_, item.index(), wants && item.segment == 0 && item.generates() && item.facts->parent);
  put(limited_, item.index(), wants && item.max_batch != UINT32_MAX);
  put(by_lot_, item.index(), wants && item.needs_lot());
  put(lone_checks_, item.index(), wants && is_lone(item));
  put(required_checks_, item.index(), wants && is_lone(item) && item.is_required_check);
}

void VoteDemand::check(const std::vector<Item>& items,
                       const std::map<uint32_t, Item>& ahead) const {
  VoteDemand fresh(redundancy_);
  const auto count = [&](const Item& item) {
    MUSTER_CHECK(item.needed == needed(item));
    MUSTER_CHECK(!item.provisional || (item.is_open() && item.needed == 0));
    fresh.votes_wanted_ += item.needed;
    fresh.provisional_ += item.provisional ? 1 : 0;
    fresh.unanswered_ += item.lacks_answer() ? 1 : 0;
    fresh.update_positions(item);
    fresh.update_sets(item);
  };
  for (const Item& item : items) count(item);
  for (const auto& [index, item] : ahead) count(item);
  MUSTER_CHECK(fresh.lone_checks_ == lone_checks_ && fresh.required_checks_ == required_checks_);
  MUSTER_CHECK(fresh.unanswered_ == unanswered_);
  MUSTER_CHECK(fresh.scoring_ == scoring_ && fresh.texts_ == texts_ && fresh.checks_ == checks_);
  MUSTER_CHECK(fresh.wanting_ == wanting_ && fresh.continued_ == continued_);
  MUSTER_CHECK(fresh.by_lot_ == by_lot_ && fresh.ahead_ == ahead_);
  MUSTER_CHECK(fresh.turns_ == turns_ && fresh.limited_ == limited_);
  MUSTER_CHECK(fresh.votes_wanted_ == votes_wanted_ && fresh.provisional_ == provisional_);
}

}  // namespace muster::roles::coordinator
