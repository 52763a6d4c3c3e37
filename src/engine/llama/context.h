#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "base/result.h"
#include "engine/llama/cache_plan.h"
#include "engine/llama/library.h"
#include "engine/model/prediction.h"

namespace muster::engine::llama {

// One of libllama's sequences. Slots share the memory of the tokens that were copied between them.
using Slot = llama_seq_id;

// Whether the state of the model exists only after a sequence's last token.
bool is_recurrent(const llama_model* model);

// A llama_context, and the tokens that each of its slots holds. A slot is busy from acquire() or
// fork() until release(). Idle slots are a cache, and the least recently used one is evicted first.
//
// On the CPU, the newest cells are sorted by text every 32 steps, if RAM has room for a copy of
// them. Attention then reads them as fast as libllama's separate streams, and prefixes stay shared.
// The cells of hybrid models cannot be sorted.
class Context {
  struct SlotState {
    std::vector<TokenId> tokens;
    uint64_t last_use = 0;  // 0 for a slot that is idle and empty.
    // So many of its last tokens lie between those of other slots, in cells that it does not share.
    size_t scattered = 0;
    bool is_busy = false, is_checkpoint = false;
  };

 public:
  struct Settings {
    int64_t tokens = 256, slots = 1;
    int64_t batch_tokens = kBatchTokens, batch_outputs = kBatchTokens;  // At least `slots`.
    bool has_float32_cache = false;  // This also selects attention without the flash kernel.
    bool has_cache_on_gpu = true;
    bool keeps_only_windows = false;  // As in CacheCosts.
    // The size of the buffer in which it sorts new cells by slot. 0 for a recurrent model.
    int64_t max_gathered_tokens = 0;
    std::function<void(const ggml_tensor&)> on_operation{};  // Sees each node that is computed.
  };
  struct Row {
    Slot slot;
    TokenId token;
    bool is_output;
  };
  struct Match {
    Slot slot = -1;
    size_t usable = 0;  // So many tokens need not be computed.
    size_t common = 0;  // So many are in some slot, which perhaps cannot be cut there.
  };
  // The contents of a context, for the one that replaces it.
  struct Contents {
    std::unique_ptr<uint8_t[]> state;
    size_t bytes = 0;
    std::vector<SlotState> slots;
    uint64_t uses = 0;
  };

  static Result<std::unique_ptr<Context>> create(llama_model* model, const Settings& settings);
  [[nodiscard]] const Settings& settings() const { return settings_; }

  // Counts as a use of the slot that it finds.
  Match find(std::span<const TokenId> tokens);
  // A slot with as long a beginning of `tokens` as the cache has. Requires an idle slot.
  Slot acquire(std::span<const TokenId> tokens);
  // A copy of a busy slot. Requires an idle one.
  Slot fork(Slot source) { return copy(source, length(source)); }
  // Leaves an idle copy that later sequences can start from, if there is an idle slot.
  void save_checkpoint(Slot source);
  void release(Slot slot, bool keeps_tokens);
  void clear();
  [[nodiscard]] size_t length(Slot slot) const { return slots_[slot].tokens.size(); }
  // Of all slots. A shared token counts once for each.
  [[nodiscard]] int64_t total_length() const;
  [[nodiscard]] int64_t state_bytes(Slot slot) const;
  // The part of that which belongs to sliding windows and recurrent layers.
  [[nodiscard]] int64_t partial_state_bytes(Slot slot) const;

  // Empty if they need more than `max_bytes`, or could not be restored into a context with `next`.
  [[nodiscard]] Contents save(const Settings& next, int64_t max_bytes) const;
  // The context stays empty if they do not fit.
  void restore(Contents contents);

  // Appends each row to its slot. kTryLater: the busy slots leave no room. Call clear() after any
  // error.
  Status compute(std::span<const Row> rows, int threads, std::function<void()> progress = {});
  // Of an output of the last compute(). Not thread-safe.
  [[nodiscard]] const float* logits(size_t row) const;

 private:
  [[nodiscard]] bool can_resume(Slot slot, size_t tokens) const;
  // -1 if there is none.
  [[nodiscard]] Slot oldest_idle(bool with_tokens) const;
  Slot copy(Slot source, size_t tokens);
  bool copy_windows(Slot slot);
  void count_scattered(std::span<const Row> rows);
  Status gather_cells();
  void erase(Slot slot);

  Settings settings_;
  const llama_model* model_ = nullptr;
  Owned<llama_context> context_;
  Owned<llama_batch_ext> batch_;
  llama_memory_t memory_ = nullptr;
  std::vector<SlotState> slots_;
  uint64_t uses_ = 0;
  std::function<void()> progress_;
};

}  // namespace muster::engine::llama
