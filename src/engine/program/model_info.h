#pragma once

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "engine/families/decoder_spec.h"

namespace muster::engine {

// What `muster-engine info` prints: architecture, sizes, numeric class, memory needed, and a note
// on an odd head. Reads all that scoring would, but of the weights themselves only what that note
// is about, and needs no LibTorch.
Result<Json> describe_model(const Path& model);

// An estimate of the memory that scoring with the model takes.
int64_t memory_bytes(const DecoderSpec& spec);

}  // namespace muster::engine
