#include "engine/generation/draft_check.h"

#include <algorithm>
#include <limits>

namespace muster::engine {

double relative_slack(const std::function<bool(double)>& allows, const CheckLimits& limits) {
  constexpr int kSteps = 64;
  if (!allows(1)) {
    return allows(limits.refute) ? limits.refute : std::numeric_limits<double>::infinity();
  }
  double slack = 1;
  for (int parts = 2; parts <= kSteps; parts *= 2) {
    if (allows(slack - 1.0 / parts)) slack -= 1.0 / parts;
  }
  return slack;
}

void DraftCheck::add(double slack) {
  const size_t index = count_++, in_block = index % limits_.block;
  const size_t block_length = std::min(limits_.block, length_ - (index - in_block));
  spent_ = (in_block == 0 ? 0 : spent_) + std::min(slack, 1.0);
  is_refuted_ = is_refuted_ || slack > limits_.refute || spent_ > budget(block_length);
  needs_repair_ = needs_repair_ || slack > max_slack_;
  // The repaired text may end at any later token, and must still pass the next check.
  if (slack > max_slack_ || spent_ > budget(in_block + 1) / 2) kept_ = std::min(kept_, index);
}

double DraftCheck::budget(size_t tokens) const {
  return limits_.base + static_cast<double>(tokens) * limits_.per_token;
}

}  // namespace muster::engine
