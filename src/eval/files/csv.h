#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// How much a row looks like the header; 0 for not at all.
using HeaderScore = std::function<int(const std::vector<std::string>& cells)>;

// Reads CSV or TSV from the text that decode_text() returns.
//
// The header is the first row with the highest score, and the delimiter (comma, semicolon, tab or
// vertical bar) is the one that gives that score. Lines above the header, empty rows and repeats
// of the header are skipped. Spaces around a cell are removed unless `keep_spaces` is set.
//
// kDataLoss, with the line: a quote is not closed, or a row has more cells than the header.
Result<Table> read_csv(std::string_view text, const HeaderScore& score, bool keep_spaces);

}  // namespace muster::eval::files
