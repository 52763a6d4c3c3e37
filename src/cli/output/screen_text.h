#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace muster::cli {

enum class Ink : uint8_t { kPlain, kDim, kBold, kGood, kBad, kWarning };

// Text for a terminal of a given width. Everything that it takes must be printable().
class ScreenText {
 public:
  struct Cell {
    std::string text{};
    Ink ink = Ink::kPlain;
    bool is_left = false;  // The first column is always aligned to the left.
  };
  using Rows = std::vector<std::vector<Cell>>;

  ScreenText(size_t columns, bool has_colour);
  // For stdout. A pipe counts as 100 columns without colour.
  static ScreenText for_stdout();

  [[nodiscard]] size_t columns() const { return columns_; }
  [[nodiscard]] const std::string& text() const { return text_; }

  // Whether add_columns() needs to shorten nothing.
  [[nodiscard]] bool fits(const Rows& rows) const;

  // As lines_of_words() breaks it.
  void add_paragraph(const std::string& text, Ink ink = Ink::kPlain);
  // One line with its spaces. It must fit.
  void add_line(const std::string& text) { text_ += text + "\n"; }

  // Aligns the cells, without a frame and without the empty columns. Rows have equally many cells.
  // The first column is shortened if that makes the rows fit. Otherwise the columns that have no
  // room continue in a further block.
  void add_columns(Rows rows);

 private:
  [[nodiscard]] std::string inked(const std::string& text, Ink ink) const;

  size_t columns_;
  bool has_colour_;
  std::string text_;
};

// The names with an ellipsis where they exceed `columns` >= 8. Different names stay different.
std::vector<std::string> shortened(std::vector<std::string> names, size_t columns);

}  // namespace muster::cli
