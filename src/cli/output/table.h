#pragma once

#include <string>
#include <vector>

namespace muster::cli {

// The text in lines of at most `width` characters, which must be positive. A line ends at a space
// if it can, or else after one of ",/_-". There is at least one line.
std::vector<std::string> wrapped(const std::string& text, size_t width);

// A Markdown table as lm-eval prints it: no margins, headers centred, numbers to the right.
class Table {
 public:
  enum class Align { kLeft, kRight };
  struct Column {
    std::string header;
    Align align = Align::kLeft;
    bool is_optional = false;  // See text_within().
  };
  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

  // One cell per column (checked). Shown as printable() has it, since cells are often others'
  // words.
  void add_row(std::vector<std::string> cells);
  // The table with a newline after each line.
  [[nodiscard]] std::string text() const;
  // The same without the columns that are empty. The widest cells take several lines, so that the
  // table fits into `columns`, as far as columns of 8 characters allow. Optional columns are left
  // out, the last first, if that keeps words whole.
  [[nodiscard]] std::string text_within(size_t columns) const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace muster::cli
