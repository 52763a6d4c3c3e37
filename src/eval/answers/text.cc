#include "eval/answers/text.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "eval/answers/language.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxDisplayBytes = 600;
constexpr size_t kMaxEndingBytes = 4000;

const PhraseList kMarkup = phrase_list(
    R"(\(|\)|\[|\]|\,|\;|\!|\ |\$|\quad|\text|\textbf|\textit|\textrm|\mathrm|\mathbf|\mbox|)"
    "\\boxed|\\displaystyle|\\left|\\right|<b>|</b>|“|”|‘|’|\u00a0|\u202f|€|£|¥|₹");

bool equals_phrase(std::string_view text, std::string_view phrase) {
  return std::ranges::equal(text, phrase, [](char a, char b) { return lower(a) == b; });
}

// Whether the full stop at `at` belongs to an initial or a title.
bool is_abbreviation(std::string_view text, size_t at) {
  if (is_upper(char_at(text, at - 1)) && !is_alnum(char_at(text, at - 2))) {
    return !opens_with(trimmed(text.substr(at + 1)),
                       {"the", "this", "it", "so", "thus", "therefore", "wait", "but", "however",
                        "actually", "no", "option", "we", "let", "hence", "that"});
  }
  return closes_with(text.substr(0, at), {"mr", "mrs", "ms", "dr", "st", "mt", "jr", "vs", "e.g",
                                          "i.e", "approx", "prof", "rs"});
}

}  // namespace

PhraseList phrase_list(std::string_view text, char separator) {
  PhraseList list;
  for (size_t at = 0; at < text.size(); at += list.back().size() + 1)
    list.push_back(text.substr(at, text.find(separator, at) - at));
  return list;
}

bool starts_letter(std::string_view text, size_t at) {
  const auto byte = static_cast<uint8_t>(char_at(text, at));
  if (byte == 0xC3) return !is_any(char_at(text, at + 1), "\x97\xB7");  // "×" and "÷"
  return is_alpha(char_at(text, at)) || (byte > 0xC3 && byte <= 0xC9) ||
         (byte >= 0xD0 && byte <= 0xDB);
}

bool ends_letter(std::string_view text, size_t at) {
  return is_alpha(char_at(text, at - 1)) ||
         (!is_ascii(char_at(text, at - 2)) && starts_letter(text, at - 2));
}

std::string_view take_digits(std::string_view& text) {
  size_t size = 0;
  while (is_digit(char_at(text, size))) ++size;
  const std::string_view digits = text.substr(0, size);
  text.remove_prefix(size);
  return digits;
}

std::string_view between(std::string_view first, std::string_view second) {
  const char* begin = first.data() + first.size();
  return {begin, static_cast<size_t>(std::max<ptrdiff_t>(second.data() - begin, 0))};
}

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
  return text;
}

std::string_view first_line(std::string_view text) { return text.substr(0, text.find('\n')); }

bool take(std::string_view& text, Phrases phrases) {
  if (text.empty()) return false;
  const char first = lower(text[0]);
  for (const std::string_view phrase : phrases) {
    if (phrase[0] != first || !equals_phrase(text.substr(0, phrase.size()), phrase)) continue;
    if (ends_letter(text, phrase.size()) && starts_letter(text, phrase.size())) continue;
    text.remove_prefix(phrase.size());
    return true;
  }
  return false;
}

bool take_last(std::string_view& text, Phrases phrases) {
  size_t end = text.size();
  for (int i = 0; i < 8 && is_any(char_at(text, end - 1), " *_\t"); ++i) --end;
  const char last = lower(char_at(text, end - 1));
  for (const std::string_view phrase : phrases) {
    if (phrase.back() != last) continue;
    const size_t begin = end - phrase.size();
    if (phrase.size() > end || !equals_phrase(text.substr(begin, phrase.size()), phrase)) continue;
    if (starts_letter(text, begin) && ends_letter(text, begin)) continue;
    text = text.substr(0, begin);
    return true;
  }
  return false;
}

size_t find_phrase(std::string_view text, Phrases phrases) {
  std::array<bool, 256> may_start{};
  for (const std::string_view phrase : phrases) may_start[static_cast<uint8_t>(phrase[0])] = true;
  for (size_t at = 0; at < text.size(); ++at) {
    if (!may_start[static_cast<uint8_t>(lower(text[at]))]) continue;
    const bool is_in_word = ends_letter(text, at) && starts_letter(text, at);
    if (!is_in_word && opens_with(text.substr(at), phrases)) return at;
  }
  return std::string_view::npos;
}

std::string_view skip_markup(std::string_view text) {
  while (!text.empty()) {
    if (is_space(text[0]) || is_any(text[0], "*_`\"'${}~")) {
      text.remove_prefix(1);
    } else if (is_alnum(text[0]) || !take(text, kMarkup)) {
      break;
    }
  }
  return text;
}

