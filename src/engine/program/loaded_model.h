#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "engine/model/decoder.h"
#include "engine/tokenizer/tokenizer.h"

namespace muster::engine {

struct LoadedModel {
  Decoder decoder;
  Tokenizer tokenizer;
  int64_t memory_bytes = 0;  // With a full KV cache.
  std::string note;          // What a user who compares scores should know; may be empty.
};

// Maps the weights and reads the tokenizer. Refuses a model that does not fit into memory.
// `kv_cache` bounds the KV cache in bytes; 0 chooses the default. A note is also printed on stderr.
// `other_tokenizer` is as in Tokenizer::load().
Result<LoadedModel> load_model(const Path& directory, int64_t kv_cache,
                               const Path& other_tokenizer = {});

// Covers all that answers depend on: weights, tokenizer and config.json. Reads all weights.
Digest model_digest(LoadedModel& model);

// Decoder::tolerance on a built-in text.
double model_tolerance(LoadedModel& model, std::string_view dtype);

}  // namespace muster::engine
