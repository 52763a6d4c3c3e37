#include "cli/output/table.h"

#include <algorithm>
#include <numeric>
#include <optional>

#include "base/check.h"
#include "base/printable.h"
#include "eval/text.h"

namespace muster::cli {
namespace {

size_t width_of(const std::string& text) { return static_cast<size_t>(eval::length(text)); }

// A line may end after any of these marks.
size_t longest_word_in(const std::string& text) {
  size_t longest = 0;
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find_first_of(" ,/_-", begin), text.size());
    const size_t mark = end < text.size() && text[end] != ' ' ? 1 : 0;
    longest = std::max(longest, width_of(text.substr(begin, end - begin)) + mark);
    begin = end + 1;
  }
  return longest;
}

std::string padded(const std::string& text, size_t left, size_t right) {
  return std::string(left, ' ') + text + std::string(right, ' ');
}

std::string aligned(const std::string& text, size_t width, Table::Align align) {
  const size_t space = width - width_of(text);
  return align == Table::Align::kRight ? padded(text, space, 0) : padded(text, 0, space);
}

std::string centred(const std::string& text, size_t width) {
  const size_t space = width - width_of(text);
  return padded(text, space / 2, space - space / 2);
}

}  // namespace

std::vector<std::string> wrapped(const std::string& text, size_t width) {
  std::vector<std::string> lines;
  for (size_t begin = 0;;) {
    size_t end = begin;
    for (size_t count = 0; count < width && end < text.size(); ++count) {
      ++end;
      while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) ++end;
    }
    if (end == text.size()) {
      lines.push_back(text.substr(begin));
      return lines;
    }
    const size_t space = text.rfind(' ', end), mark = text.find_last_of(",/_-", end - 1);
    const bool at_space = space != std::string::npos && space > begin;
    if (at_space) {
      end = space;
    } else if (mark != std::string::npos && mark > begin) {
      end = mark + 1;
    }
    lines.push_back(text.substr(begin, end - begin));
    begin = at_space ? end + 1 : end;
  }
}

std::string Table::text_within(size_t columns) const {
  constexpr size_t kMinWidth = 3, kMinWrappedWidth = 8;
  std::vector<size_t> shown, widths;
  std::vector<Column> headers;
  std::vector<size_t> least;  // The widths at which no word is broken.
  for (size_t c = 0; c < columns_.size(); ++c) {
    size_t width = 0, word = kMinWrappedWidth;
    for (const auto& row : rows_) {
      width = std::max(width, width_of(row[c]));
      word = std::max(word, longest_word_in(row[c]));
    }
    if (width == 0 && !rows_.empty()) continue;
    shown.push_back(c);
    headers.push_back(columns_[c]);
    widths.push_back(std::max({width, kMinWidth, width_of(columns_[c].header)}));
    least.push_back(std::min(widths.back(), word));
  }
  const auto total_of = [](const std::vector<size_t>& all) {
    return std::accumulate(all.begin(), all.end(), all.size() + 1);
  };
  for (auto c = std::ssize(shown) - 1; c >= 0 && total_of(least) > columns; --c) {
    if (!headers[static_cast<size_t>(c)].is_optional) continue;
    headers.erase(headers.begin() + c);
    for (auto* list : {&shown, &widths, &least}) list->erase(list->begin() + c);
  }
  if (total_of(least) > columns) std::ranges::fill(least, kMinWrappedWidth);
  while (total_of(widths) > columns) {
    std::optional<size_t> widest;
    for (size_t c = 0; c < widths.size(); ++c) {
      if (widths[c] > least[c] && (!widest || widths[c] > widths[*widest])) widest = c;
    }
    if (!widest) break;
    --widths[*widest];
  }
  Table narrow(std::move(headers));
  for (const auto& row : rows_) {
    const size_t first = narrow.rows_.size();
    for (size_t c = 0; c < shown.size(); ++c) {
      const std::vector<std::string> lines = wrapped(row[shown[c]], widths[c]);
      narrow.rows_.resize(std::max(narrow.rows_.size(), first + lines.size()),
                          std::vector<std::string>(shown.size()));
      for (size_t i = 0; i < lines.size(); ++i) narrow.rows_[first + i][c] = lines[i];
    }
  }
  return narrow.text();
}

void Table::add_row(std::vector<std::string> cells) {
  MUSTER_CHECK(cells.size() == columns_.size());
  for (std::string& cell : cells) cell = printable(cell);
  rows_.push_back(std::move(cells));
}

std::string Table::text() const {
  std::vector<size_t> widths;
  for (size_t c = 0; c < columns_.size(); ++c) {
    size_t width = std::max<size_t>(3, width_of(columns_[c].header));
    for (const auto& row : rows_) width = std::max(width, width_of(row[c]));
    widths.push_back(width);
  }
  std::string header = "|", rule = "|", body;
  for (size_t c = 0; c < columns_.size(); ++c) {
    header += centred(columns_[c].header, widths[c]) + "|";
    const bool right = columns_[c].align == Align::kRight;
    rule += std::string(widths[c] - (right ? 1 : 0), '-') + (right ? ":|" : "|");
  }
  for (const auto& row : rows_) {
    body += '|';
    for (size_t c = 0; c < columns_.size(); ++c) {
      body += aligned(row[c], widths[c], columns_[c].align) + "|";
    }
    body += '\n';
  }
  return header + "\n" + rule + "\n" + body;
}

}  // namespace muster::cli
