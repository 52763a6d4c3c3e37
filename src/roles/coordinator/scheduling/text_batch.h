#pragma once

#include <array>
#include <string>
#include <vector>

#include "roles/coordinator/scheduling/pace.h"

namespace muster::roles::coordinator {

// The lengthy items that one machine has open, over all its leases, and the room for more.
//
// An engine generates its share of the open texts at once, as far as its speed allows. Checks have
// room of their own, because they are short and other machines wait for them.
class TextBatch {
 public:
  // `machine` is lent. `speed` is in cost per second, and 0 if it is unknown.
  TextBatch(const Situation& situation, const Pace& pace, const std::string& machine, double speed);

  // An item whose prompt or earlier segments the machine has cached may exceed its share.
  [[nodiscard]] bool has_room(const Item& item, bool is_cached) const;
  [[nodiscard]] bool has_room_for_new_text() const { return is_below(0, share_); }
  // Adds it to the new lease, which one engine will compute.
  void add(const Item& item) { ++added_[kind_of(item)]; }

 private:
  static size_t kind_of(const Item& item) { return item.votes.size() == 0 ? 0 : 1; }
  [[nodiscard]] bool is_below(size_t kind, size_t limit) const;

  std::array<size_t, 2> held_{}, added_{};  // Texts and checks.
  size_t share_ = 1, capacity_ = 1;         // Of one engine.
  size_t engines_ = 1;
};

// The items of the machine's leases that it has not answered.
std::vector<const Item*> open_items(const Items& items, const Leases& leases,
                                    const std::string& machine);

// Whether the machine had the same role in the previous segment: generating it, or checking it.
bool has_cached_prefix(const Item& item, const std::string& machine);

}  // namespace muster::roles::coordinator
