#include "engine/llama/context.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "engine/scoring/encoder.h"

namespace muster::engine::llama {
namespace {

// On a CPU, attention reads runs of 16 cells as fast as a cache that holds a single text.
constexpr size_t kRunTokens = 32;

}  // namespace

bool is_recurrent(const llama_model* model) {
  return LLAMA(llama_model_is_recurrent)(model) || LLAMA(llama_model_is_hybrid)(model);
}

Result<std::unique_ptr<Context>> Context::create(llama_model* model, const Settings& settings) {
  auto made = std::make_unique<Context>();
  llama_context_params wanted = LLAMA(llama_context_default_params)();
  wanted.n_ctx = settings.tokens;
  wanted.n_seq_max = settings.slots;
  wanted.n_batch = wanted.n_ubatch = std::min(settings.batch_tokens, settings.tokens);
  wanted.n_outputs_max = std::min<int64_t>(settings.batch_outputs, wanted.n_batch);
  wanted.kv_unified = true;
  wanted.swa_full = !settings.keeps_only_windows;
  wanted.offload_kqv = settings.has_cache_on_gpu;
  if (settings.has_float32_cache) {
    wanted.type_k = wanted.type_v = GGML_TYPE_F32;
    wanted.flash_attn_type = LLAMA_FLASH_ATTN_TYPE_DISABLED;
  }
  // It is called after each operation on the CPU, so a hang inside one ends the reports.
  wanted.abort_callback = [](void* data) {
    if (const auto& progress = static_cast<Context*>(data)->progress_) progress();
    return false;
  };
  wanted.abort_callback_data = made.get();
  if (settings.on_operation) {
    wanted.cb_eval = [](ggml_tensor* node, bool, void* data) {
      static_cast<Context*>(data)->settings_.on_operation(*node);
      return false;
    };
    wanted.cb_eval_user_data = made.get();
  }
  made->settings_ = settings;
  take_error();
  made->context_ = {LLAMA(llama_init_from_model)(model, wanted), {LLAMA(llama_free)}};
  if (!made->context_) {
    return fail(Code::kFailed, "cannot make a KV cache of " + std::to_string(settings.tokens) +
                                   " tokens: " + take_error());
  }
  made->memory_ = LLAMA(llama_get_memory)(made->context_.get());
  if (made->memory_ == nullptr)
    return fail(Code::kUnsupported, "this is not a causal language model");
  made->batch_ = {LLAMA(llama_batch_ext_init)(made->context_.get()), {LLAMA(llama_batch_ext_free)}};
  made->model_ = model;
  made->settings_.batch_tokens = wanted.n_batch;
  made->slots_.resize(settings.slots);
  return made;
}

Context::Match Context::find(std::span<const TokenId> tokens) {
  Match best;
  for (Slot slot = 0; slot < std::ssize(slots_); ++slot) {
    const std::vector<TokenId>& held = slots_[slot].tokens;
    const size_t last = std::max<size_t>(best.usable, 1) - 1;
    if (last >= std::min(held.size(), tokens.size()) || held[last] != tokens[last]) continue;
    const size_t common = common_prefix(held, tokens);
    best.common = std::max(best.common, common);
    const bool is_better = common > best.usable || (common == best.usable && common == held.size());
    if (is_better && can_resume(slot, common)) best = {slot, common, best.common};
  }
  if (best.slot >= 0) slots_[best.slot].last_use = ++uses_;
  return best;
}

Slot Context::acquire(std::span<const TokenId> tokens) {
  const Match match = find(tokens);
  if (match.slot < 0) return copy(-1, 0);
  SlotState& found = slots_[match.slot];
  if (found.is_busy || found.is_checkpoint || match.usable < found.tokens.size())
    return copy(match.slot, match.usable);
  found.is_busy = true;
  return match.slot;
}

void Context::save_checkpoint(Slot source) {
  if (oldest_idle(false) < 0) return;
  const Slot slot = fork(source);
  release(slot, true);
  slots_[slot].is_checkpoint = true;
}

void Context::release(Slot slot, bool keeps_tokens) {
  slots_[slot].is_busy = false;
  slots_[slot].last_use = ++uses_;
  if (!keeps_tokens) erase(slot);
}

void Context::clear() {
  LLAMA(llama_memory_clear)(memory_, true);
  slots_.assign(slots_.size(), {});
}

int64_t Context::total_length() const {
  int64_t tokens = 0;
  for (const SlotState& slot : slots_) tokens += std::ssize(slot.tokens);
  return tokens;
}

int64_t Context::state_bytes(Slot slot) const {
  return static_cast<int64_t>(LLAMA(llama_state_seq_get_size)(context_.get(), slot));
}

int64_t Context::partial_state_bytes(Slot slot) const {
  return static_cast<int64_t>(LLAMA(llama_state_seq_get_size_ext)(
      context_.get(), slot, LLAMA_STATE_SEQ_FLAGS_PARTIAL_ONLY));
}

Context::Contents Context::save(const Settings& next, int64_t max_bytes) const {
  // The slots of a full cache share the cells of their windows, which copy_windows() rules out.
  if (next.slots < settings_.slots || (next.keeps_only_windows && !settings_.keeps_only_windows))
    return {};
  const size_t bytes = LLAMA(llama_state_get_size)(context_.get());
  if (std::cmp_greater(bytes, max_bytes)) return {};
  Contents contents{std::make_unique_for_overwrite<uint8_t[]>(bytes), 0, slots_, uses_};
  contents.bytes = LLAMA(llama_state_get_data)(context_.get(), contents.state.get(), bytes);
  return contents;
}

void Context::restore(Contents contents) {
  if (contents.bytes == 0) return;
  if (LLAMA(llama_state_set_data)(context_.get(), contents.state.get(), contents.bytes) !=
      contents.bytes)
    return clear();
  std::ranges::move(contents.slots, slots_.begin());
  uses_ = contents.uses;
}

Status Context::compute(std::span<const Row> rows, int threads, std::function<void()> progress) {
  constexpr int32_t kNoRoom = 1;
  if (std::ranges::max_element(slots_, {}, &SlotState::scattered)->scattered >= kRunTokens)
    MUSTER_TRY_STATUS(gather_cells());
  count_scattered(rows);
  LLAMA(llama_batch_ext_clear)(batch_.get());
  for (const Row& row : rows) {
    const auto position = static_cast<llama_pos>(length(row.slot));
    const int32_t index = LLAMA(llama_batch_ext_add_token)(batch_.get(), row.slot, row.token);
    if (index < 0)
      return fail(Code::kFailed, "llama.cpp refused the token " + std::to_string(row.token));
    LLAMA(llama_batch_ext_set_pos)(batch_.get(), index, &position);
    LLAMA(llama_batch_ext_set_output_logits)(batch_.get(), index, row.is_output);
    slots_[row.slot].tokens.push_back(row.token);
  }
  LLAMA(llama_set_n_threads)(context_.get(), threads, threads);
  progress_ = std::move(progress);
  while (true) {
    if (progress_) progress_();
    take_error();
    const int32_t code =
        LLAMA(llama_process)(context_.get(), LLAMA_PROCESS_TYPE_DECODE, batch_.get());
    if (code == 0) return {};
    if (code != kNoRoom) return fail(Code::kFailed, "llama.cpp failed: " + take_error());
    const Slot oldest = oldest_idle(true);
    if (oldest < 0) return fail(Code::kTryLater, "the KV cache is full");
    erase(oldest);
  }
}

const float* Context::logits(size_t row) const {
  return LLAMA(llama_get_logits_ith)(context_.get(), static_cast<int32_t>(row));
}

// A layer with a sliding window forgets the tokens that the slot's end no longer sees.
bool Context::can_resume(Slot slot, size_t tokens) const {
  if (tokens == length(slot)) return true;
  if (is_recurrent(model_)) return false;
  const int64_t first = LLAMA(llama_memory_seq_pos_min)(memory_, slot);
  const int64_t window = LLAMA(llama_model_n_swa)(model_);
  return first == 0 || (first > 0 && window > 0 && first + window <= static_cast<int64_t>(tokens));
}

Slot Context::oldest_idle(bool with_tokens) const {
  Slot oldest = -1;
  for (Slot slot = 0; slot < std::ssize(slots_); ++slot) {
    const SlotState& state = slots_[slot];
    if (state.is_busy || (with_tokens && state.tokens.empty())) continue;
    if (oldest < 0 || state.last_use < slots_[oldest].last_use) oldest = slot;
  }
  return oldest;
}

// Some kinds of memory copy only whole sequences, and may refuse to cut them.
Slot Context::copy(Slot source, size_t tokens) {
  const Slot slot = oldest_idle(false);
  MUSTER_CHECK(slot >= 0);
  if (slot != source) erase(slot);
  if (slot != source && source >= 0) {
    LLAMA(llama_memory_seq_cp)(memory_, source, slot, -1, -1);
    slots_[slot].tokens = slots_[source].tokens;
    slots_[source].scattered = std::min(slots_[source].scattered, length(source) - tokens);
  }
  slots_[slot].scattered = 0;
  if (tokens < length(slot)) {
    slots_[slot].tokens.resize(tokens);
    if (!LLAMA(llama_memory_seq_rm)(memory_, slot, static_cast<llama_pos>(tokens), -1)) erase(slot);
  }
  if (settings_.keeps_only_windows && slot != source && length(slot) > 0 && !copy_windows(slot))
    erase(slot);
  slots_[slot].is_busy = true;
  slots_[slot].is_checkpoint = false;
  return slot;
}

// libllama never reuses a cell that several slots share, even if no window covers it any more. Each
// slot therefore gets its own cells for its window, for which the cache always has room.
bool Context::copy_windows(Slot slot) {
  constexpr llama_state_seq_flags kPartial = LLAMA_STATE_SEQ_FLAGS_PARTIAL_ONLY;
  const auto bytes = static_cast<size_t>(partial_state_bytes(slot));
  const auto state = std::make_unique_for_overwrite<uint8_t[]>(bytes);
  llama_context* context = context_.get();
  return LLAMA(llama_state_seq_get_data_ext)(context, state.get(), bytes, slot, kPartial) > 0 &&
         LLAMA(llama_state_seq_set_data_ext)(context, state.get(), bytes, slot, kPartial) > 0;
}

// libllama gives the rows of a batch the next free cells, so the tokens of a step lie side by side.
void Context::count_scattered(std::span<const Row> rows) {
  for (size_t i = 0; i < rows.size(); ++i) {
    const bool is_in_run = rows.size() == 1 || (i > 0 && rows[i - 1].slot == rows[i].slot);
    size_t& scattered = slots_[rows[i].slot].scattered;
    scattered = is_in_run ? 0 : scattered + 1;
  }
}

// Takes the scattered tokens of all slots out of the cache, and puts them back slot by slot. They
// pass through an idle slot, because libllama saves and restores only whole sequences.
Status Context::gather_cells() {
  struct Tail {
    Slot slot;
    llama_pos first;
    std::vector<uint8_t> state{};
  };
  const Slot spare = oldest_idle(false);
  const int64_t window = LLAMA(llama_model_n_swa)(model_);
  std::vector<Tail> tails;
  int64_t tokens = 0;
  for (Slot slot = 0; slot < std::ssize(slots_); ++slot) {
    const int64_t end = std::ssize(slots_[slot].tokens);
    int64_t first = end - static_cast<int64_t>(std::exchange(slots_[slot].scattered, 0));
    // A saved state omits what lies before the window or the chunk, and can_resume() would not see
    // that gap.
    if (window > 0) first = std::max(first, (end - 1) / window * window);
    if (first >= end || slot == spare) continue;
    tails.push_back({slot, static_cast<llama_pos>(first)});
    tokens += end - first;
  }
  if (spare < 0 || tails.size() < 2 || tokens > settings_.max_gathered_tokens) return {};
  erase(spare);
  take_error();
  for (auto& [slot, first, state] : tails) {
    LLAMA(llama_memory_seq_cp)(memory_, slot, spare, first, -1);
    state.resize(state_bytes(spare));
    if (LLAMA(llama_state_seq_get_data)(context_.get(), state.data(), state.size(), spare) == 0)
      return fail(Code::kFailed, "llama.cpp failed: " + take_error());
    LLAMA(llama_memory_seq_rm)(memory_, spare, -1, -1);
    LLAMA(llama_memory_seq_rm)(memory_, slot, first, -1);
  }
  for (const auto& [slot, first, state] : tails) {
    if (LLAMA(llama_state_seq_set_data)(context_.get(), state.data(), state.size(), spare) == 0)
      return fail(Code::kFailed, "llama.cpp failed: " + take_error());
    LLAMA(llama_memory_seq_cp)(memory_, spare, slot, first, -1);
    LLAMA(llama_memory_seq_rm)(memory_, spare, -1, -1);
  }
  return {};
}

void Context::erase(Slot slot) {
  if (length(slot) > 0) LLAMA(llama_memory_seq_rm)(memory_, slot, -1, -1);
  slots_[slot] = {};
}

}  // namespace muster::engine::llama
