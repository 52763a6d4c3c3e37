#include "roles/coordinator/scheduling/text_batch.h"

#include <algorithm>
#include <cmath>

#include "wire/generation_limits.h"

namespace muster::roles::coordinator {

TextBatch::TextBatch(const Situation& s, const Pace& pace, const std::string& machine,
                     double speed) {
  // A step takes hardly longer for a few texts than for one.
  constexpr double kTokensPerSecondAndText = 2, kMinTexts = 4, kMaxTexts = 64;
  for (const Item* item : open_items(s.items, s.leases, machine)) ++held_[kind_of(*item)];
  engines_ = s.machines.find(machine)->engines;
  if (speed <= 0 || s.items.demand().wanting().empty()) return;
  const double tokens_per_second = speed / static_cast<double>(kGeneratedTokenCost);
  capacity_ = static_cast<size_t>(
      std::clamp(tokens_per_second / kTokensPerSecondAndText, kMinTexts, kMaxTexts));
  const double share =
      std::ceil(pace.fraction_of(machine) * static_cast<double>(s.items.demand().wanting().size()));
  share_ = std::clamp<size_t>(static_cast<size_t>(share), 1, capacity_);
}

bool TextBatch::has_room(const Item& item, bool is_cached) const {
  // Other texts may have taken a text's place while its previous segment was checked.
  return is_below(kind_of(item), is_cached ? capacity_ + capacity_ / 2 : share_);
}

bool TextBatch::is_below(size_t kind, size_t limit) const {
  return added_[kind] < limit && held_[kind] + added_[kind] < limit * engines_;
}

std::vector<const Item*> open_items(const Items& items, const Leases& leases,
                                    const std::string& machine) {
  std::vector<const Item*> open;
  for (const LeaseId& id : leases.of(machine)) {
    for (const uint32_t i : leases.find(id)->items) {
      if (!items[i].votes.has(machine)) open.push_back(&items[i]);
    }
  }
  return open;
}

bool has_cached_prefix(const Item& item, const std::string& machine) {
  if (item.previous == nullptr) return false;
  const Item& previous = *item.previous;
  const Vote* vote = previous.votes.find(machine);
  return vote != nullptr && !previous.votes.disputed() &&
         vote->took_draft() == (item.votes.size() > 0);
}

}  // namespace muster::roles::coordinator
