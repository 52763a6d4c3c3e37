#include "eval/answers/options.h"

#include <algorithm>

#include "eval/answers/language.h"
#include "eval/answers/number.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxOptions = 26;
constexpr size_t kMaxOptionWords = 200;

std::vector<std::string_view> options_listed_in(std::string_view question) {
  std::vector<std::string_view> complete, texts;
  for (size_t at = 0; at < question.size(); ++at) {
    if (at > 0 && !is_space(question[at - 1])) continue;
    const char letter = question[at] == '(' ? char_at(question, at + 1) : question[at];
    const bool is_next = upper(letter) == static_cast<char>('A' + texts.size());
    if (!is_next && upper(letter) != 'A') continue;
    std::string_view rest = question.substr(at, 2000);
    if (take_option_label(rest) == 0) continue;
    if (!is_next) {
      if (at > 0 && question[at - 1] != '\n' && question[at] != '(') continue;
      texts.clear();
    }
    if (!texts.empty()) {
      texts.back() = trimmed(
          texts.back().substr(0, between(texts.back().substr(0, 0), question.substr(at)).size()));
    }
    texts.push_back(trimmed(first_line(rest)));
    if (texts.size() >= 2) complete = texts;
  }
  return complete;
}

// The characters that tell formulas apart, which words_of() drops.
std::string operators_in(std::string_view text) {
  std::string signs;
  std::ranges::copy_if(text, std::back_inserter(signs), [](char c) { return is_any(c, "+<>=/^"); });
  return signs;
}

}  // namespace

char take_option_label(std::string_view& line) {
  std::string_view rest = line;
  for (int i = 0; i < 8 && is_any(char_at(rest, 0), " *#-"); ++i) rest.remove_prefix(1);
  const bool is_enclosed = take(rest, {"(", "["});
  const char letter = char_at(rest, 0);
  if (!is_alpha(letter)) return 0;
  rest.remove_prefix(1);
  take(rest, {"**"});
  if (!(is_enclosed ? take(rest, {")", "]"}) : take(rest, {")", ".", ":"}))) return 0;
  if (!is_enclosed && is_alnum(char_at(rest, 0))) return 0;
  line = rest;
  return upper(letter);
}

bool is_ordinary_word(char letter, std::string_view tail) {
  return (letter == 'A' || letter == 'I' || is_lower(letter)) && tail.starts_with(' ') &&
         is_alnum(char_at(tail, 1)) && std::ranges::any_of(tail, is_lower) &&
         !opens_with(tail.substr(1), {"is", "ist", "are", "because", "since", "as"}) &&
         !opens_with(tail.substr(1), kOr) && !opens_with(tail.substr(1), kAnd);
}

Options::Options(const Problem& problem) : texts_(problem.choices.begin(), problem.choices.end()) {
  if (texts_.empty()) texts_ = options_listed_in(problem.question);
  texts_.resize(std::min(texts_.size(), kMaxOptions));
}

bool Options::has_letter(char letter) const {
  return is_upper(letter) && (texts_.empty() || static_cast<size_t>(letter - 'A') < texts_.size());
}

char Options::letter_of_line(std::string_view line) const {
  const char letter = take_option_label(line);
  if (letter == 0 || !are_known() || !has_letter(letter)) return 0;
  const auto bare = [](std::string_view text) {
    text = skip_markup(text);
    return text.substr(0, text.find_last_not_of(" .*\n") + 1);
  };
  return bare(line) == bare(texts_[static_cast<size_t>(letter - 'A')]) ? letter : '\0';
}

char Options::letter_of(std::string_view text) const {
  const Words said = words_of(text, kMaxOptionWords);
  const auto number = sole_numeral(text);
  char letter = 0;
  for (size_t i = 0; i < texts_.size(); ++i) {
    if (trimmed(text) == trimmed(texts_[i])) return static_cast<char>('A' + i);
    const auto value = number ? sole_numeral(texts_[i]) : std::nullopt;
    const bool is_equal = value ? is_same_value(value->value, number->value)
                                : !said.empty() && operators_in(text) == operators_in(texts_[i]) &&
                                      std::ranges::equal(said, words_of(texts_[i], said.size() + 1),
                                                         {}, &Word::plain, &Word::plain);
    if (is_equal && letter != 0) return 0;
    if (is_equal) letter = static_cast<char>('A' + i);
  }
  return letter;
}

Finding Options::stated_in(std::string_view sentence) const {
  if (texts_.empty()) return {};
  const Words said = words_of(sentence, kMaxOptionWords);
  Finding number = find_unmarked_number("", sentence);
  std::vector<Finding> stated;
  for (size_t i = 0; i < texts_.size(); ++i) {
    const std::string letter(1, static_cast<char>('A' + i));
    if (const auto value = target_quantity(texts_[i])) {
      if (number.outcome == Outcome::kHedge) return number;
      if (is_same_value(value->number.value, number.answer))
        stated.push_back({Outcome::kAnswer, letter, number.where});
      continue;
    }
    Words words = words_of(texts_[i], kMaxOptionWords);
    if (words.size() > 1 && (words[0].plain == "a" || words[0].plain == "an"))
      words.erase(words.begin());
    const auto match = std::search(said.begin(), said.end(), words.begin(), words.end(),
                                   [](const Word& a, const Word& b) { return a.plain == b.plain; });
    if (words.empty() || match == said.end() || (words.size() == 1 && words[0].plain.size() == 1))
      continue;
    const std::string_view where = extent({match, words.size()});
    const bool is_determiner = words.size() == 1 &&
                               opens_with(where, {"no", "none", "both", "all"}) &&
                               after(sentence, where).starts_with(' ');
    if (is_determiner || ends_with_denial(before(sentence, where))) continue;
    stated.push_back({Outcome::kAnswer, letter, where});
  }
  // "Red wine" does not also state the option "Wine".
  std::vector<Finding> longest;
  for (const Finding& one : stated) {
    const bool is_part = std::ranges::any_of(stated, [&](const Finding& other) {
      return other.where.size() > one.where.size() && other.where.data() <= one.where.data() &&
             other.where.data() + other.where.size() >= one.where.data() + one.where.size();
    });
    if (!is_part) longest.push_back(one);
  }
  if (longest.empty()) return {};
  return longest.size() == 1 ? longest[0] : hedge_between(longest[0], longest[1]);
}

}  // namespace muster::eval::answers
