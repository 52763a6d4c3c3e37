// A list is right if the reply has its elements, and no further one beside them.
#include "eval/answers/language.h"
#include "eval/answers/phrase_match.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

bool is_numeric(const Word& word) { return is_digit(word.plain.back()); }

// Whether the word beside a list is a further element. `link` is what joins the list's own.
bool extends_list(std::string_view text, const Word& word, const Word& element,
                  std::string_view link) {
  const bool is_after = word.text.data() > element.text.data();
  const std::string_view gap =
      is_after ? between(element.text, word.text) : between(word.text, element.text);
  const bool is_item = has(link, "\n") && has(gap, "\n") && gap.size() == link.size();
  const bool is_joined =
      is_item || gap == link || (!has(gap, ".") && !has(gap, "\n") && mentions(gap, {",", "and"}));
  if (!is_joined || is_numeric(word) != is_numeric(element)) return false;
  if (is_after) {
    const std::string_view tail = clause_after(text, word.text);
    return count_words(tail) == 0 ? !opens_with(word.text, {"respectively"})
                                  : opens_with(tail, {" and", " are"}) ||
                                        (count_words(tail) == 1 && !is_lower(char_at(tail, 1)));
  }
  return is_numeric(word) ||
         (!opens_with(word.text, kConcluding) && !word.plain.ends_with("ly") &&
          !opens_with(word.text, {"yes", "sure", "well", "sorted", "is", "are"}) &&
          (count_words(clause_before(text, word.text)) == 0 ||
           closes_with(before(text, word.text), kAnswerLinks)));
}

}  // namespace

bool is_list(std::string_view question, std::string_view target) {
  const auto commas = std::ranges::count_if(target, [](char c) { return is_any(c, ",;"); });
  if (commas == 0 && (is_upper(target[0]) || std::ranges::count(target, ' ') < 2)) return false;
  const Words words = words_of(target);
  if (words.size() < 2 || std::ranges::all_of(words, is_numeric)) return words.size() >= 2;
  // "Paris, France" is one place. Words that the question supplies may be listed with spaces.
  if (commas > 0)
    return (commas > 1 || is_lower(target[0]) || has(target, " and ")) &&
           std::ssize(words) <= 3 * (commas + 1);
  return std::ranges::all_of(words, [&](const Word& word) { return has(question, word.text); });
}

Judgement judge_list(const Case& c) {
  Finding statement = find_statement(c);
  const std::string_view text = statement.where;
  std::vector<std::string_view> places = asserted_places(c.question, text, c.targets);
  Words words = places.empty() ? Words() : words_of(text);
  std::erase_if(words, [](const Word& word) { return word.plain == "and"; });
  const auto start = [](const Word& word) { return word.text.data(); };
  const size_t longer = std::erase_if(places, [&](std::string_view where) {
    const auto first = std::ranges::lower_bound(words, where.data(), {}, start);
    const auto end = std::ranges::lower_bound(words, where.data() + where.size(), {}, start);
    if (end - first < 2) return false;
    const std::string_view link = between(first[0].text, first[1].text);
    // Parts that the target joins with "and" are found apart, so an element may lie between them.
    const bool has_inner = std::any_of(first + 1, end, [&](const Word& word) {
      const auto has_word = [&](const std::string& target) {
        return has(joined(words_of(target)), word.plain.substr(0, 3));
      };
      return extends_list(text, word, *std::prev(&word), ", ") &&
             std::ranges::none_of(c.targets, has_word);
    });
    return has_inner || (first != words.begin() && extends_list(text, first[-1], *first, link)) ||
           (end != words.end() && extends_list(text, *end, end[-1], link));
  });
  Judgement judgement = judge_places(std::move(statement), places);
  if (longer > 0 && places.empty()) judgement.objection = "the list has a further element";
  return judgement;
}

}  // namespace muster::eval::answers
