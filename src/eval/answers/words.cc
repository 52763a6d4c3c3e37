#include "eval/answers/words.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "base/unicode/characters.h"
#include "eval/answers/numerals.h"
#include "eval/answers/plain_text.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

using namespace std::string_view_literals;

bool is_foreign_letter(int32_t code) {
  const auto category = unicode::category(code);
  return code >= 0xC0 && category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NL;
}

// Thai, Lao, Tibetan, Burmese, Khmer, Chinese and Japanese. Korean attaches particles to words.
bool is_written_without_spaces(int32_t code) {
  return (code >= 0x0E00 && code <= 0x109F) || (code >= 0x1780 && code <= 0x17FF) ||
         (code >= 0x2E80 && code <= 0xD7FF) || (code >= 0xF900 && code <= 0xFAFF) ||
         (code >= 0xFF66 && code <= 0xFF9F) || code >= 0x20000;
}

void append_folded(int32_t code, std::string& plain) {
  constexpr std::pair<int32_t, std::string_view> kWithoutDecomposition[] = {
      {U'ø', "o"},  {U'ł', "l"}, {U'đ', "d"}, {U'ı', "i"}, {U'æ', "ae"},
      {U'œ', "oe"}, {U'ة', "ه"}, {U'ی', "ي"}, {U'ک', "ك"}, {U'\u0640', ""}};
  std::array<int32_t, 20> parts{};
  int boundary = 0;
  const auto count = utf8proc_decompose_char(
      code, parts.data(), parts.size(),
      static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD),
      &boundary);
  for (const int32_t part : std::span(parts).first(std::clamp<ptrdiff_t>(count, 0, parts.size()))) {
    // Accents, and Arabic's vowels and hamza, are often omitted. Other marks distinguish words.
    if ((part >= 0x300 && part <= 0x36F) || (part >= 0x64B && part <= 0x655)) continue;
    const auto* known = std::ranges::find_if(kWithoutDecomposition,
                                             [&](const auto& pair) { return pair.first == part; });
    if (known != std::end(kWithoutDecomposition)) {
      plain += known->second;
    } else {
      std::array<uint8_t, 4> bytes{};
      plain.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(part, bytes.data()));
    }
  }
}

bool is_single_letter(std::string_view text, size_t at) {
  return is_alpha(char_at(text, at)) && !is_alnum(char_at(text, at - 1)) &&
         !is_alnum(char_at(text, at + 1));
}

// "C++", "F sharp" and "AB-" are not "C", "F" and "AB".
size_t read_signs(std::string_view text, size_t at, std::string& plain) {
  constexpr std::pair<std::string_view, char> kSigns[] = {
      {"positive", '+'}, {"negative", '-'}, {"sharp", '#'}, {"flat", 'b'}, {"♭", 'b'}};
  std::string_view rest = text.substr(at);
  take(rest, {" ", "-"});
  for (const auto& [name, sign] : kSigns) {
    if (!is_any(char_at(text, at - 1), "ABCDEFGO") || !take(rest, {name})) continue;
    if (plain == "a" && text[at] == ' ' && rest.starts_with(' ') &&
        !opens_with(rest, {" major", " minor"}))
      break;
    plain += sign;
    return text.size() - rest.size();
  }
  while (plain.size() < 3 &&
         (is_any(char_at(text, at), "+#") ||
          (char_at(text, at) == '-' && !is_alnum(char_at(text, at + 1)) &&
           (plain.size() == 1 || plain == "ab" || char_at(text, at + 1) != ' '))))
    plain += text[at++];
  return at;
}

