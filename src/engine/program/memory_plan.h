#pragma once

#include <cstdint>

#include "base/file.h"
#include "base/result.h"
#include "engine/families/decoder_spec.h"

namespace muster::engine {

// What the user and the worker have set for the KV cache, in bytes. 0: nothing.
struct CacheBounds {
  int64_t limit = 0;  // --kv_cache. Nothing exceeds it.
  int64_t share = 0;  // The most that a batch of texts may use, while other models stay loaded.
};

// How an engine on the CPU divides the memory that it may use. All values are bytes.
struct MemoryPlan {
  int64_t usable = 0;
  int64_t fixed = 0;       // The weight files, the working memory and the tokenizer.
  int64_t cache = 0;       // What the KV cache keeps for scoring.
  int64_t text_cache = 0;  // What it may grow to for a batch of texts.
  int64_t max_cache = 0;   // What a single sequence may use.
};

// MemoryPlan::fixed for a model directory. Files that are missing count as empty.
int64_t fixed_memory_bytes(const Path& model);

// `usable` is 0 if it is unknown. Without bounds, texts get half of what `fixed` leaves. That does
// not depend on the free memory, so neither do the batches.
MemoryPlan plan_memory(int64_t fixed, uint64_t usable, const CacheBounds& bounds);

// kFailed, with both sizes, unless the model fits together with the cache of a short sequence.
Status check_fit(const MemoryPlan& plan, const DecoderSpec& spec);

}  // namespace muster::engine
