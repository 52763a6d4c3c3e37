#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/json.h"
#include "wire/pb.h"

// Parts of generated texts, for the web API and for reports. A cut lies between characters, and is
// marked with an ellipsis.
namespace muster::results {

std::string first_bytes_of(std::string_view text, size_t most);
std::string last_bytes_of(std::string_view text, size_t most);

// Whether the grade locates its answer in the text. The offsets are another process's, so they may
// lie anywhere.
bool has_span_in(const pb::Grade& grade, std::string_view text);

// The bytes that are kept of each piece of a marked text.
struct ExcerptBytes {
  size_t before = SIZE_MAX, answer = SIZE_MAX, after = SIZE_MAX;
};

// The text as `before`, `answer` and `after`. Three pieces spare a client from converting offsets
// to its own encoding. Without a span, `before` has all of it.
Json marked_text_json(const pb::Grade& grade, std::string_view text, const ExcerptBytes& most);

}  // namespace muster::results
