#include "eval/files/csv_records.h"

#include <algorithm>

#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {

Result<Record> RecordReader::next() {
  constexpr size_t kMaxRecordCells = 16'384;  // A spreadsheet may pad each row to its full width.
  had_quotation_ = false;
  const size_t start = at_.offset;
  Record record;
  do {
    if (record.size() == kMaxRecordCells) {
      return bad_file("line " + std::to_string(at_.line) + ": more than 1,000 columns");
    }
    MUSTER_TRY(std::string cell, next_cell());
    record.push_back(std::move(cell));
  } while (!done() && text_[at_.offset++] != '\n');
  const auto breaks = std::ranges::count(text_.substr(start, at_.offset - start), '\n');
  at_.line += at_.is_sheet ? 1 : static_cast<size_t>(breaks);
  return record;
}

bool RecordReader::ends_cell(size_t at) const {
  return at >= text_.size() || text_[at] == at_.delimiter || text_[at] == '\n';
}

size_t RecordReader::skip_spaces(size_t at) const {
  return std::min(text_.find_first_not_of(' ', at), text_.size());
}

// The cell whose opening quote is at `open`, if its closing quote ends the cell.
std::optional<std::string> RecordReader::quoted_cell(size_t open) {
  size_t close = text_.find('"', open + 1);
  while (close != std::string_view::npos && text_.substr(close).starts_with("\"\"")) {
    close = text_.find('"', close + 2);
  }
  if (close == std::string_view::npos || !ends_cell(skip_spaces(close + 1))) return std::nullopt;
  at_.offset = skip_spaces(close + 1);
  return replace_all(text_.substr(open + 1, close - open - 1), "\"\"", "\"");
}

Result<std::string> RecordReader::next_cell() {
  const size_t start = at_.offset, first = skip_spaces(at_.offset);
  const bool begins_with_quote = !at_.keep_quotes && text_.substr(first).starts_with('"');
  if (begins_with_quote) {
    if (auto cell = quoted_cell(first)) return *std::move(cell);
  }
  while (!ends_cell(at_.offset)) ++at_.offset;
  const std::string_view cell = text_.substr(start, at_.offset - start);
  if (!begins_with_quote) return std::string(cell);
  had_quotation_ = true;
  const bool is_quotation =
      std::ranges::count(cell, '"') % 2 == 0 && !text_.substr(first).starts_with("\"\"");
  if (is_quotation) return std::string(cell);
  return bad_file(text_position(text_, first) +
                  ": this quote is not closed at the end of its cell; write a quote inside a "
                  "quoted cell as \"\", or pass --keep_quotes if no cell is quoted");
}

}  // namespace muster::eval::files
