#include "engine/llama/cache_plan.h"

#include <algorithm>
#include <bit>

namespace muster::engine::llama {
namespace {

constexpr int64_t kSpareSlots = 2;     // They keep common prefixes.
constexpr int64_t kQuestionSlots = 6;  // Four choices, and the spare ones.
constexpr int64_t kMinContextTokens = 1024;
// Up to this size, a cache keeps whole texts that have finished.
constexpr int64_t kKeptBytes = 1'000'000'000;

// Attention has two masks and its scores, in float32. The scratch memory covers as much as the
// masks take at kMaxMaskedTokens.
int64_t bytes_beyond_scratch(const CacheCosts& costs, int64_t tokens) {
  constexpr int64_t kMasks = 2, kColumnBytes = kBatchTokens * 4;
  const int64_t columns = (kMasks + costs.scored_heads) * tokens;
  return std::max<int64_t>(0, columns - kMasks * kMaxMaskedTokens) * kColumnBytes;
}

// A fork of a slot passes through a buffer of one more window.
int64_t window_cells(const CacheCosts& costs, int64_t slots) {
  return whole_units(costs.window * slots + kBatchTokens) + (slots > 1 ? costs.window : 0);
}

// 1, 4, 6, 8, 12, 16, 24 and so on, because a context with fewer slots starts empty.
int64_t least_slots(int64_t sequences) {
  if (sequences <= 1) return 1;
  const int64_t slots = sequences + kSpareSlots;
  const auto power = static_cast<int64_t>(std::bit_ceil(static_cast<uint64_t>(slots)));
  return slots <= power / 4 * 3 ? power / 4 * 3 : power;
}

}  // namespace

bool CacheCosts::keeps_only_windows(const CacheShape& shape) const {
  return window > 0 && window_token_bytes > 0 && window_cells(*this, shape.slots) < shape.tokens;
}

int64_t CacheCosts::bytes(const CacheShape& shape) const {
  const int64_t cells = keeps_only_windows(shape) ? window_cells(*this, shape.slots) : shape.tokens;
  return shape.tokens * token_bytes + cells * window_token_bytes + shape.slots * slot_bytes +
         bytes_beyond_scratch(*this, shape.tokens);
}

// Large recurrent states may exceed the bound, so that the choices of a question stay together.
// libllama chooses LongRoPE's frequencies by the size of the context, so that size must be on the
// same side of the limit as the sequences.
CachePlan::CachePlan(const CacheCosts& costs, const Bounds& bounds, const ModelLimits& limits)
    : costs_(costs), bounds_(bounds), limits_(limits) {
  bounds_.bytes =
      std::max(bounds.bytes, std::min(bounds.max_bytes, 2 * kQuestionSlots * costs.slot_bytes));
  if (limits.long_rope_after > 0)
    bounds_.max_tokens = std::min(bounds.max_tokens, limits.long_rope_after);
}

bool CachePlan::holds(const CacheShape& need) const {
  const CacheShape least{whole_units(need.tokens), least_slots(need.slots)};
  return least.slots <= kMaxSlots && need.tokens <= bounds_.max_tokens &&
         costs_.bytes(least) <= bounds_.bytes;
}

int64_t CachePlan::max_tokens() const {
  const int64_t tokens = std::min(bounds_.max_tokens, kMaxSlots * limits_.max_positions);
  const int64_t slots = has_cheap_slots() ? kMaxSlots : kQuestionSlots;
  return std::max(kCacheUnit, tokens_within(tokens, slots, bounds_.bytes));
}

int64_t CachePlan::room_tokens() const {
  const int64_t tokens = tokens_within(limits_.max_positions, 1, bounds_.max_bytes);
  return tokens < limits_.max_positions ? tokens : 0;
}

// The smallest context is allowed with any bound that holds the sequence itself.
int64_t CachePlan::bytes_alone(int64_t tokens) const {
  return costs_.bytes({tokens <= kCacheUnit ? tokens : whole_units(tokens), 1});
}

std::optional<CacheShape> CachePlan::shape_for(const CacheShape& need, const CacheShape& now,
                                               int64_t earlier_tokens) const {
  constexpr int64_t kSpareTokensOfOne = 2048;
  const bool is_held = holds(need), is_alone = need.slots <= 1;
  if (!is_held && bytes_alone(need.tokens) > bounds_.max_bytes) return std::nullopt;
  const int64_t bytes = is_held ? bounds_.bytes : bounds_.max_bytes;
  const int64_t slots = choose_slots(need, now, bytes);
  int64_t wanted = need.tokens + (is_alone ? kSpareTokensOfOne : need.tokens);
  const int64_t with_earlier = need.tokens + earlier_tokens;
  const int64_t kept = earlier_tokens == 0 ? 0 : tokens_within(2 * with_earlier, slots, kKeptBytes);
  wanted = std::max(wanted, kept);
  if (is_held && bounds_.takes_all_bytes) wanted = bounds_.max_tokens;
  wanted = std::min(std::max(wanted, kMinContextTokens), slots * limits_.max_positions);
  if (is_held) wanted = std::min(wanted, bounds_.max_tokens);
  const int64_t most =
      need.tokens <= limits_.long_rope_after ? whole_units(limits_.long_rope_after) : INT64_MAX;
  const int64_t tokens =
      std::max(whole_units(need.tokens), tokens_within(std::min(wanted, most), slots, bytes));

  // A batch grows before it is full, or it would evict the texts that pause between segments. It
  // does not grow by crumbs, which a change in the number of slots would leave.
  const bool is_nearly_full = (!is_alone && need.tokens + need.tokens / 4 > now.tokens) ||
                              std::min(with_earlier, kept) > now.tokens;
  const bool is_enough = now.tokens >= need.tokens && now.tokens <= most &&
                         now.slots >= least_slots(need.slots) &&
                         !(is_nearly_full && tokens >= now.tokens + now.tokens / 4);
  return is_enough ? now : CacheShape{tokens, slots};
}

bool CachePlan::has_cheap_slots() const {
  constexpr int64_t kMaxCheapBytes = 64'000'000;
  return kMaxSlots * costs_.slot_bytes <= std::min(kMaxCheapBytes, bounds_.bytes / 8);
}

// A context keeps its slots while they are affordable, because its contents then move to the next.
int64_t CachePlan::choose_slots(const CacheShape& need, const CacheShape& now,
                                int64_t bytes) const {
  const int64_t tokens = whole_units(need.tokens), least = least_slots(need.slots);
  int64_t usual = has_cheap_slots() ? kMaxSlots : std::max(least, kQuestionSlots);
  int64_t kept = now.slots;
  if (costs_.keeps_only_windows({tokens, least}) &&
      costs_.bytes({tokens, usual}) > std::min(kKeptBytes, bytes)) {
    usual = std::max<int64_t>(least, 2);
    if (!costs_.keeps_only_windows(now)) kept = 0;
  }
  for (const int64_t slots : {std::max(usual, kept), usual}) {
    if (costs_.bytes({tokens, slots}) <= bytes) return slots;
  }
  return least;
}

int64_t CachePlan::tokens_within(int64_t tokens, int64_t slots, int64_t bytes) const {
  int64_t fitting = 0, too_many = whole_units(tokens) / kCacheUnit + 1;
  while (too_many - fitting > 1) {
    const int64_t units = (fitting + too_many) / 2;
    (costs_.bytes({units * kCacheUnit, slots}) <= bytes ? fitting : too_many) = units;
  }
  return fitting * kCacheUnit;
}

}  // namespace muster::engine::llama
