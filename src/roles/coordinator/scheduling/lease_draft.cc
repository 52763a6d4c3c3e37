#include "roles/coordinator/scheduling/lease_draft.h"

#include <algorithm>

#include "wire/bounds.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

constexpr double kLeaseSeconds = 10, kFirstLeaseSeconds = 2;
// An engine generates many texts in little more time than one, and most texts end long before their
// token limit. With kLeaseSeconds, a machine that was measured on one text would never get two.
constexpr double kGeneratingLeaseSeconds = 120;
// Each lease waits for its longest text, and a job's only machine has no work to share.
constexpr double kLoneFirstGeneratingSeconds = 600;
// These keep a grant within an envelope, and its terms small enough for the record of an answer.
constexpr size_t kMaxLeaseTextBytes = 256u << 10, kMaxGrantBytes = 900u << 10, kMaxLeaseDrafts = 96;

double known_speed(const Machines::Lent& lent) {
  return lent.bytes_per_second > 0 ? lent.bytes_per_second : lent.assumed_speed;
}

// At most, with a draft for each vote.
size_t grant_bytes_of(const Item& item) {
  constexpr size_t kBytesPerToken = 3, kBytesPerDraft = 128;
  if (!item.generates()) return item.bytes;
  return item.message_bytes() +
         item.votes.size() * (kBytesPerDraft + kBytesPerToken * item.max_tokens);
}

}  // namespace

LeaseDraft::LeaseDraft(const Situation& s, const Pace& pace, const std::string& machine,
                       Instant now)
    : machines_(s.machines),
      lease_{.machine = machine, .granted = now, .deadline = now + Lease::kWithoutProgress},
      batch_(s, pace, machine, known_speed(*s.machines.find(machine))) {
  joins_batch_ = std::ranges::any_of(
      s.leases.of(machine), [&](const LeaseId& id) { return s.leases.find(id)->is_lengthy(); });
  const Machines::Lent& lent = *s.machines.find(machine);
  if (joins_batch_) {
    const std::vector<const Item*> running = open_items(s.items, s.leases, machine);
    running_ = running.size() / lent.engines;
    for (const Item* item : running) max_batch_ = std::min(max_batch_, item->max_batch);
  }
  const bool is_first = lent.bytes_per_second <= 0, is_alone = s.machines.lent().size() == 1;
  const double speed = known_speed(lent);
  if (speed <= 0) return;
  max_scoring_cost_ = speed * (is_first ? kFirstLeaseSeconds : kLeaseSeconds);
  max_generating_cost_ =
      speed * (is_first && is_alone ? kLoneFirstGeneratingSeconds : kGeneratingLeaseSeconds);
  const auto share = static_cast<size_t>(pace.fair_share(machine) / (is_first ? 8 : 2));
  const size_t lone_share =
      lent.engines == 1 ? kMostLeaseItems
                        : (s.items.demand().wanting().size() + lent.engines - 1) / lent.engines;
  max_items_ = std::clamp<size_t>(is_alone ? lone_share : share, 1, kMostLeaseItems);
}

bool LeaseDraft::is_next_sample(const Item& item) const {
  return last_ != nullptr && last_->has_next_sample && item.index() == last_->index() + 1;
}

bool LeaseDraft::is_full() const {
  if (is_closed_ || batch_size() >= max_batch_ || lease_.items.size() >= kMostLeaseItems)
    return true;
  return lease_.items.size() >= max_items_ && !lease_.is_lengthy() && !last_->has_next_sample;
}

bool LeaseDraft::takes(const Item& item) const {
  if (batch_size() >= item.max_batch) return false;
  if (!item.is_lengthy) return !joins_batch_ && !lease_.is_lengthy();
  return (empty() || lease_.is_lengthy()) &&
         batch_.has_room(item, is_next_sample(item) || has_cached_prefix(item, machine()));
}

bool LeaseDraft::add(const Item& item) {
  constexpr double kRounding = 1e-9;
  if (is_full() || !takes(item)) return false;
  filled_ += static_cast<double>(item.bytes) /
             std::max(1.0, item.generates() ? max_generating_cost_ : max_scoring_cost_);
  text_bytes_ += item.bytes - kGeneratedTokenCost * item.max_tokens;
  grant_bytes_ += grant_bytes_of(item);
  drafts_ += item.generates() ? item.votes.size() : 0;
  const bool is_in_share = lease_.items.size() < max_items_ || is_next_sample(item);
  const bool has_time = item.is_lengthy || (filled_ <= 1 + kRounding && is_in_share);
  is_closed_ = !has_time || text_bytes_ > kMaxLeaseTextBytes || grant_bytes_ > kMaxGrantBytes ||
               drafts_ > kMaxLeaseDrafts || !item.failures.empty();
  if (is_closed_ && !empty()) return false;
  lease_.add(item);
  batch_.add(item);
  max_batch_ = std::min(max_batch_, item.max_batch);
  last_ = &item;
  return true;
}

bool LeaseDraft::contains(const Item& item) const {
  return std::find(lease_.items.begin(), lease_.items.end(), item.index()) != lease_.items.end();
}

std::optional<Lease> LeaseDraft::finish() && {
  if (empty()) return std::nullopt;
  lease_.latest = machines_.latest_end(lease_.granted, lease_.machine, lease_.bytes);
  return std::move(lease_);
}

}  // namespace muster::roles::coordinator
