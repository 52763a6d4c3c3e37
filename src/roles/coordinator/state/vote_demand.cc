#include "roles/coordinator/state/vote_demand.h"

#include "base/check.h"

namespace muster::roles::coordinator {
namespace {

void put(ItemIndices& items, uint32_t index, bool in) {
  in ? void(items.insert(index)) : void(items.erase(index));
}

}  // namespace

size_t VoteDemand::needed(const Item& item, size_t enough) const {
  const bool wants_none = !item.is_open() || (is_full(item) && !item.votes.lacks_candidate());
  return wants_none ? 0 : item.votes.wanted(enough);
}

void VoteDemand::refresh(Item& item) {
  ++changes_;
  const size_t enough = enough_(item);
  const size_t wants = needed(item, enough);
  const bool provisional = item.is_open() && enough < redundancy_ && item.votes.wanted(enough) == 0;
  const bool was_wanting = item.needed > 0;
  votes_wanted_ += wants - item.needed;
  provisional_ += (provisional ? 1 : 0) - (item.provisional ? 1 : 0);
  item.needed = wants;
  item.provisional = provisional;
  // A settled segment shares its position with the open one, and must not remove it.
  if (wants > 0 || was_wanting) update_positions(item);
  update_sets(item);
}

void VoteDemand::update_positions(const Item& item) {
  const bool wants = item.needed > 0;
  if (!item.generates()) return put(scoring_, item.position, wants);
  put(texts_, item.position, wants && item.votes.size() == 0);
  put(checks_, item.position, wants && item.votes.size() > 0);
}

void VoteDemand::update_sets(const Item& item) {
  const bool wants = item.needed > 0;
  const bool touched = item.votes.size() > 0 || !item.failures.empty();
  put(wanting_, item.index(), wants);
  put(continued_, item.index(), wants && item.segment > 0);
  put(turns_, item.index(), wants && item.segment == 0 && item.generates() && item.facts->parent);
  put(limited_, item.index(), wants && item.max_batch != UINT32_MAX);
  put(tried_, item.index(), wants && touched && item.votes.lacks_candidate());
  put(by_lot_, item.index(), wants && item.needs_lot());
  put(outvoted_, item.index(), item.is_open() && item.votes.outvotes_candidates());
}

void VoteDemand::check(const std::vector<Item>& items) const {
  VoteDemand fresh(redundancy_, enough_);
  for (const Item& item : items) {
    MUSTER_CHECK(item.needed == needed(item, enough_(item)));
    MUSTER_CHECK(!item.provisional || (item.is_open() && item.needed == 0));
    fresh.votes_wanted_ += item.needed;
    fresh.provisional_ += item.provisional ? 1 : 0;
    fresh.update_positions(item);
    fresh.update_sets(item);
  }
  MUSTER_CHECK(fresh.scoring_ == scoring_ && fresh.texts_ == texts_ && fresh.checks_ == checks_);
  MUSTER_CHECK(fresh.wanting_ == wanting_ && fresh.continued_ == continued_);
  MUSTER_CHECK(fresh.by_lot_ == by_lot_ && fresh.tried_ == tried_ && fresh.outvoted_ == outvoted_);
  MUSTER_CHECK(fresh.turns_ == turns_ && fresh.limited_ == limited_);
  MUSTER_CHECK(fresh.votes_wanted_ == votes_wanted_ && fresh.provisional_ == provisional_);
}

}  // namespace muster::roles::coordinator
