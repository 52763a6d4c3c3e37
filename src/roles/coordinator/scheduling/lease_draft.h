#pragma once

#include <optional>
#include <string>

#include "roles/coordinator/scheduling/pace.h"

namespace muster::roles::coordinator {

// Collects the items of a new lease that generates no text, and limits its size.
//
// A lease holds about ten seconds of work. It also holds at most half of the machine's share of the
// remaining work, so all machines finish together. A first lease is smaller, because it rests on an
// assumed speed. An item that has failed before is tried alone.
class LeaseDraft {
 public:
  // `machine` is lent. The parts that `situation` refers to outlive the object.
  LeaseDraft(const Situation& situation, const Pace& pace, const std::string& machine, Instant now);

  // Returns false, from then on, if the item does not fit. The first item always fits.
  bool add(const Item& item);

  [[nodiscard]] bool is_full() const { return is_closed_ || lease_.items.size() >= max_items_; }
  [[nodiscard]] bool empty() const { return lease_.items.empty(); }
  [[nodiscard]] bool contains(const Item& item) const;
  [[nodiscard]] size_t cost() const { return lease_.bytes; }
  [[nodiscard]] const std::string& machine() const { return lease_.machine; }

  // None if it is empty.
  std::optional<Lease> finish() &&;

 private:
  const Machines& machines_;
  Lease lease_;
  bool is_closed_ = false;
  size_t max_items_ = 1, max_cost_ = 0;
};

}  // namespace muster::roles::coordinator
