#include "eval/answers/plain_text.h"

#include <utf8proc.h>

#include <array>
#include <numeric>
#include <utility>

#include "base/unicode/characters.h"
#include "eval/answers/option_labels.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

bool is_superscript(int32_t code) {
  return unicode::decomposition_type(code) == UTF8PROC_DECOMP_TYPE_SUPER &&
         unicode::category(code) >= UTF8PROC_CATEGORY_NO && code < 0x2100;
}

// Empty if the character stays. `previous` is the one before it.
std::string plain_character(int32_t code, int32_t previous) {
  constexpr std::pair<int32_t, const char*> kSigns[] = {
      {U'−', "-"},   {U'⁄', "/"},   {U'∕', "/"},   {0x66B, "."}, {0x66C, "'"},
      {0x66A, "%"},  {0x60C, ","},  {U'’', "'"},   {U'♯', "#"},  {U'⁺', "+"},
      {U'、', ", "}, {U'？', "? "}, {U'！', "! "}, {U'°', "°"},  {U'￥', "¥"}};
  if (code < 0x80) return {static_cast<char>(code)};
  if (code == U'，' && (previous < 0xFF10 || previous > 0xFF19)) return ", ";
  for (const auto& [sign, plain] : kSigns) {
    if (code == sign) return plain;
  }
  const auto category = unicode::category(code);
  if (category == UTF8PROC_CATEGORY_ND) {
    int count = 0;  // Unicode encodes decimal digits in runs from 0 to 9.
    while (unicode::category(code - count - 1) == UTF8PROC_CATEGORY_ND) ++count;
    return std::to_string(count % 10);
  }
  if (category == UTF8PROC_CATEGORY_ZS) return " ";
  if (category == UTF8PROC_CATEGORY_PD) return code == U'–' || code == U'—' ? "" : "-";
  const auto form = unicode::decomposition_type(code);
  std::string plain;
  if (is_superscript(code)) {
    if (previous > ' ' && !is_superscript(previous)) plain += '^';
  } else if (form == UTF8PROC_DECOMP_TYPE_FRACTION) {
    if (unicode::category(previous) == UTF8PROC_CATEGORY_ND) plain += ' ';
  } else if (form != UTF8PROC_DECOMP_TYPE_WIDE && form != UTF8PROC_DECOMP_TYPE_SUB &&
             form != UTF8PROC_DECOMP_TYPE_SQUARE && code != U'℃' && code != U'℉') {
    return "";
  }
  std::array<int32_t, 20> parts{};
  int boundary = 0;
  const auto options = static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT);
  utf8proc_decompose_char(code, parts.data(), parts.size() - 1, options, &boundary);
  for (size_t i = 0; parts[i] != 0; ++i) {
    const std::string part = plain_character(parts[i], 0);
    if (part.empty()) return "";
    plain += part;
  }
  return plain;
}

// Runs of digits, and the separators between them.
struct DigitGroups {
  std::vector<std::string_view> groups;
  std::string separators;

  explicit DigitGroups(std::string_view text) : groups{take_digits(text)} {
    while (take(text, {".", ",", "'", "{,}", "{.}"}) && is_digit(char_at(text, 0))) {
      const std::string_view gap = between(groups.back(), text);
      separators += gap[gap.size() / 2];
      groups.push_back(take_digits(text));
    }
  }

  // Whether the first `count` separators mark thousands, or India's lakhs as in "1,25,000".
  [[nodiscard]] bool has_thousands(size_t count) const {
    for (size_t i = 1; i <= count; ++i) {
      const bool is_lakh = i < count && groups[i].size() == 2 && separators[0] == ',';
      if (separators[i - 1] != separators[0] || (groups[i].size() != 3 && !is_lakh)) return false;
    }
    return count == 0 || (groups[0].size() <= 3 && groups[0][0] != '0');
  }
};