// Returns the end of the word, which is `at` if no letter is there.
size_t read_letters(std::string_view text, size_t at, std::string& plain) {
  while (at < text.size()) {
    if (is_alnum(text[at])) {
      // Digits after a word are a footnote or a separate number, unlike those of "B12" or "H2O".
      if (is_digit(text[at]) && plain.size() >= 3 && is_lower(text[at - 1])) break;
      plain += lower(text[at++]);
      continue;
    }
    // "U.S.A." is "USA".
    if (text[at] == '.' && !plain.empty() && is_single_letter(text, at - 1) &&
        is_single_letter(text, at + 1)) {
      ++at;
      continue;
    }
    if (static_cast<unsigned char>(text[at]) < 0x80) break;
    const auto [code, size] = character_at(text, at);
    const bool stands_alone = is_written_without_spaces(code);
    if (!is_foreign_letter(code) || (stands_alone && !plain.empty())) break;
    append_folded(code, plain);
    at += size;
    if (stands_alone) return at;
  }
  const bool is_symbol =
      plain.size() == 1 || (plain.size() == 2 && is_upper(char_at(text, at - 2)));
  return is_symbol ? read_signs(text, at, plain) : at;
}

// Unlike a Numeral, this keeps what distinguishes identifiers such as "007" and "3.10.2".
size_t read_digits(std::string_view text, size_t at, std::string& plain) {
  const auto digits_from = [&](size_t from) {
    size_t end = from;
    while (is_digit(char_at(text, end))) ++end;
    return text.substr(from, end - from);
  };
  plain += digits_from(at);
  at += digits_from(at).size();
  while (is_any(char_at(text, at), ".,")) {
    const std::string_view group = digits_from(at + 1);
    if (group.empty() || (text[at] == ',' && group.size() != 3)) break;
    if (text[at] == '.') plain += '.';
    plain += group;
    at += 1 + group.size();
  }
  if (const size_t point = plain.find('.');
      point != std::string::npos && plain.find_first_not_of('0', point + 1) == std::string::npos) {
    plain.resize(point);
  }
  std::string_view rest = text.substr(at);
  if (take(rest, {"s", "'s"})) plain += 's';  // A decade is no year.
  take(rest, {"st", "nd", "rd", "th"});
  at = text.size() - rest.size();
  // One letter belongs to the number, as in "3D" and "2x", unless it is a unit.
  const char letter = char_at(text, at);
  return is_alpha(letter) && !is_any(letter, "ghlm") && !is_alpha(char_at(text, at + 1))
             ? read_letters(text, at, plain)
             : at;
}

}  // namespace

Words words_of(std::string_view text, size_t max_count) {
  Words words;
  words.reserve(std::min({text.size() / 4, max_count, size_t{256}}));
  for (size_t at = 0; at < text.size() && words.size() < max_count;) {
    if (is_space(text[at])) {
      ++at;
      continue;
    }
    std::string plain;
    std::string_view rest = text.substr(at);
    size_t end = at;
    const char previous = char_at(text, at - 1);
    if (text[at] == '\\') {
      end += std::max<size_t>(1, before(rest, skip_markup(rest)).size());
    } else if (is_item_number(text, at)) {
      end += item_number_size(rest);
    } else if (is_digit(text[at])) {
      end = read_digits(text, at, plain);
    } else if ((at == 0 || is_any(previous, " \n($*={")) && take(rest, {"-"}) &&
               is_digit(char_at(rest, 0))) {
      plain.push_back('-');
      end = read_digits(text, text.size() - rest.size(), plain);
    } else if (text[at] == '&') {
      plain.append("and");
      ++end;
    } else if (const auto number = is_ascii(text[at]) ? spelled_numeral_at(text, at)
                                                      : myriad_numeral_at(text, at)) {
      plain = number->value;
      end += number->text.size();
    } else {
      end = read_letters(text, at, plain);
      if (end == at) end += character_at(text, at).size;
    }
    if (plain == "saint"sv || plain == "mount"sv) plain = {plain.front(), 't'};
    if (!plain.empty() && plain != "the"sv) {
      words.push_back({std::move(plain), text.substr(at, end - at)});
    }
    at = end;
  }
  return words;
}

std::string joined(std::span<const Word> words) {
  std::string text = " ";
  for (const Word& word : words) text.append(word.plain).push_back(' ');
  return text;
}

bool has_run(std::string_view whole, std::string_view part) {
  return ::memmem(whole.data(), whole.size(), part.data(), part.size()) != nullptr;
}

std::string_view extent(std::span<const Word> words) {
  return {words.front().text.begin(), words.back().text.end()};
}

}  // namespace muster::eval::answers
