#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "engine/model/predictor.h"

namespace muster::engine::llama {

inline constexpr int64_t kCacheUnit = 256;  // libllama rounds a cache up to a multiple of this.
inline constexpr int64_t kBatchTokens = 512, kMaxSlots = 128;
// Where the attention mask spans the whole cache, each token costs time in proportion to its size.
inline constexpr int64_t kMaxMaskedTokens = 65'536;

inline int64_t whole_units(int64_t tokens) {
  return (tokens + kCacheUnit - 1) / kCacheUnit * kCacheUnit;
}

// The size of a context, or what a group of sequences needs of one.
struct CacheShape {
  int64_t tokens = 0, slots = 0;
  bool operator==(const CacheShape&) const = default;
};

// What a model's KV cache costs, in bytes.
struct CacheCosts {
  int64_t token_bytes = 1;         // Per token, in the layers that see the whole text.
  int64_t window_token_bytes = 0;  // Per token, in the layers that see only the last `window`.
  int64_t window = 0;
  int64_t slot_bytes = 0;  // Per sequence: the state of recurrent layers.
  // Without the flash kernel, attention holds a score for each of these heads, rows and tokens.
  int64_t scored_heads = 0;

  // Whether a window for each slot is cheaper than all tokens, which the slots can share.
  [[nodiscard]] bool keeps_only_windows(const CacheShape& shape) const;
  [[nodiscard]] int64_t bytes(const CacheShape& shape) const;
};

// Chooses the shapes of a model's contexts. A choice depends only on the arguments.
//
// A batch may always use 1 GB, if that is there. On the CPU, the cache grows with its batch. On
// GPUs, it takes its whole bound at the load. With a sliding window, each fork copies its window,
// because llama.cpp never reuses a shared cell.
//
// libllama's graph shows whether attention reads the whole cache, as on Vulkan, ROCm, cards before
// Turing and float32 files. A batch then has at most kMaxMaskedTokens. Float32 files also hold 2 kB
// of scores per head and cached token. What exceeds the scratch memory counts as cache.
class CachePlan {
 public:
  struct Bounds {
    int64_t bytes = 0;                      // For several sequences.
    int64_t max_bytes = 0;                  // For a single one.
    int64_t max_tokens = kMaxMaskedTokens;  // For several sequences.
    bool takes_all_bytes = false;           // Otherwise the cache grows on demand.
  };

  CachePlan(const CacheCosts& costs, const Bounds& bounds, const ModelLimits& limits);

  [[nodiscard]] const CacheCosts& costs() const { return costs_; }
  // Whether so many sequences and distinct tokens fit into Bounds::bytes.
  [[nodiscard]] bool holds(const CacheShape& need) const;
  // The distinct tokens of short texts that fit.
  [[nodiscard]] int64_t max_tokens() const;
  // The longest single sequence that fits, or 0 if the model's whole context does.
  [[nodiscard]] int64_t room_tokens() const;
  // The least that one sequence of this length needs.
  [[nodiscard]] int64_t bytes_alone(int64_t tokens) const;

  // Ends Bounds::takes_all_bytes. False if it had not applied.
  bool grow_on_demand() { return std::exchange(bounds_.takes_all_bytes, false); }

  // The context for `need`, which is `now` if that is good enough. `now` is empty if there is none.
  // Nothing if a single sequence exceeds Bounds::max_bytes. Several require holds().
  // `earlier_tokens` are those of finished texts, which a next turn or sample may continue.
  [[nodiscard]] std::optional<CacheShape> shape_for(const CacheShape& need, const CacheShape& now,
                                                    int64_t earlier_tokens = 0) const;

 private:
  [[nodiscard]] bool has_cheap_slots() const;
  [[nodiscard]] int64_t choose_slots(const CacheShape& need, const CacheShape& now,
                                     int64_t bytes) const;
  // The most whole units, up to `tokens`, that fit beside so many slots.
  [[nodiscard]] int64_t tokens_within(int64_t tokens, int64_t slots, int64_t bytes) const;

  CacheCosts costs_;
  Bounds bounds_;
  ModelLimits limits_;
};

}  // namespace muster::engine::llama