size_t count_words(std::string_view text) {
  size_t count = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char previous = char_at(text, at - 1);
    const auto byte = static_cast<unsigned char>(text[at]);
    const bool is_ideograph = byte >= 0xE4 && byte <= 0xED;
    const bool is_other_alphabet =
        byte >= 0xCE && byte <= 0xE0 && (is_space(previous) || (at == 0 && byte >= 0xD0));
    count += is_ideograph || is_other_alphabet ||
             (is_alnum(text[at]) && !is_alnum(previous) && previous != '\\');
  }
  return count;
}

size_t item_number_size(std::string_view line) {
  size_t end = 0;
  while (end < 2 && is_digit(char_at(line, end))) ++end;
  const bool is_item = end > 0 && is_any(char_at(line, end), ".)") &&
                       char_at(line, end + 1) == ' ' && end + 2 < line.size() &&
                       !is_space(line[end + 2]);
  return is_item ? end + 1 : 0;
}

bool is_item_number(std::string_view text, size_t at) {
  if (item_number_size(text.substr(at)) == 0) return false;
  size_t start = at;
  while (at - start < 8 && is_any(char_at(text, start - 1), " \t*#")) --start;
  if (start > 0) return text[start - 1] == '\n';
  return text[at] == '1' && has(text.substr(at, kMaxEndingBytes), "\n2");
}

std::string_view bracketed(std::string_view text) {
  const char open = text[0];
  const char close = open == '{' ? '}' : open == '[' ? ']' : ')';
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\\') {
      ++at;
    } else if (text[at] == open) {
      ++depth;
    } else if (text[at] == close && --depth == 0) {
      return text.substr(1, at - 1);
    }
  }
  return text.substr(1);
}

std::string_view first_sentence(std::string_view text) {
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    size_t end = at + 1;
    if ((c == '\\' && char_at(text, end) == '[') || (c == '$' && char_at(text, end) == '$')) {
      const size_t close = text.substr(at + 2, kMaxDisplayBytes).find(c == '$' ? "$$" : "\\]");
      if (close != std::string_view::npos) at += close + 3;
      continue;
    }
    if (c == '\xE3' && text.substr(at).starts_with("。")) return text.substr(0, at + 3);
    if (c == '.' || c == '!' || c == '?') {
      while (end - at < 4 && is_any(char_at(text, end), "*\"')")) ++end;
      if (char_at(text, end) != ' ') continue;
      if (c == '!' && is_digit(char_at(text, at - 1)) && !is_upper(char_at(text, end + 1)))
        continue;
      if (c == '.' && end == at + 1 && is_abbreviation(text, at)) continue;
    } else if (c != '\n') {
      continue;
    }
    if (!opens_with(trimmed(text.substr(end, 12)), {"or"})) return trimmed(text.substr(0, end));
  }
  return text;
}

std::vector<std::string_view> last_sentences(std::string_view text, size_t count) {
  text = trimmed(text);
  if (text.size() > kMaxEndingBytes) {
    text.remove_prefix(text.size() - kMaxEndingBytes);
    text.remove_prefix(std::min(text.find_first_of(" \n"), text.size()));
  }
  std::vector<std::string_view> sentences;
  for (std::string_view rest = text; !(rest = trimmed(rest)).empty();) {
    const std::string_view sentence = first_sentence(rest);
    const size_t start = std::min(sentence.find_first_not_of(" *#"), sentence.size());
    const bool is_number =
        is_item_number(text, before(text, sentence).size() + start) && count_words(sentence) == 1;
    if (!is_number && !skip_markup(sentence).empty()) sentences.push_back(sentence);
    rest = after(rest, sentence);
  }
  std::ranges::reverse(sentences);
  sentences.resize(std::min(count, sentences.size()));
  return sentences;
}

bool ends_with_denial(std::string_view text) {
  take_last(text, {"\\(", "(", "$", "\""});
  take_last(text, {"city of", "town of", "state of"});
  take_last(text, {"option", "choice", "the", "a", "an"});
  take_last(text, {"be", "in", "on", "at", "by"});
  take_last(text, {"really", "actually", "at all", "very"});
  return closes_with(text, kNot);
}

bool offers_alternative(std::string_view gap) {
  return gap.size() < 80 && count_words(gap) <= 7 &&
         (mentions(gap, kOr) || mentions(gap, {"alternatively", "maybe", "perhaps", "possibly",
                                               "also be", "might be", "could be", "otherwise"})) &&
         !mentions(gap, {"wait", "actually", "no", "not", "rather", "equivalently", "simply",
                         "approximately", "about", "roughly"});
}

bool continues_list(std::string_view gap) {
  return offers_alternative(gap) || count_words(gap) <= (mentions(gap, kAnd) ? 1U : 0U);
}

}  // namespace muster::eval::answers
