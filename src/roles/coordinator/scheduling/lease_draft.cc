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
// These keep a grant within an envelope, even with 16 drafts per item at three bytes per token.
constexpr size_t kMaxLeaseTextBytes = 256u << 10, kMaxLeaseTokens = 12'288;
static_assert(kMaxLeaseTextBytes + kMaxLeaseTokens * 16 * 3 < kMaxEnvelopeBytes);

}  // namespace

LeaseDraft::LeaseDraft(const Situation& s, const Pace& pace, const std::string& machine,
                       Instant now)
    : machines_(s.machines),
      lease_{.machine = machine, .granted = now, .deadline = now + Lease::kWithoutProgress} {
  const Machines::Lent& lent = *s.machines.find(machine);
  const bool is_first = lent.bytes_per_second <= 0, is_alone = s.machines.lent().size() == 1;
  const double speed = is_first ? lent.assumed_speed : lent.bytes_per_second;
  if (speed <= 0) return;
  max_scoring_cost_ = speed * (is_first ? kFirstLeaseSeconds : kLeaseSeconds);
  max_generating_cost_ =
      speed * (is_first && is_alone ? kLoneFirstGeneratingSeconds : kGeneratingLeaseSeconds);
  const auto share = static_cast<size_t>(pace.fair_share(machine) / (is_first ? 8 : 2));
  const size_t lone_share = lent.engines == 1
                                ? kMostLeaseItems
                                : (s.items.wanting().size() + lent.engines - 1) / lent.engines;
  max_items_ = std::clamp<size_t>(is_alone ? lone_share : share, 1, kMostLeaseItems);
}

bool LeaseDraft::add(const Item& item) {
  constexpr double kRounding = 1e-9;
  if (is_full()) return false;
  filled_ += static_cast<double>(item.bytes) /
             std::max(1.0, item.generates() ? max_generating_cost_ : max_scoring_cost_);
  text_bytes_ += item.bytes - kGeneratedTokenCost * item.max_tokens;
  tokens_ += item.max_tokens;
  const bool fits = filled_ <= 1 + kRounding && text_bytes_ <= kMaxLeaseTextBytes &&
                    tokens_ <= kMaxLeaseTokens && item.failures.empty();
  if (!fits) max_items_ = 1;
  if (is_full()) return false;
  lease_.add(item);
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
