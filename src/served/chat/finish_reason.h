#pragma once

#include <cstdint>
#include <string_view>

// What a server's finish_reason means for a reply (docs/reference/served.md#how-a-reply-ends).
namespace muster::served {

enum class Finish : uint8_t {
  kAnswer,
  kTokenLimit,  // This and the next two are cut texts.
  kFullContext,
  kRepetition,
  kRetry,    // The server gave up.
  kBlocked,  // A filter would block it again, so the item fails.
  kUnknown,  // It may be the server's own name for a normal end.
};

// muster's own reasons: for a reply that names none, and for one that breaks off in repetition.
inline constexpr char kNoReason[] = "none", kRepetitionReason[] = "repetition";

// Letter case does not matter, and neither does a cause, as in "content_filter: RECITATION".
Finish finish_of(std::string_view reason);

}  // namespace muster::served
