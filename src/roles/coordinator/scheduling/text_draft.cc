#include "roles/coordinator/scheduling/text_draft.h"

#include <algorithm>

#include "wire/bounds.h"

namespace muster::roles::coordinator {
namespace {

// These keep a grant within an envelope, and its terms small enough for the record of an answer.
constexpr size_t kMaxGrantBytes = 900U << 10, kMaxLeaseDrafts = 96;

// At most, with a draft for each vote.
size_t grant_bytes_of(const Item& item) {
  constexpr size_t kBytesPerToken = 3, kBytesPerDraft = 128;
  return item.message_bytes() +
         item.votes.size() * (kBytesPerDraft + kBytesPerToken * item.max_tokens);
}

}  // namespace

TextDraft::TextDraft(TextBatch& batch, const std::string& machine, Instant now)
    : batch_(batch),
      lease_{.machine = machine, .granted = now, .deadline = now + Lease::kWithoutProgress} {}

bool TextDraft::add(const Item& item, size_t limit) {
  if (is_closed_ || (item.votes.size() == 0 ? batch_.texts : batch_.checks) >= limit) return false;
  const size_t per_engine = (batch_.texts + batch_.checks) / batch_.engines;
  if (per_engine >= std::min(batch_.max_batch, item.max_batch)) return false;
  const size_t bytes = grant_bytes_of(item);
  // The questions on one image share its transfer, however large it is.
  const bool is_sent = last_ != nullptr && item.shares_images_with(*last_);
  const size_t new_image_bytes = is_sent ? 0 : item.facts->image_bytes;
  const size_t prompt_bytes = lease_.bytes + item.text_bytes();
  is_closed_ = prompt_bytes > Lease::kMaxPromptBytes || request_bytes_ + bytes > kMaxGrantBytes ||
               drafts_ + item.votes.size() > kMaxLeaseDrafts || !item.failures.empty();
  is_closed_ |= !empty() && !is_sent &&
                prompt_bytes + image_bytes_ + new_image_bytes > Lease::kMaxPromptBytes;
  if (is_closed_ && !empty()) return false;
  lease_.add(item);
  request_bytes_ += bytes;
  image_bytes_ += new_image_bytes;
  lease_.unconfirmed_bytes += bytes + new_image_bytes;
  batch_.add(item);
  batch_.unconfirmed_bytes += bytes + new_image_bytes;
  drafts_ += item.votes.size();
  last_ = &item;
  const size_t engine_share = (limit + batch_.engines - 1) / batch_.engines;
  is_closed_ |= lease_.items.size() == kMostLeaseItems ||
                (lease_.items.size() >= engine_share && !item.has_next_sample);
  return true;
}

bool TextDraft::contains(const Item& item) const {
  return std::ranges::find(lease_.items, item.index()) != lease_.items.end();
}

bool TextDraft::is_next_sample(const Item& item) const {
  return last_ != nullptr && last_->has_next_sample && item.position == last_->position + 1;
}

std::optional<Lease> TextDraft::finish() && {
  if (empty()) return std::nullopt;
  return std::move(lease_);
}

}  // namespace muster::roles::coordinator
