#pragma once

#include <cstddef>
#include <string_view>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// Whether the text begins like JSON rows, whatever the file is called.
bool looks_like_json(std::string_view text);

// Parses the bytes [begin, end) of the text. An error has the line and the column in the text.
Result<Json> parse_json_part(std::string_view text, size_t begin, size_t end);

// Reads JSON rows from the text that decode_text() returns. These layouts are accepted:
//
//   {"text": "a"}                JSON Lines; an object may span several lines
//   [{"text": "a"}]              an array
//   {"data": [{"text": "a"}]}    one object that contains the array
//   {"text": {"0": "a"}}         the default of pandas' to_json()
Result<Table> read_json_rows(std::string_view text);

}  // namespace muster::eval::files
