#include "eval/files/list_literal.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <utility>

#include "base/lower_case.h"

namespace muster::eval::files {
namespace {

class ListParser {
 public:
  explicit ListParser(std::string_view text) : rest_(text) {}

  std::optional<std::vector<std::string>> parse(size_t max_elements) {
    skip_space();
    const std::string_view close = take("[") ? "]" : take("(") ? ")" : "";
    if (close.empty()) return std::nullopt;
    std::vector<std::string> elements;
    size_t commas = 0;
    for (skip_space(); !take(close); skip_space()) {
      auto element = next_element();
      if (!element) return std::nullopt;
      elements.push_back(*std::move(element));
      if (elements.size() > max_elements) return elements;
      skip_space();
      commas += take(",") && !is_next(close) ? 1 : 0;
    }
    skip_space();
    // A single missing comma is a typing error, not NumPy's format.
    const bool is_uniform = commas == 0 || commas + 1 == elements.size();
    if (!rest_.empty() || !is_uniform) return std::nullopt;
    return elements;
  }

 private:
  void skip_space() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\n"), rest_.size()));
  }
  bool is_next(std::string_view token) {
    skip_space();
    return rest_.starts_with(token);
  }
  bool take(std::string_view token) {
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  std::optional<std::string> next_element() {
    if (!take("np.str_(")) return next_literal();  // NumPy 2 prints a string in this way.
    auto text = next_literal();
    return take(")") ? text : std::nullopt;
  }

  std::optional<std::string> next_literal() {
    if (take("'")) return string_until("'");
    if (take("\"")) return string_until("\"");
    if (take("“")) return string_until("”");
    const std::string_view word = rest_.substr(0, rest_.find_first_of(" \t\n,])"));
    rest_.remove_prefix(word.size());
    const bool is_number = word.find_first_not_of("0123456789+-.eE") == std::string_view::npos &&
                           word.find_first_of("0123456789") != std::string_view::npos;
    if (is_number || lower(word) == "true" || lower(word) == "false") return std::string(word);
    return std::nullopt;
  }

  std::optional<std::string> string_until(std::string_view close) {
    std::string text;
    while (!take(close)) {
      if (rest_.empty()) return std::nullopt;
      if (take("\\")) {
        if (!append_escape(text)) return std::nullopt;
      } else {
        text += rest_.front();
        rest_.remove_prefix(1);
      }
    }
    return text;
  }

  bool append_escape(std::string& text) {
    constexpr std::pair<std::string_view, char> kEscapes[] = {
        {"n", '\n'},  {"t", '\t'}, {"r", '\r'}, {"b", '\b'}, {"f", '\f'},
        {"\\", '\\'}, {"'", '\''}, {"\"", '"'}, {"/", '/'}};
    for (const auto& [name, character] : kEscapes) {
      if (!take(name)) continue;
      text += character;
      return true;
    }
    const size_t digits = take("x") ? 2 : take("u") ? 4 : take("U") ? 8 : 0;
    if (digits > 0) return append_code_point(take_hex(digits), text);
    text += '\\';  // Python keeps an unknown escape.
    return true;
  }

  // -1 if the digits are not there.
  int32_t take_hex(size_t digits) {
    uint32_t value = 0;
    const std::string_view hex = rest_.substr(0, digits);
    const char* end = std::from_chars(hex.data(), hex.data() + hex.size(), value, 16).ptr;
    if (static_cast<size_t>(end - hex.data()) != digits || value > 0x10FFFF) return -1;
    rest_.remove_prefix(digits);
    return static_cast<int32_t>(value);
  }

  bool append_code_point(int32_t code_point, std::string& text) {
    // JSON writes a character above U+FFFF as two surrogates.
    if (code_point >= 0xD800 && code_point < 0xDC00 && take("\\u")) {
      const int32_t low = take_hex(4);
      if (low < 0xDC00 || low > 0xDFFF) return false;
      code_point = 0x10000 + ((code_point - 0xD800) << 10) + (low - 0xDC00);
    }
    if (code_point < 0 || !utf8proc_codepoint_valid(code_point)) return false;
    std::array<utf8proc_uint8_t, 4> bytes{};
    text.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(code_point, bytes.data()));
    return true;
  }

  std::string_view rest_;
};

}  // namespace

std::optional<std::vector<std::string>> parse_list_literal(std::string_view text,
                                                           size_t max_elements) {
  return ListParser(text).parse(max_elements);
}

}  // namespace muster::eval::files
