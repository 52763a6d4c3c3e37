#include "cli/output/screen_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "cli/output/terminal.h"

namespace muster::cli {
namespace {

constexpr size_t kColumnGap = 2, kMinScreenColumns = 40, kPipeColumns = 100;

// Keeps `head` columns of the start, and as much of the end as fits.
std::string with_ellipsis(const std::string& name, size_t head, size_t columns) {
  const size_t width = display_columns(name);
  if (width <= columns) return name;
  std::string tail = name.substr(cut_to_columns(name, width - (columns - head - 1)).size());
  if (head + display_columns(tail) >= columns) tail.erase(0, cut_to_columns(tail, 2).size());
  return cut_to_columns(name, head) + "…" + tail;
}

size_t count_distinct(const std::vector<std::string>& names) {
  return std::set(names.begin(), names.end()).size();
}

size_t width_of_column(const ScreenText::Rows& rows, size_t column) {
  size_t width = 0;
  for (const auto& row : rows) width = std::max(width, display_columns(row[column].text));
  return width;
}

}  // namespace

std::vector<std::string> shortened(std::vector<std::string> names, size_t columns) {
  for (const size_t head : {columns / 3, size_t{0}, columns - 1}) {
    std::vector<std::string> cut;
    for (const std::string& name : names) cut.push_back(with_ellipsis(name, head, columns));
    if (count_distinct(cut) == count_distinct(names)) return cut;
  }
  size_t number = 0;
  for (std::string& name : names) {
    if (display_columns(name) <= columns) continue;
    const std::string suffix = fmt::format(" #{}", ++number);
    name = with_ellipsis(name, 0, columns - suffix.size()) + suffix;
  }
  return names;
}

ScreenText::ScreenText(size_t columns, bool has_colour)
    : columns_(std::max(columns, kMinScreenColumns)), has_colour_(has_colour) {}

ScreenText ScreenText::for_stdout() {
  if (!is_interactive()) return {kPipeColumns, false};
  return {stdout_columns(), !is_plain_terminal()};
}

std::string ScreenText::inked(const std::string& text, Ink ink) const {
  constexpr std::array kCodes = {"", "2", "1", "1;32", "1;31", "33"};  // By Ink.
  if (!has_colour_ || ink == Ink::kPlain || text.empty()) return text;
  return fmt::format("\033[{}m{}\033[0m", kCodes.at(static_cast<size_t>(ink)), text);
}

bool ScreenText::fits(const Rows& rows) const {
  size_t total = 0;
  for (size_t column = 0; !rows.empty() && column < rows.front().size(); ++column) {
    if (const size_t width = width_of_column(rows, column); width > 0) total += kColumnGap + width;
  }
  return total <= columns_ + kColumnGap;
}

void ScreenText::add_paragraph(const std::string& text, Ink ink) {
  for (const std::string& line : lines_of_words(text, columns_)) text_ += inked(line, ink) + "\n";
}

void ScreenText::add_columns(Rows rows) {
  if (rows.empty()) return;
  std::vector<size_t> widths{0};  // With the gap before them. That of an empty column is 0.
  size_t others = 0;
  for (size_t column = 1; column < rows.front().size(); ++column) {
    const size_t width = width_of_column(rows, column);
    others += widths.emplace_back(width == 0 ? 0 : kColumnGap + width);
  }
  std::vector<std::string> labels;
  for (const auto& row : rows) labels.push_back(row.front().text);
  labels = shortened(std::move(labels),
                     others + columns_ / 5 <= columns_ ? columns_ - others : columns_ / 3);
  for (size_t i = 0; i < rows.size(); ++i) rows[i].front().text = labels[i];
  widths.front() = width_of_column(rows, 0);
  for (size_t begin = 1, end = 1; begin < widths.size(); begin = end) {
    for (size_t used = widths.front();
         end < widths.size() && (end == begin || used + widths[end] <= columns_); ++end)
      used += widths[end];
    if (begin > 1) text_ += '\n';
    for (const auto& row : rows) {
      std::string line = inked(row.front().text, row.front().ink);
      line.append(widths.front() - display_columns(row.front().text), ' ');
      for (size_t column = begin; column < end; ++column) {
        const Cell& cell = row[column];
        const size_t space = widths[column] - display_columns(cell.text);
        const size_t before = cell.is_left ? std::min(space, kColumnGap) : space;
        line.append(before, ' ').append(inked(cell.text, cell.ink)).append(space - before, ' ');
      }
      text_ += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
    }
  }
}

}  // namespace muster::cli
