#include "eval/files/csv_header.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

#include "base/lower_case.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

constexpr size_t kMaxHeaderSearchBytes = size_t{256} << 10;

// Where no row scores, the first with several cells wins, so that the error can list its names.
std::tuple<int, size_t, size_t, size_t> header_rank(const Header& header) {
  const int score = header.fit.score;
  return {score, score > 0 ? 0 : std::min<size_t>(header.named, 2), SIZE_MAX - header.line,
          header.named};
}

Header header_of(const Record& record, size_t line, CsvCursor rows, const HeaderScore& score) {
  Header header;
  for (const std::string& cell : record) {
    header.names.push_back(strip(cell));
    header.named += header.names.back().empty() ? 0 : 1;
  }
  header.fit = score(header.names);
  header.line = line;
  header.rows = rows;
  return header;
}

// The best reading of the row at `at`, which is moved past the row and its quoted line breaks.
Header take_candidate(std::string_view text, std::string_view delimiters, const HeaderScore& score,
                      CsvCursor& at) {
  CsvCursor start = at;
  at.offset = std::min(text.find('\n', at.offset), text.size()) + 1;
  ++at.line;
  Header best;
  for (const char delimiter : delimiters) {
    start.delimiter = delimiter;
    RecordReader reader(text, start);
    const auto record = reader.next();
    if (!record) continue;
    if (reader.cursor().offset > at.offset) at = reader.cursor();
    Header header = header_of(*record, start.line, reader.cursor(), score);
    if (best.names.empty() || header_rank(header) > header_rank(best)) best = std::move(header);
  }
  return best;
}

// Checks as many rows as may precede a header.
bool rows_have_width(std::string_view text, CsvCursor start, size_t width) {
  RecordReader reader(text, start);
  for (size_t row = 0; row <= kMaxTitleLines && !reader.done(); ++row) {
    const auto record = reader.next();
    if (!record || (record->size() != width && !std::ranges::all_of(*record, is_blank)))
      return false;
  }
  return true;
}

// A spreadsheet pads a title with empty cells, so a row that ends with one does not count.
bool begins_regular_table(std::string_view text, const Header& first) {
  if (first.names == Record{"text"}) return true;  // One column shows no delimiter to check.
  return first.named > 0 && !first.names.back().empty() &&
         rows_have_width(text, first.rows, first.names.size());
}

Result<Header> given_header(std::string_view text, std::string_view delimiters, CsvCursor start,
                            const Record& names, const HeaderScore& score) {
  std::vector<CsvCursor> fitting;
  size_t most_cells = 0;
  for (const char delimiter : delimiters) {
    start.delimiter = delimiter;
    const size_t cells = RecordReader(text, start).next().value_or(Record()).size();
    if (cells == names.size()) fitting.push_back(start);
    most_cells = std::max(most_cells, cells);
  }
  // Text often contains commas, so another delimiter that fits every row takes precedence.
  const auto regular = std::find_if(fitting.rbegin(), fitting.rend(), [&](const CsvCursor& rows) {
    return rows_have_width(text, rows, names.size());
  });
  if (!fitting.empty())
    return header_of(names, 0, regular == fitting.rend() ? fitting.front() : *regular, score);
  return bad_file((start.is_sheet ? "row " : "line ") + std::to_string(start.line) +
                  ": the row has " + std::to_string(most_cells) + " cells, but --columns names " +
                  std::to_string(names.size()));
}

}  // namespace

Result<Header> find_header(std::string_view text, const HeaderScore& score,
                           const Settings& settings, bool is_sheet) {
  std::string_view delimiters = is_sheet ? "," : ",;\t|";
  CsvCursor at{.keep_quotes = settings.keep_quotes && !is_sheet, .is_sheet = is_sheet};
  // Excel reads the delimiter from a first line such as "sep=;".
  if (text.size() > 5 && lower(text.substr(0, 4)) == "sep=" && text[5] == '\n') {
    delimiters = text.substr(4, 1);
    at.offset = 5;
  }
  for (; text.substr(at.offset).starts_with('\n'); ++at.offset) ++at.line;
  if (!settings.columns.empty()) return given_header(text, delimiters, at, settings.columns, score);
  const std::string_view head = text.substr(0, kMaxHeaderSearchBytes);
  if (at.offset >= head.size()) return Header();
  Header first = take_candidate(head, delimiters, score, at);
  first.is_regular = begins_regular_table(text, first);
  if (first.is_regular && first.fit.is_complete) return first;
  Header best = first;
  while (at.offset < head.size() && at.line <= kMaxTitleLines + 1) {
    Header header = take_candidate(head, delimiters, score, at);
    header.is_first = false;
    if (header_rank(header) > header_rank(best)) best = std::move(header);
  }
  // In a regular table of some width, a lone cell such as "text" is a value.
  if (first.is_regular && first.named > 2 && best.fit.score < 2) return first;
  return best;
}

}  // namespace muster::eval::files