// The size of the space in "is - 8" or "-\,8". Elsewhere, "- 8" subtracts or is a list's item.
size_t space_after_sign(std::string_view lead, std::string_view tail) {
  std::string_view rest = tail;
  if (!take(rest, {" ", "\\,", "\\;", "\\!", "\\ "}) || !is_digit(char_at(rest, 0))) return 0;
  const bool is_sign =
      (tail[0] == '\\' && lead.size() < 20 && skip_markup(lead).empty()) ||
      closes_with(lead, {"is", "ist", "answer:", "=", "{", "(", "[", " $", "#", ">"});
  return is_sign ? tail.size() - rest.size() : 0;
}

void rewrite_numbers(char decimal_separator, PlainText& plain) {
  const std::string copy = plain.text;
  const std::string_view text = copy;
  size_t size = 0;
  const auto put = [&](char c, size_t from) {
    plain.text[size] = c;
    plain.origins[size++] = plain.origins[from];
  };
  for (size_t at = 0; at < text.size();) {
    if (size == at && !is_digit(text[at]) && text[at] != '-') {
      size = ++at;  // Nothing has moved yet.
      continue;
    }
    if (!is_digit(text[at])) {
      put(text[at], at);
      at += text[at] == '-' ? 1 + space_after_sign(text.substr(0, at), text.substr(at + 1)) : 1;
      continue;
    }
    const DigitGroups number(text.substr(at));
    const size_t count = number.separators.size();
    const size_t tail = before(text, number.groups.back()).size();
    const size_t end = tail + number.groups.back().size();
    const char last = char_at(number.separators, count - 1);
    const bool is_pair =
        last == ',' && is_any(char_at(text, at - 1), "([") && is_any(char_at(text, end), ")]");
    const bool may_be_whole = number.has_thousands(count);
    const bool may_be_decimal = is_any(last, ".,") && !is_pair && number.has_thousands(count - 1) &&
                                (count == 1 || last != number.separators[0]);
    plain.has_ambiguous_number |= may_be_whole && may_be_decimal;
    if (may_be_whole != may_be_decimal && is_any(last, ".,"))
      plain.shown_separator = may_be_decimal == (last == '.') ? '.' : ',';
    const bool is_decimal = may_be_decimal && (!may_be_whole || last == decimal_separator);
    for (; at < end; ++at) {
      if (is_decimal && at + 1 == tail) put('.', at);
      if (is_digit(text[at]) || !(may_be_whole || may_be_decimal)) put(text[at], at);
    }
  }
  plain.text.resize(size);
  plain.origins.erase(plain.origins.begin() + size, plain.origins.end() - 1);
}

}  // namespace

Character character_at(std::string_view text, size_t at) {
  int32_t code = 0;
  const auto size = utf8proc_iterate(reinterpret_cast<const uint8_t*>(text.data()) + at,
                                     static_cast<ptrdiff_t>(text.size() - at), &code);
  return size > 0 ? Character{code, static_cast<size_t>(size)} : Character{};
}

PlainText::PlainText(std::string_view original, char decimal_separator, std::string_view labels) {
  origins.reserve(original.size() + 1);
  int32_t previous = 0;
  for (size_t at = 0; at < original.size();) {
    size_t size = 0;
    while (at + size < original.size() && is_ascii(original[at + size])) ++size;
    Character next = size > 0 ? Character{static_cast<uint8_t>(original[at + size - 1]), size}
                              : character_at(original, at);
    std::string plain = next.code < 0x80 ? "" : plain_character(next.code, previous);
    if (PlainLabel label = plain_label_at(labels, original, at, previous); !label.text.empty()) {
      plain = std::move(label.text);
      next.size = label.size;
    }
    text += plain.empty() ? original.substr(at, next.size) : std::string_view(plain);
    origins.resize(text.size(), static_cast<uint32_t>(at));
    std::iota(origins.end() - size, origins.end(), static_cast<uint32_t>(at));
    at += next.size;
    previous = next.code;
  }
  origins.push_back(static_cast<uint32_t>(original.size()));
  if (decimal_separator != 0) rewrite_numbers(decimal_separator, *this);
}

}  // namespace muster::eval::answers
