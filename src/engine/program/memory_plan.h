#pragma once

#include <cstdint>

#include "base/file.h"
#include "base/result.h"
#include "engine/families/decoder_spec.h"

namespace muster::engine {

// How the native engine divides the memory that it may use. All values are bytes.
struct MemoryPlan {
  int64_t usable = 0;
  int64_t fixed = 0;      // The weight files, the working memory and the tokenizer.
  int64_t cache = 0;      // What the KV cache keeps.
  int64_t max_cache = 0;  // What a single sequence may use.
};

// MemoryPlan::fixed for a model directory. Files that are missing count as empty.
int64_t fixed_memory_bytes(const Path& model);

// `usable` is 0 if it is unknown. `kv_cache` is the user's bound, or 0 for the default.
MemoryPlan plan_memory(int64_t fixed, uint64_t usable, int64_t kv_cache);

// kFailed, with both sizes, unless the model fits together with the cache of a short sequence.
Status check_fit(const MemoryPlan& plan, const DecoderSpec& spec);

}  // namespace muster::engine
