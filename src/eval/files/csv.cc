#include "eval/files/csv.h"

#include <algorithm>
#include <cstdint>

#include "eval/files/messages.h"

namespace muster::eval::files {
namespace {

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

// Whether the lines of one record look like rows that two stray quotes have joined.
bool looks_like_merged_rows(std::string_view lines, const Record& record, char delimiter) {
  if (lines.find("\"\"") != lines.npos) return false;  // Its writer knew how to quote.
  if (delimiter == '\t') {
    return std::ranges::any_of(record, [](const std::string& cell) {
      return cell.find('\t') != cell.npos && cell.find('\n') != cell.npos;
    });
  }
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    if (std::ranges::count(line, delimiter) + 1 != std::ssize(record)) return false;
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
  }
  return record.size() > 1;
}

// Adds the records below the header to a table that has its columns.
class CsvRows {
 public:
  CsvRows(const DecodedText& file, const Header& header, bool keep_spaces, Table& table)
      : file_(file),
        header_(header),
        keep_spaces_(keep_spaces),
        table_(table),
        columns_(table.columns().size()) {}

  // If the last column may be empty, an empty cell beyond it may have been pushed out of it.
  Status read(bool may_end_empty) {
    CsvCursor start = header_.rows;
    // Programs quote only their own delimiter, which a file with one column does not show.
    if (header_.names.size() == 1) start.delimiter = '\n';
    for (RecordReader reader(file_.text, start); !reader.done(); start = reader.cursor()) {
      MUSTER_TRY(const Record record, reader.next());
      if (std::ranges::all_of(record, is_blank)) continue;
      if (header_.named > 1 &&
          std::ranges::equal(record, header_.names, {}, without_outer_spaces)) {
        repeated_.add(start.line);
        continue;
      }
      if (reader.had_quotation()) quotations_.add(start.line);
      if (!start.is_sheet) count_line_breaks(record, start, reader.cursor().offset);
      MUSTER_TRY_STATUS(check_width(record, start.line));
      MUSTER_TRY_STATUS(table_.add_row(row_of(record, start.line)));
    }
    if (may_end_empty && max_cells_ > std::max(min_cells_, header_.names.size())) {
      return too_many_cells(widest_line_, columns_, max_cells_);
    }
    add_notes();
    return {};
  }

 private:
  [[nodiscard]] std::string quoting_advice() const {
    if (header_.rows.is_sheet) return "";
    const char delimiter = header_.rows.delimiter;
    return "; put a value in double quotes if it contains " +
           (delimiter == '\t' ? "a tab" : quote({&delimiter, 1}));
  }

  [[nodiscard]] tl::unexpected<Error> too_many_cells(size_t line, size_t column,
                                                     size_t cells) const {
    return bad_file(table_.place(line) + ", column " + std::to_string(column + 1) +
                    ": the row has " + std::to_string(cells) + " cells, but the header has " +
                    std::to_string(columns_) + quoting_advice());
  }

  // A cell beyond the header's last name comes from a delimiter in an unquoted value. Only a column
  // that the header has too, though without a name, may hold something.
  Status check_width(const Record& record, size_t line) {
    size_t extra = columns_;
    while (extra < record.size() && is_blank(record[extra])) ++extra;
    const bool is_wider = record.size() > header_.names.size(), has_extra = extra < record.size();
    if (is_wider && has_extra) return too_many_cells(line, extra, record.size());
    if (is_wider || has_extra) wide_.add(line);
    if (record.size() < columns_) narrow_.add(line);
    if (record.size() > max_cells_) widest_line_ = line;
    max_cells_ = std::max(max_cells_, record.size());
    min_cells_ = std::min(min_cells_, record.size());
    return {};
  }

  void count_line_breaks(const Record& record, const CsvCursor& start, size_t end) {
    auto lines = std::string_view(file_.text).substr(start.offset, end - start.offset);
    if (lines.ends_with('\n')) lines.remove_suffix(1);
    const auto breaks = std::ranges::count(lines, '\n');
    if (breaks == 0) return;
    ++multiline_rows_;
    if (looks_like_merged_rows(lines, record, start.delimiter)) merged_.add(start.line);
    const auto first = file_.had_carriage_return.begin() + static_cast<ptrdiff_t>(start.line - 1);
    if (std::count(first, first + breaks, true) > 0) carriage_returns_.add(start.line);
  }

  Row row_of(const Record& record, size_t line) {
    Row row{line, {}};
    bool is_trimmed = false;
    for (size_t column = 0; column < std::min(columns_, record.size()); ++column) {
      const std::string_view whole = record[column];
      if (is_blank(whole)) continue;
      if (header_.rows.is_sheet && whole.starts_with(kUnreadableMark)) {
        row.cells.emplace_back(column, unreadable_cell(whole.substr(1)));
        continue;
      }
      const std::string_view cell = keep_spaces_ ? whole : without_outer_spaces(whole);
      is_trimmed |= cell.size() < whole.size();
      row.cells.emplace_back(column, std::string(cell));
    }
    if (is_trimmed) trimmed_.add(line);
    return row;
  }

  void add_notes() {
    const auto note = [&](const RowCount& rows, std::string_view text) {
      table_.report(rows, text, table_.notes);
    };
    // Among many values with line breaks, a few look like rows by chance.
    if (2 * merged_.count < multiline_rows_) merged_ = {};
    note(merged_,
         "warning: quotes join several lines that look like rows; if they are rows, pass "
         "--keep_quotes");
    note(wide_, "warning: ignored the cells after the last named column" + quoting_advice());
    note(narrow_,
         "warning: the row has fewer cells than the header; check that only the last ones are "
         "missing");
    note(repeated_, "skipped a repeat of the header");
    note(quotations_,
         "kept quotes that do not enclose their whole cell; --keep_quotes keeps all quotes");
    note(carriage_returns_, "changed CR or CRLF inside a value to LF; JSON and Parquet keep them");
    note(trimmed_, "removed the spaces around a value; --keep_spaces keeps them");
  }

  const DecodedText& file_;
  const Header& header_;
  const bool keep_spaces_;
  Table& table_;
  const size_t columns_;
  size_t min_cells_ = SIZE_MAX, max_cells_ = 0, widest_line_ = 0, multiline_rows_ = 0;
  RowCount merged_, wide_, narrow_, repeated_, quotations_, carriage_returns_, trimmed_;
};

}  // namespace

Result<Table> read_csv(const DecodedText& file, const Header& header, const HeaderScore& score,
                       bool keep_spaces) {
  Table table(header.rows.is_sheet ? "row" : "line");
  size_t columns = header.names.size();
  while (columns > 0 && header.names[columns - 1].empty()) --columns;
  for (size_t i = 0; i < columns; ++i) MUSTER_TRY_STATUS(table.add_column(header.names[i]));
  // Without a known column, the error about the columns says more than one about a row.
  if (header.fit.score == 0) return table;
  if (!header.is_first) table.notes.push_back("the header is on " + table.place(header.line));
  const Record all_but_last(table.columns().begin(), table.columns().end() - 1);
  const bool may_end_empty = score(all_but_last).score == header.fit.score;
  MUSTER_TRY_STATUS(CsvRows(file, header, keep_spaces, table).read(may_end_empty));
  return table;
}

}  // namespace muster::eval::files
