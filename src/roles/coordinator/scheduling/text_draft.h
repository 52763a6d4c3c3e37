#pragma once

#include <optional>
#include <string>

#include "roles/coordinator/scheduling/text_batch.h"

namespace muster::roles::coordinator {

// Collects the texts and checks of a new lease, and counts them into the machine's batch. It keeps
// the grant within an envelope. An item that has failed before gets a lease of its own.
class TextDraft {
 public:
  // `batch` outlives the object.
  TextDraft(TextBatch& batch, const std::string& machine, Instant now);

  // Adds the item unless the machine holds `limit` of its kind already. Returns whether it did.
  bool add(const Item& item, size_t limit);

  // No further item fits into this lease, but one may fit into the next.
  [[nodiscard]] bool is_closed() const { return is_closed_; }
  [[nodiscard]] bool empty() const { return lease_.items.empty(); }
  [[nodiscard]] bool contains(const Item& item) const;
  // Whether the item has the same prompt or images as the one that was added last.
  [[nodiscard]] bool is_next_sample(const Item& item) const;
  [[nodiscard]] const TextBatch& batch() const { return batch_; }
  [[nodiscard]] const std::string& machine() const { return lease_.machine; }

  // None if it is empty.
  std::optional<Lease> finish() &&;

 private:
  TextBatch& batch_;
  Lease lease_;
  const Item* last_ = nullptr;
  bool is_closed_ = false;
  size_t drafts_ = 0, request_bytes_ = 0, image_bytes_ = 0;
};

}  // namespace muster::roles::coordinator
