#include "eval/files/csv.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <tuple>

#include "base/lower_case.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

constexpr std::string_view kDelimiters = ",;\t|";
constexpr char kNoDelimiter = '\n';
constexpr size_t kMaxHeaderSearchBytes = size_t{256} << 10;
constexpr size_t kMaxRecordCells = 16'384;  // A spreadsheet may pad each row to its full width.

using Record = std::vector<std::string>;

// Splits text into records as in RFC 4180. It also accepts spaces around a quoted cell, and a cell
// that begins with a quotation but is not quoted itself, as in Google Sheets' TSV.
class RecordReader {
 public:
  RecordReader(std::string_view text, size_t offset, size_t line, char delimiter)
      : text_(text), at_(offset), line_(line), delimiter_(delimiter) {}

  [[nodiscard]] bool done() const { return at_ >= text_.size(); }
  [[nodiscard]] size_t offset() const { return at_; }
  [[nodiscard]] size_t line() const { return line_; }

  Result<Record> next() {
    const size_t start = at_;
    Record record;
    do {
      if (record.size() == kMaxRecordCells) {
        return bad_file("line " + std::to_string(line_) + ": more than 1,000 columns");
      }
      MUSTER_TRY(std::string cell, next_cell());
      record.push_back(std::move(cell));
    } while (!done() && text_[at_++] != '\n');
    line_ += static_cast<size_t>(std::ranges::count(text_.substr(start, at_ - start), '\n'));
    return record;
  }

 private:
  [[nodiscard]] bool ends_cell(size_t at) const {
    return at >= text_.size() || text_[at] == delimiter_ || text_[at] == '\n';
  }
  [[nodiscard]] size_t skip_spaces(size_t at) const {
    return std::min(text_.find_first_not_of(' ', at), text_.size());
  }

  // The cell whose opening quote is at `open`, if its closing quote ends the cell.
  std::optional<std::string> quoted_cell(size_t open) {
    size_t close = text_.find('"', open + 1);
    while (close != std::string_view::npos && text_.substr(close).starts_with("\"\"")) {
      close = text_.find('"', close + 2);
    }
    if (close == std::string_view::npos || !ends_cell(skip_spaces(close + 1))) return std::nullopt;
    at_ = skip_spaces(close + 1);
    return replace_all(text_.substr(open + 1, close - open - 1), "\"\"", "\"");
  }

  Result<std::string> next_cell() {
    const size_t start = at_, first = skip_spaces(at_);
    const bool begins_with_quote = text_.substr(first).starts_with('"');
    if (begins_with_quote) {
      if (auto cell = quoted_cell(first)) return *std::move(cell);
    }
    while (!ends_cell(at_)) ++at_;
    const std::string_view cell = text_.substr(start, at_ - start);
    const bool is_quotation =
        std::ranges::count(cell, '"') % 2 == 0 && !text_.substr(first).starts_with("\"\"");
    if (!begins_with_quote || is_quotation) return std::string(cell);
    return bad_file(text_position(text_, first) +
                    ": this quote is not closed at the end of its cell; write a quote inside a "
                    "quoted cell as \"\"");
  }

  std::string_view text_;
  size_t at_, line_;
  char delimiter_;
};

// Removes spaces, tabs and no-break spaces. Line breaks stay, because a prompt may end with one.
std::string_view without_outer_spaces(std::string_view cell) {
  for (size_t before = 0; before != cell.size();) {
    before = cell.size();
    for (const std::string_view space : {" ", "\t", "\xC2\xA0"}) {
      if (cell.starts_with(space)) cell.remove_prefix(space.size());
      if (cell.ends_with(space)) cell.remove_suffix(space.size());
    }
  }
  return cell;
}

struct Header {
  Record names;
  int score = 0;
  size_t named = 0;  // Cells that are not empty.
  size_t line = 0, end_offset = 0, end_line = 0;
  char delimiter = ',';

  // Where no row scores, the first with several cells wins, so that the error can list its names.
  [[nodiscard]] std::tuple<int, size_t, size_t, size_t> rank() const {
    return {score, score > 0 ? 0 : std::min<size_t>(named, 2), SIZE_MAX - line, named};
  }
};

