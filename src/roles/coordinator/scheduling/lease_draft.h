#pragma once

#include <optional>
#include <string>

#include "roles/coordinator/scheduling/pace.h"
#include "roles/coordinator/scheduling/text_batch.h"

namespace muster::roles::coordinator {

// Collects the items of a new lease and limits its size.
//
// A lease holds about ten seconds of work, or two minutes if all its texts reach their token limit.
// It also holds at most half of the machine's share of the remaining work, so all machines finish
// together. A first lease is smaller, because it rests on an assumed speed. An item that has failed
// before is tried alone. The samples of a document stay together as far as time allows.
//
// Lengthy items have leases of their own, which a TextBatch limits instead.
class LeaseDraft {
 public:
  // `machine` is lent. The parts that `situation` refers to outlive the object.
  LeaseDraft(const Situation& situation, const Pace& pace, const std::string& machine, Instant now);

  // Whether the item is of the lease's kind, and the machine's batch has room for a lengthy one.
  [[nodiscard]] bool takes(const Item& item) const;
  // Whether takes() is false for every item that has not begun, apart from the next sample.
  [[nodiscard]] bool takes_only_begun() const {
    return (joins_batch_ || lease_.is_lengthy()) && !batch_.has_room_for_new_text();
  }
  // Returns false, from then on, if the item does not fit. The first item always fits.
  bool add(const Item& item);

  [[nodiscard]] bool is_full() const;
  [[nodiscard]] bool empty() const { return lease_.items.empty(); }
  [[nodiscard]] bool contains(const Item& item) const;
  [[nodiscard]] size_t cost() const { return lease_.bytes; }
  [[nodiscard]] const std::string& machine() const { return lease_.machine; }

  // None if it is empty.
  std::optional<Lease> finish() &&;

 private:
  [[nodiscard]] bool is_next_sample(const Item& item) const;
  [[nodiscard]] size_t batch_size() const { return running_ + lease_.items.size(); }

  const Machines& machines_;
  Lease lease_;
  TextBatch batch_;
  const Item* last_ = nullptr;
  bool joins_batch_ = false, is_closed_ = false;
  size_t max_items_ = 1;
  size_t running_ = 0;               // The texts in the batch that it joins, for each engine.
  uint32_t max_batch_ = UINT32_MAX;  // The lowest Item::max_batch among those and its own.
  double max_scoring_cost_ = 0, max_generating_cost_ = 0;
  double filled_ = 0;  // The fraction of its time that the items take.
  size_t text_bytes_ = 0, grant_bytes_ = 0, drafts_ = 0;
};

}  // namespace muster::roles::coordinator
