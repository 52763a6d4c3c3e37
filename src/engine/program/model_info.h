#pragma once

#include <cstdint>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "engine/program/load_options.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine {

// What `muster-engine info` prints. Reads the configuration, the tokenizer and the headers of the
// weight files. It also describes a model that is too large for this machine. The arguments are as
// in load_model().
Result<Json> describe_model(const Path& model, int64_t kv_cache, const LoadOptions& given);

// The kinds of request that the engine answers with this tokenizer, as a JSON list.
Json request_kinds(const TextCodec& tokenizer);

}  // namespace muster::engine