std::optional<Header> header_at(RecordReader reader, char delimiter, const HeaderScore& score) {
  Header header;
  header.line = reader.line();
  const auto record = reader.next();
  if (!record) return std::nullopt;
  for (const std::string& cell : *record) {
    header.names.push_back(strip(cell));
    header.named += header.names.back().empty() ? 0 : 1;
  }
  header.score = score(header.names);
  header.end_offset = reader.offset();
  header.end_line = reader.line();
  header.delimiter = delimiter;
  return header;
}

Header find_header(std::string_view text, const HeaderScore& score) {
  std::string_view delimiters = kDelimiters;
  size_t offset = 0, line = 1;
  // Excel reads the delimiter from a first line such as "sep=;".
  if (text.size() > 5 && lower(text.substr(0, 4)) == "sep=" && text[5] == '\n') {
    delimiters = text.substr(4, 1);
    offset = 6;
    line = 2;
  }
  text = text.substr(0, kMaxHeaderSearchBytes);
  Header best;
  for (; offset < text.size() && line <= kMaxTitleLines + 1; ++line) {
    for (const char delimiter : delimiters) {
      auto header = header_at(RecordReader(text, offset, line, delimiter), delimiter, score);
      if (header && header->rank() > best.rank()) best = *std::move(header);
    }
    offset = std::min(text.find('\n', offset), text.size()) + 1;
  }
  return best;
}

// A cell beyond the header's last name comes from a delimiter in an unquoted value. Only a column
// that the header has too, though without a name, may hold something.
Status check_width(const Record& record, const Header& header, size_t columns, size_t line) {
  if (record.size() <= header.names.size()) return {};
  const auto extra =
      std::find_if_not(record.begin() + static_cast<ptrdiff_t>(columns), record.end(), is_blank);
  if (extra == record.end()) return {};
  return bad_file("line " + std::to_string(line) + ", column " +
                  std::to_string(extra - record.begin() + 1) + ": the row has " +
                  std::to_string(record.size()) + " cells, but the header has " +
                  std::to_string(columns) + "; put a value in double quotes if it contains " +
                  (header.delimiter == '\t' ? "a tab" : quote({&header.delimiter, 1})));
}

bool repeats_header(const Record& record, const Header& header) {
  return header.named > 1 && std::ranges::equal(record, header.names, {}, without_outer_spaces);
}

// Adds the number of cells that lost spaces to `trimmed`.
Row row_of(const Record& record, size_t line, size_t columns, bool keep_spaces, size_t& trimmed) {
  Row row{line, {}};
  for (size_t column = 0; column < std::min(columns, record.size()); ++column) {
    const std::string_view whole = record[column];
    if (is_blank(whole)) continue;
    const std::string_view cell = keep_spaces ? whole : without_outer_spaces(whole);
    trimmed += cell.size() < whole.size() ? 1 : 0;
    row.cells.emplace_back(column, std::string(cell));
  }
  return row;
}

Status add_records(std::string_view text, const Header& header, bool keep_spaces, Table& table) {
  // Programs quote only their own delimiter, which a file with one column does not show.
  const char delimiter = header.names.size() == 1 ? kNoDelimiter : header.delimiter;
  const size_t columns = table.columns().size();
  size_t trimmed = 0;
  for (RecordReader reader(text, header.end_offset, header.end_line, delimiter); !reader.done();) {
    const size_t line = reader.line();
    MUSTER_TRY(const Record record, reader.next());
    if (repeats_header(record, header)) continue;
    MUSTER_TRY_STATUS(check_width(record, header, columns, line));
    MUSTER_TRY_STATUS(table.add_row(row_of(record, line, columns, keep_spaces, trimmed)));
  }
  if (trimmed > 0) {
    table.notes.push_back("removed the spaces around " + std::to_string(trimmed) +
                          (trimmed == 1 ? " value" : " values") + "; --keep_spaces keeps them");
  }
  return {};
}

}  // namespace

Result<Table> read_csv(std::string_view text, const HeaderScore& score, bool keep_spaces) {
  const Header header = find_header(text, score);
  Table table("line");
  size_t columns = header.names.size();
  while (columns > 0 && header.names[columns - 1].empty()) --columns;
  for (size_t i = 0; i < columns; ++i) MUSTER_TRY_STATUS(table.add_column(header.names[i]));
  // Without a known column, the error about the columns says more than one about a row.
  if (header.score == 0) return table;
  if (header.line > 1) table.notes.push_back("the header is on " + table.place(header.line));
  MUSTER_TRY_STATUS(add_records(text, header, keep_spaces, table));
  return table;
}

}  // namespace muster::eval::files
