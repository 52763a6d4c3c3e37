#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// The parts that errors about a benchmark file are made of.
namespace muster::eval::files {

// The user's text in quotes, on one line and shortened.
std::string quote(std::string_view text);

// "'a', 'b' and 'c'". A long list is shortened.
std::string quote_all(const std::vector<std::string>& names);

// "line 3, column 14" for a byte offset into UTF-8 text. Columns count characters from 1.
std::string text_position(std::string_view text, size_t offset);

// An error that exits with code 78.
tl::unexpected<Error> bad_file(std::string message);

}  // namespace muster::eval::files
