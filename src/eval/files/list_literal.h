#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::eval::files {

// The elements of a list that was written into one cell, or nothing if the text is no such list.
//
//   ["a", "b"]    JSON
//   ['a', "b's"]  Python, as pandas writes a list; a tuple is accepted too
//   ['a' 'b']     NumPy, as pandas writes an array
//   [1, 2.50]     numbers, True and False keep their spelling
//
// Typographic double quotes are accepted too. The text is UTF-8, and so is the result. Parsing
// stops after `max_elements` + 1 elements, which are returned.
std::optional<std::vector<std::string>> parse_list_literal(std::string_view text,
                                                           size_t max_elements);

}  // namespace muster::eval::files
