// A list is right if the reply has its elements, and no further one beside them.
#include <set>

#include "eval/answers/language.h"
#include "eval/answers/number.h"
#include "eval/answers/phrase_match.h"
#include "eval/answers/plain_text.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

bool is_numeric(const Word& word) { return is_digit(word.plain.back()); }

bool is_opening_remark(std::string_view text) {
  return opens_with(text, kConcluding) ||
         opens_with(text, {"yes", "sure", "well", "sorted", "is", "are"});
}

// Whether the word beside a list is a further element. `link` is what joins the list's own.
bool extends_list(std::string_view text, const Word& word, const Word& element,
                  std::string_view link) {
  const bool is_after = word.text.data() > element.text.data();
  const std::string_view gap =
      is_after ? between(element.text, word.text) : between(word.text, element.text);
  const bool is_item = has(link, "\n") && has(gap, "\n") && gap.size() == link.size();
  const bool is_joined = is_item || gap == link ||
                         (!has(gap, ".") && !has(gap, "\n") && mentions(gap, {",", "|", "and"}));
  if (!is_joined || is_numeric(word) != is_numeric(element)) return false;
  if (is_after) {
    const std::string_view tail = clause_after(text, word.text);
    return count_words(tail) == 0 ? !opens_with(word.text, {"respectively"})
                                  : opens_with(tail, {" and", " are"}) ||
                                        (count_words(tail) == 1 && !is_lower(char_at(tail, 1)));
  }
  return is_numeric(word) || (!is_opening_remark(word.text) && !word.plain.ends_with("ly") &&
                              (count_words(clause_before(text, word.text)) == 0 ||
                               closes_with(before(text, word.text), kAnswerLinks)));
}

constexpr size_t kMaxElementWords = 5;
constexpr const char* kFurtherElement = "the list has a further element";
const PhraseList kListSeparators = phrase_list(", ; | 、 ， ； \n", ' ');

std::vector<std::string_view> list_elements(std::string_view text) {
  std::vector<std::string_view> elements;
  for (size_t at = 0; at < text.size();) {
    std::string_view rest = text.substr(at++);
    if (is_alnum(rest[0]) || !take(rest, kListSeparators)) continue;
    elements.push_back(trimmed(text.substr(0, at - 1)));
    text = rest;
    at = 0;
  }
  elements.push_back(trimmed(text));
  return elements;
}

// In a script without spaces, about four characters count as a word.
size_t element_words(std::string_view element) {
  if (count_words(element) == 0) return 0;
  return is_ascii(element[0]) || has(element, " ") ? std::ranges::count(element, ' ') + 1
                                                   : 1 + element.size() / 12;
}

bool ends_like_sentence(std::string_view text) {
  return closes_with(text, {".", ":", "!", "?", "。"});
}

// The text around the target's place in a reply.
class ListSurroundings {
 public:
  ListSurroundings(std::string_view reply, std::string_view place) {
    const std::string_view above = before(reply, place), below = after(reply, place);
    head_ = above.substr(above.rfind('\n') + 1);
    tail_ = first_line(below);
    const std::string_view earlier =
        above.substr(0, std::max<size_t>(before(above, head_).size(), 1) - 1);
    previous_line_ = trimmed(earlier.substr(earlier.rfind('\n') + 1));
    next_line_ = trimmed(first_line(below.substr(std::min(below.size(), tail_.size() + 1))));
    head_.remove_prefix(
        std::min(head_.size(), item_number_size(reply.substr(before(reply, head_).size()))));
    head_ = head_.substr(0, head_.find_last_not_of(" *`'\"") + 1);
    tail_ = trimmed(tail_.substr(std::min(tail_.size(), tail_.find_first_not_of(" *`'\""))));
  }

