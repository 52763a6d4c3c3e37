#pragma once

#include <cstdint>

#include "host/model/gguf_header.h"
#include "wire/pb.h"

// What a pin states of a GGUF file's settings.
namespace muster::host {

// The numbers that the KV cache stores, as in pb::ModelPin. It is an estimate for grouping cards.
// The engine measures the exact size. Layers count as full unless their window is known.
struct GgufCacheSize {
  uint64_t values_per_token = 0, window_values_per_token = 0;
  uint32_t window_tokens = 0;
};
GgufCacheSize gguf_cache_size(const GgufHeader& header);

// Those of general.sampling.* that --gen_kwargs can apply.
pb::Generation gguf_recommended_sampling(const GgufHeader& header);

}  // namespace muster::host
