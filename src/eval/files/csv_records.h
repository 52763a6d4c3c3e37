#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::eval::files {

using Record = std::vector<std::string>;

// A line of CSV text, and how to split the text from there on.
struct CsvCursor {
  size_t offset = 0, line = 1;
  char delimiter = ',';      // With '\n', each record has one cell.
  bool keep_quotes = false;  // A quote is an ordinary character.
  bool is_sheet = false;     // The text is a workbook's sheet, and `line` counts its rows.
};

// Splits text into records as in RFC 4180. It also accepts spaces around a quoted cell, and a cell
// that begins with a quotation but is not quoted itself, as in Google Sheets' TSV.
class RecordReader {
 public:
  RecordReader(std::string_view text, CsvCursor start) : text_(text), at_(start) {}

  [[nodiscard]] bool done() const { return at_.offset >= text_.size(); }
  [[nodiscard]] const CsvCursor& cursor() const { return at_; }
  // Whether the last record has a cell that begins with a quotation.
  [[nodiscard]] bool had_quotation() const { return had_quotation_; }

  // kDataLoss, with the line: a quote is not closed, or the record has too many cells.
  Result<Record> next();

 private:
  [[nodiscard]] bool ends_cell(size_t at) const;
  [[nodiscard]] size_t skip_spaces(size_t at) const;
  std::optional<std::string> quoted_cell(size_t open);
  Result<std::string> next_cell();

  std::string_view text_;
  CsvCursor at_;
  bool had_quotation_ = false;
};

}  // namespace muster::eval::files
