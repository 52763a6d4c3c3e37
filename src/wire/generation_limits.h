#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "eval/generation_settings.h"
#include "wire/pb.h"

// The limits of a generate request and of its answer. They make every answer fit a record.
namespace muster::wire {

using eval::kMaxGeneratedTokens;
using eval::kMaxSuppressedTokens;
using eval::kSegmentTokens;
using eval::kTokenIdLimit;

inline constexpr size_t kMaxGeneratedBytes = 48u << 10;  // Of one segment.
inline constexpr size_t kMaxStopStrings = 64, kMaxStopStringBytes = 1024, kMaxEndTokens = 256;
inline constexpr size_t kMaxThinkEndBytes = 100;

// The work of generating one token, as the number of text bytes that take as long to score.
inline constexpr size_t kGeneratedTokenCost = 64;

// The most text that an answer may have.
constexpr size_t generated_bytes_limit(uint32_t max_tokens) {
  return std::min(kMaxGeneratedBytes, size_t{64} * max_tokens);
}

// Whether the response has the form and the size of an answer to a generate request.
inline bool is_valid_generation(const pb::Response& response, uint32_t max_tokens) {
  const auto& ids = response.token_ids();
  return !ids.empty() && response.tokens() == static_cast<uint32_t>(ids.size()) &&
         response.tokens() <= max_tokens &&
         response.text().size() <= generated_bytes_limit(max_tokens) &&
         std::all_of(ids.begin(), ids.end(), [](uint32_t id) { return id < kTokenIdLimit; });
}

}  // namespace muster::wire