  // What a separator or a line break joins to the place. In a sentence, a longer part is a clause.
  [[nodiscard]] std::vector<std::string_view> neighbours(size_t max_words) const {
    std::vector<std::string_view> found;
    const auto add = [&](std::string_view text, bool is_in_sentence) {
      const size_t words = element_words(text);
      if (words > 0 && (words <= max_words || !is_in_sentence)) found.push_back(text);
    };
    const bool is_in_sentence = ends_like_sentence(tail_);
    if (std::string_view rest = tail_; take(rest, kListSeparators) || take(rest, {"and"})) {
      const std::string_view next = list_elements(first_sentence(trimmed(rest))).front();
      if (!opens_with(next, {"respectively"})) add(next, is_in_sentence);
    }
    if (std::string_view rest = head_;
        take_last(rest, kListSeparators) || take_last(rest, {"and"})) {
      const std::string_view previous = list_elements(rest).back();
      if (!is_opening_remark(previous)) add(previous, is_in_sentence);
    }
    if (count_words(head_) > 0 || count_words(tail_) > 0 || is_in_sentence) return found;
    for (const std::string_view line : {previous_line_, next_line_}) {
      if (!ends_like_sentence(line) && !opens_with(line, {"#", "`", "<"}) && !has(line, ":"))
        add(line, true);
    }
    return found;
  }

  // "ask price range" is another element than "ask price".
  [[nodiscard]] bool is_within_element() const {
    if (ends_like_sentence(tail_)) return false;
    return is_alnum(char_at(tail_, 0)) || (count_words(head_) == 1 && is_alnum(head_.back()) &&
                                           !is_opening_remark(head_) && !words_of(head_).empty());
  }

 private:
  std::string_view head_, tail_;  // Within its line.
  std::string_view previous_line_, next_line_;
};

}  // namespace

bool are_lists(std::span<const Problem> problems) {
  constexpr size_t kMaxListBytes = 2000;
  std::vector<std::vector<std::string_view>> rows;
  std::set<std::string_view> firsts, listed;
  for (const Problem& problem : problems) {
    if (problem.targets.empty()) continue;
    const std::string_view target = trimmed(problem.targets[0]);
    const bool is_number = target.find_first_not_of("0123456789,.-$%") == std::string_view::npos;
    if (target.size() > kMaxListBytes || target.find_first_of("\\([{=") != std::string_view::npos ||
        ends_like_sentence(target) ||
        (has(target, ",") &&
         (is_number || target_quantity(PlainText(target, '.').text) || is_date("", target))))
      continue;
    firsts.insert(rows.emplace_back(list_elements(target)).front());
  }
  const auto is_short = [](std::string_view one) {
    return !one.empty() && element_words(one) <= kMaxElementWords;
  };
  // Unlike a tag, the second name of "Paris, France" begins no other target.
  size_t count = 0;
  for (const auto& row : rows) {
    if (row.size() < 2 || !std::ranges::all_of(row, is_short) ||
        (row.size() == 2 && is_upper(row[1][0]) && !firsts.contains(row[1])))
      continue;
    listed.insert(row.begin(), row.end());
    ++count;
  }
  for (const auto& row : rows) count += row.size() == 1 && listed.contains(row[0]) ? 1 : 0;
  return count > 1 && 3 * count > problems.size();
}

void check_whole_list(Type type, const Case& c, Judgement& judgement) {
  const bool may_be_element = type == judge_phrase || type == judge_label || type == judge_number;
  if (!judgement.is_right || !(type == judge_list || (c.conventions.has_lists && may_be_element)))
    return;
  size_t max_words = c.conventions.has_lists ? kMaxElementWords : 0;
  const std::vector<std::string_view> elements = list_elements(c.targets[0]);
  for (const std::string_view element : elements) {
    if (elements.size() > 1 && !mentions(element, {"and"}))
      max_words = std::max(max_words, element_words(element));
  }
  if (max_words < 2) return;  // judge_list() has looked for single words.
  const ListSurroundings around(c.reply, judgement.found.where);
  const bool has_numbers = std::ranges::all_of(
      elements, [](std::string_view one) { return sole_numeral(one).has_value(); });
  const auto is_element = [&](std::string_view text) {
    return !has_numbers || (has_digit(text) && element_words(text) == 1);
  };
  if (std::ranges::any_of(around.neighbours(max_words), is_element)) {
    judgement.objection = kFurtherElement;
  } else if (c.conventions.has_lists && type != judge_number && around.is_within_element()) {
    judgement.objection = "the list has another element";
  }
  judgement.is_right = judgement.objection == nullptr;
}

bool is_list(std::string_view question, std::string_view target) {
  if (has(target, "\n\n")) return false;  // Paragraphs.
  const auto commas = std::ranges::count_if(target, [](char c) { return is_any(c, ",;|\n"); });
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
  if (longer > 0 && places.empty()) judgement.objection = kFurtherElement;
  return judgement;
}

}  // namespace muster::eval::answers
