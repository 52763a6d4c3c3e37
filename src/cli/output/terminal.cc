#include "cli/output/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>
#include <utf8proc.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "cli/output/invocation.h"

namespace muster::cli {
namespace {

// The bytes and the columns of the longest start of the text that fits.
std::pair<size_t, size_t> fitting_start(const std::string& text, size_t columns) {
  size_t at = 0, used = 0;
  while (at < text.size()) {
    int32_t code = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const uint8_t*>(text.data()) + at,
                                       static_cast<utf8proc_ssize_t>(text.size() - at), &code);
    const size_t width = size > 0 ? static_cast<size_t>(utf8proc_charwidth(code)) : 1;
    if (used + width > columns) break;
    used += width;
    at += size > 0 ? static_cast<size_t>(size) : 1;
  }
  return {at, used};
}

// A command counts as one word, because it could not be pasted with a line break in it.
size_t end_of_word(const std::string& text, size_t at) {
  const std::string_view head(text.data(), at), rest = std::string_view(text).substr(at);
  if (head.ends_with(": ") && rest.starts_with("muster run ")) return text.size();
  if (rest.starts_with("'muster ") || rest.starts_with("'./dev "))
    at = std::min(text.find('\'', at + 1), text.size());
  return std::min(text.find(' ', at), text.size());
}

std::string_view variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

}  // namespace

bool is_plain_terminal() {
  const std::string_view term = variable("TERM");
  return !variable("NO_COLOR").empty() || term.empty() || term == "dumb";
}

bool can_draw_progress() { return ::isatty(STDERR_FILENO) == 1 && !is_plain_terminal(); }

bool is_interactive() {
  return ::isatty(STDOUT_FILENO) == 1 && variable("CI").empty() && variable("TERM") != "dumb";
}

bool shows_summary() { return invocation().is_brief && is_interactive(); }

const char* erase_progress() { return can_draw_progress() ? "\r\033[J" : ""; }

size_t terminal_columns() {
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

size_t stdout_columns() {
  constexpr size_t kAssumedColumns = 100;
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return 0;
  return size.ws_col > 0 ? size.ws_col : kAssumedColumns;
}

size_t display_columns(const std::string& text) { return fitting_start(text, SIZE_MAX).second; }

std::vector<std::string> lines_of_words(const std::string& text, size_t columns) {
  std::vector<std::string> lines(1);
  for (size_t at = text.find_first_not_of(' '); at != std::string::npos;) {
    const std::string word = text.substr(at, end_of_word(text, at) - at);
    at = text.find_first_not_of(' ', at + word.size());
    if (!lines.back().empty() && display_columns(lines.back() + word) >= columns)
      lines.emplace_back();
    lines.back().append(lines.back().empty() ? "" : " ").append(word);
  }
  return lines;
}

void print_message(const std::string& text) {
  const size_t columns = shows_summary() ? terminal_columns() : 0;
  if (columns == 0) {
    std::fprintf(stderr, "%s\n", text.c_str());
    return;
  }
  for (const std::string& line : lines_of_words(text, columns))
    std::fprintf(stderr, "%s%s\n", erase_progress(), line.c_str());
}

std::string cut_to_columns(const std::string& text, size_t columns) {
  return text.substr(0, fitting_start(text, columns).first);
}

}  // namespace muster::cli
