#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"
#include "eval/files/csv_records.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

struct Header {
  Record names;
  HeaderFit fit;
  size_t named = 0;         // Cells that are not empty.
  size_t line = 0;          // 0 if the file has no header.
  bool is_first = true;     // No text precedes it.
  bool is_regular = false;  // It is the first row, and the rows below it have its width.
  CsvCursor rows;
};

// Finds the header and the delimiter: comma, semicolon, tab or vertical bar.
//
// The first row is the header if its names are complete and the rows below it have its width.
// Otherwise the header is the first row with the highest score. It is never inside a quoted cell.
// `is_sheet` is as in CsvCursor.
//
// kDataLoss: Settings::columns does not fit the first row.
Result<Header> find_header(std::string_view text, const HeaderScore& score,
                           const Settings& settings, bool is_sheet = false);

}  // namespace muster::eval::files
