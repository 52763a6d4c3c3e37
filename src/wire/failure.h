#pragma once

#include <string_view>

#include "base/cause.h"
#include "base/printable.h"
#include "base/result.h"
#include "wire/pb.h"

namespace muster::wire {

// The code that goes by this word (to_string() of it). One that this program does not know is
// kFailed.
Code to_code(std::string_view word);

// An error as it crosses the wire, and back.
pb::Failure to_failure(const Error& error);
Error to_error(const pb::Failure& failure);

// Why a running job waits; kNone if it does not.
Cause waiting_cause(const pb::JobRow& row);

// An error that may quote anything (a file, a library), in words that messages take: one line
// of UTF-8, not too long.
template <typename T>
Result<T> in_words(Result<T> result) {
  constexpr size_t kMostBytes = 2000;
  if (!result) result.error().message = printable(result.error().message, kMostBytes);
  return result;
}

// What was asked for cannot work, whichever machine tries.
inline bool is_users_fault(Code code) {
  return code == Code::kUnsupported || code == Code::kDataLoss;
}

}  // namespace muster::wire
