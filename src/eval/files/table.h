#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/limits.h"

namespace muster::eval::files {

struct Row {
  size_t number = 0;  // Its first line, or its position in a file without lines. From 1.
  std::vector<std::pair<size_t, Json>> cells;  // By column index. Empty cells are left out.

  // A JSON file's numbers keep their spelling, so `cells` has 2.50 as a string. These are the lists
  // and objects that have such numbers, with those as numbers.
  std::map<size_t, Json> typed{};

  // Null for an empty cell.
  [[nodiscard]] const Json& at(size_t column) const;
  // The same for a cell that is read as one value.
  [[nodiscard]] const Json& value_at(size_t column) const;
};

// The rows that one message is about.
struct RowCount {
  size_t count = 0, first = 0;  // `first` is a Row::number.

  void add(size_t number) {
    if (count++ == 0) first = number;
  }
};

// How much a list of names looks like the columns of a benchmark.
struct HeaderFit {
  int score = 0;             // How many of prompt, choices and answer it names.
  bool is_complete = false;  // It names enough for some type of benchmark.
};
using HeaderScore = std::function<HeaderFit(const std::vector<std::string>& names)>;

// The rows of a file in any format, before the columns have a meaning.
class Table {
 public:
  // `unit` is "line" or "row": what Row::number counts.
  explicit Table(std::string_view unit, size_t max_values = kMaxValues)
      : unit_(unit), max_values_(max_values) {}

  // These four fail with kDataLoss when the table exceeds a limit. Empty rows are skipped.
  // A column with a `parent` holds a part of that column's cells.
  Status add_column(std::string name, std::optional<size_t> parent = std::nullopt);
  Status add_row(Row row);
  // Adds a JSON object as a row, and its new keys as columns.
  Status add_object(size_t number, Json object);
  // Sets the column's cell in every row.
  Status fill_column(size_t column, const std::function<Json(const Row&)>& cell_of);

  // Fills Row::typed from the same file, read without regard to spelling.
  void take_types_from(Table typed);

  // The name by which a column is recognized: at first its column_key(). A column with an empty
  // one is used only if the user names it.
  [[nodiscard]] const std::string& meaning(size_t column) const { return meanings_[column]; }
  void set_meaning(size_t column, std::string meaning) { meanings_[column] = std::move(meaning); }
  [[nodiscard]] std::optional<size_t> parent(size_t column) const { return parents_[column]; }

  [[nodiscard]] const std::string& unit() const { return unit_; }
  [[nodiscard]] const std::vector<std::string>& columns() const { return columns_; }
  [[nodiscard]] const std::vector<Row>& rows() const { return rows_; }
  // The column with this name, or else the first with the same column_key().
  [[nodiscard]] std::optional<size_t> find_column(std::string_view name) const;

  // "line 7", and "line 7, column 'gold'".
  [[nodiscard]] std::string place(size_t number) const;
  [[nodiscard]] std::string place(const Row& row, size_t column) const;
  // Appends "line 7 and 2 more: TEXT" to `to`, unless there are no such rows.
  void report(const RowCount& rows, std::string_view text, std::vector<std::string>& to) const;

  // What the reader assumed or changed, for the user.
  std::vector<std::string> notes;
  // What the benchmark will lack, for the note under its score. They quote no cell.
  std::vector<std::string> caveats;
  // Set by take_images(). Each cell of these columns is the markers of its images, joined. A list
  // of choices stays a list.
  std::vector<size_t> image_columns;
  bool has_images = false;      // In those columns, or in conversations.
  bool has_assertions = false;  // Some targets are as in eval/values/assertions.h.
  // These two are set for a Parquet file (parquet_values.h). The first is by column.
  std::map<size_t, std::vector<std::string>> class_names;
  bool has_lost_nulls = false;

 private:
  [[nodiscard]] Status check_values() const;

  std::string unit_;
  size_t max_values_;
  std::vector<std::string> columns_, meanings_;
  std::vector<std::optional<size_t>> parents_;
  std::map<std::string, size_t, std::less<>> column_by_name_;
  std::vector<Row> rows_;
  size_t values_ = 0, filled_bytes_ = 0;
};

// "Correct Answer" and "correct_answer" are both "correctanswer".
std::string column_key(std::string_view name);

// The 2 of "image2". Nothing unless the key ends with a small number.
std::optional<size_t> number_in_name(std::string_view key);

// A table of JSON objects that have no line numbers, such as the rows of a Parquet file.
Result<Table> table_of_objects(std::vector<Json> objects);

// A workbook's cell without a usable value. It is an error only if it is used: cell_text() then
// fails with the reason.
Json unreadable_cell(std::string_view reason);

// A cell as text. Numbers and booleans are written as Python writes them, and null is empty.
// kDataLoss for a list or an object. Python's API writes a value that has no text as
// {"unsupported_type": NAME}.
Result<std::string> cell_text(const Json& cell);

// cell_text() of each element.
Result<std::vector<std::string>> texts_of(const Json& list);

// Whether a cell has a list, an object or several words, rather than a number, an id or a link.
bool has_prose(const Table& table, size_t column);

// Whether the text has only white space.
bool is_blank(std::string_view text);

}  // namespace muster::eval::files
