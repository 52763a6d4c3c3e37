#include "eval/values/list_literal.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "base/lower_case.h"

namespace muster::eval::values {
namespace {

bool has_digit_at(std::string_view text, size_t at) {
  return at < text.size() && text[at] >= '0' && text[at] <= '9';
}

class ListParser {
 public:
  ListParser(std::string_view text, LiteralLimits limits, bool keeps_types)
      : rest_(text), limits_(limits), keeps_types_(keeps_types) {}

  std::optional<Json> parse() {
    auto value = next_value(0);
    skip_space();
    if (!value || !value->is_structured() || !rest_.empty() || (keeps_types_ && !is_python_))
      return std::nullopt;
    return value;
  }

 private:
  void skip_space() {
    do {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\n"), rest_.size()));
    } while (take("\xC2\xA0"));  // A no-break space, from a web page.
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

  std::optional<Json> next_value(int level) {
    skip_space();
    if (level > limits_.levels || ++values_ > limits_.values) return std::nullopt;
    for (const char* start : {"'", "(", "None", "True", "False"})
      is_python_ |= rest_.starts_with(start);
    if (take("[")) return list_until("]", level + 1);
    if (take("(")) return list_until(")", level + 1);
    if (take("{")) return rest_of_dict(level + 1);
    if (take("None") || take("null")) return std::make_optional<Json>();
    for (const char* call : {"array(", "np.str_(", "np.int64(", "np.float64("}) {
      if (take(call)) return rest_of_numpy_call(level + 1);
    }
    const bool is_string = rest_.starts_with('\'') || rest_.starts_with('"');
    const auto text = next_literal();
    if (!text) return std::nullopt;
    if (is_string || !keeps_types_) return std::make_optional<Json>(*text);
    Json value = Json::parse(lower(*text), nullptr, /*allow_exceptions=*/false);
    if (!value.is_number() && !value.is_boolean()) return std::nullopt;
    return std::make_optional<Json>(std::move(value));
  }

  std::optional<Json> list_until(std::string_view close, int level) {
    auto list = std::make_optional(Json::array());
    std::string unquoted;  // The list's text without its strings and inner lists.
    size_t commas = 0;
    for (skip_space(); !take(close);) {
      const std::string_view start = rest_;
      auto element = next_value(level);
      // Python joins adjacent strings, and NumPy puts a space between its elements.
      if (!element || rest_.substr(0, 1).find_first_of(" \t\n,])") != 0) return std::nullopt;
      list->push_back(*std::move(element));
      const std::string_view kept =
          has_digit_at(start, start.starts_with('-') ? 1 : 0) ? start : rest_;
      skip_space();
      commas += take(",") && !is_next(close) ? 1 : 0;
      unquoted += kept.substr(0, kept.size() - rest_.size());
    }
    // A single missing comma is a typing error, not NumPy's format.
    const bool is_uniform = commas == 0 || commas + 1 == list->size();
    if (!is_uniform || has_split_numbers(unquoted)) return std::nullopt;
    return list;
  }

  std::optional<Json> rest_of_dict(int level) {
    auto dict = std::make_optional(Json::object());
    std::set<std::string> keys;
    for (skip_space(); !take("}"); skip_space()) {
      is_python_ |= rest_.starts_with('\'');
      const auto key = next_literal();
      skip_space();
      if (!key || keys.size() > limits_.keys || !keys.insert(*key).second || !take(":"))
        return std::nullopt;
      auto value = next_value(level);
      if (!value || (!is_next("}") && !take(","))) return std::nullopt;
      dict->get_ref<Json::object_t&>().emplace_back(*key, *std::move(value));
    }
    return dict;
  }

  std::optional<Json> rest_of_numpy_call(int level) {
    auto value = next_value(level);
    if (take(",") && is_next("dtype="))
      rest_.remove_prefix(std::min(rest_.find(')'), rest_.size()));
    if (!take(")")) return std::nullopt;
    return value;
  }

  std::optional<std::string> next_literal() {
    if (take("'")) return string_until("'");
    if (take("\"")) return string_until("\"");
    if (take("“")) return string_until("”");
    const std::string_view word = rest_.substr(0, rest_.find_first_of(" \t\n,:])}"));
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
      // Only JSON writes these escapes. In single quotes they are text, as in '\frac' and '\beta'.
      const bool is_text = close == "'" && rest_.substr(1, 1).find_first_of("bf/") == 0;
      if (!is_text && take("\\")) {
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
  LiteralLimits limits_;
  bool keeps_types_, is_python_ = false;
  int values_ = 0;
};

}  // namespace

std::optional<Json> parse_list_literal(std::string_view text, LiteralLimits limits) {
  return ListParser(text, limits, /*keeps_types=*/false).parse();
}

std::optional<Json> parse_python_literal(std::string_view text, LiteralLimits limits) {
  return ListParser(text, limits, /*keeps_types=*/true).parse();
}

bool has_split_numbers(std::string_view text) {
  const bool has_spaced_comma = text.find(", ") != text.npos;
  const bool has_commas = text.find(',') != text.npos;
  const bool is_zero_padded = text.starts_with('0') && has_digit_at(text, 1);
  for (size_t at = 1; at < text.size(); ++at) {
    if (text[at] != (has_commas ? ',' : ' ') || !has_digit_at(text, at - 1) ||
        !has_digit_at(text, at + 1))
      continue;
    const bool is_digit_group = text[at + 1] == '0' && has_digit_at(text, at + 2) &&
                                has_digit_at(text, at + 3) && !has_digit_at(text, at + 4);
    if (has_spaced_comma || (is_digit_group && !is_zero_padded)) return true;
  }
  return false;
}

}  // namespace muster::eval::values
