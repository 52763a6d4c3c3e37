#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "base/json.h"

namespace muster::eval::values {

struct LiteralLimits {
  int levels = 4, values = 4096;
  size_t keys = 256;  // Of one dict.
};

// The list or dict that was written into one cell, or nothing if the text is neither.
//
//   ["a", "b"]    JSON
//   ['a', "b's"]  Python, as pandas writes a list; a tuple is accepted too
//   ['a' 'b']     NumPy, as pandas writes an array
//   [1, 2.50]     numbers, True and False keep their spelling
//   {'text': array(['a'], dtype=object), 'label': None}
//
// Every value other than a list, a dict or None becomes a string. Typographic double quotes are
// accepted too. The text is UTF-8, and so is the result.
std::optional<Json> parse_list_literal(std::string_view text, LiteralLimits limits = {});

// The same with numbers and truth values as such. Nothing unless some part of the text is written
// as only Python writes it, so that damaged JSON is not repaired.
std::optional<Json> parse_python_literal(std::string_view text, LiteralLimits limits);

// Whether commas or spaces seem both to separate values and to be part of numbers, as in
// "1,000, 10,000". parse_list_literal() refuses such a list.
bool has_split_numbers(std::string_view text);

}  // namespace muster::eval::values
