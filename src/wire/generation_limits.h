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

// A text ends with the segment that brings it to kMaxTextBytesSoFar, so that its result fits an
// envelope. The result has the token ids only if they fit into kMaxWholeTextBytes too.
inline constexpr size_t kMaxWholeTextBytes = 880u << 10;
inline constexpr size_t kMaxTextBytesSoFar = kMaxWholeTextBytes - kMaxGeneratedBytes;
inline constexpr size_t kMaxVotersOfText = size_t{11} * (kMaxGeneratedTokens / kSegmentTokens);

// The thresholds for checking a text (docs/internals/voting.md), in units of the model's tolerance.
// They were chosen with SmolLM2 in bfloat16 on a CPU. Neither a GPU nor experts were tried.
struct TextCheck {
  // The engines apply these to a draft.
  static constexpr uint32_t kBlockTokens = 1024;
  static constexpr double kBaseSlack = 3, kSlackPerToken = 0.01, kRefutingSlack = 2;
  // The coordinator applies these to the log-probabilities of two votes.
  static constexpr uint32_t kComparedTokens = 256;
  static constexpr double kBaseDifference = 3, kDifferencePerToken = 0.25;
  static constexpr double kMinNatsPerToken = 0.005;  // Rounding grows with the context.
  static constexpr uint32_t kMaxRepairs = 6;         // Of one segment.
};

}  // namespace muster::wire
