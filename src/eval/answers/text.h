#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <span>
#include <string_view>
#include <vector>

#include "base/lower_case.h"

// Small tools for reading a response. Results are views into the argument, so a scorer can tell
// where it found something. Phrases are given in lower case and match in any case.
namespace muster::eval::answers {

using PhraseList = std::vector<std::string_view>;
PhraseList phrase_list(std::string_view text, char separator = '|');

// For parameters only, because it does not keep a list in braces alive.
struct Phrases : std::span<const std::string_view> {
  Phrases(std::initializer_list<std::string_view> list) : span(list.begin(), list.size()) {}
  Phrases(const PhraseList& list) : span(list) {}
};

inline bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }
inline bool is_digit(char c) { return c >= '0' && c <= '9'; }
inline bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
inline bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
inline bool is_alpha(char c) { return is_upper(c) || is_lower(c); }
inline bool is_alnum(char c) { return is_alpha(c) || is_digit(c); }
inline char upper(char c) { return is_lower(c) ? static_cast<char>(c - 'a' + 'A') : c; }
inline bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

// A zero byte outside the text. `at` may have wrapped around below 0.
inline char char_at(std::string_view text, size_t at) { return at < text.size() ? text[at] : '\0'; }
inline bool is_any(char c, std::string_view set) {
  return std::ranges::any_of(set, [c](char member) { return member == c; });
}
inline bool has(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}
inline bool has_digit(std::string_view text) { return std::ranges::any_of(text, is_digit); }
// Whether a letter of a Latin, Cyrillic, Hebrew or Arabic word starts or ends at this offset.
bool starts_letter(std::string_view text, size_t at);
bool ends_letter(std::string_view text, size_t at);

// `part`, `first` and `second` are views into the same text.
inline std::string_view before(std::string_view text, std::string_view part) {
  return text.substr(0, part.data() - text.data());
}
inline std::string_view after(std::string_view text, std::string_view part) {
  return text.substr(part.data() + part.size() - text.data());
}
// Empty if they overlap.
std::string_view between(std::string_view first, std::string_view second);

std::string_view trimmed(std::string_view text);
std::string_view first_line(std::string_view text);
std::string_view take_digits(std::string_view& text);

// Removes the first phrase with which the text starts. One that ends in a letter must end a word.
bool take(std::string_view& text, Phrases phrases);
inline bool opens_with(std::string_view text, Phrases phrases) { return take(text, phrases); }
// The same at the end, ignoring spaces and emphasis there.
bool take_last(std::string_view& text, Phrases phrases);
inline bool closes_with(std::string_view text, Phrases phrases) { return take_last(text, phrases); }
// The offset of the first of these phrases as whole words, or npos.
size_t find_phrase(std::string_view text, Phrases phrases);
inline bool mentions(std::string_view text, Phrases phrases) {
  return find_phrase(text, phrases) != std::string_view::npos;
}

// Skips spaces, quotes, Markdown's emphasis, and LaTeX's delimiters, spacing and font commands.
std::string_view skip_markup(std::string_view text);
// Runs of letters or digits, without the names of LaTeX's commands.
size_t count_words(std::string_view text);
// The length of the "1." or "2)" with which a line of text starts, or 0.
size_t item_number_size(std::string_view line);
// Whether the number at `at` numbers an item of a list. That of "70. It is even." does not.
bool is_item_number(std::string_view text, size_t at);
// What lies between the bracket at the start of the text and its partner, or the text's end.
std::string_view bracketed(std::string_view text);

// Ends at a line break outside a displayed formula, or after ".", "!" or "?". A following
// "Or ..." belongs to it.
std::string_view first_sentence(std::string_view text);
// The last `count` sentences, the last one first.
std::vector<std::string_view> last_sentences(std::string_view text, size_t count);

// Whether the words before a candidate deny it, as "not" and "rather than" do.
bool ends_with_denial(std::string_view text);
// Whether the sentence only guesses, as "It might be 70" does.
inline bool is_tentative(std::string_view sentence) {
  return mentions(sentence, {"might", "could be", "could also", "maybe", "perhaps", "possibly"});
}
// Whether the few words between two candidates offer them as alternatives.
bool offers_alternative(std::string_view gap);
// The same, or only punctuation and "and" are between them.
bool continues_list(std::string_view gap);

}  // namespace muster::eval::answers
