// Several right options compare as a set.
#include <set>

#include "eval/answers/language.h"
#include "eval/answers/stance.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

// "B" or "ACD". Unless the options are known, later letters more often form an abbreviation.
bool is_letter_run(const Options& options, std::string_view word) {
  const char last = options.are_known() ? 'Z' : word.size() > 1 ? 'F' : 'H';
  return std::ranges::all_of(word, [&](char c) {
    return c <= last && options.has_letter(c) && word.find(c) == word.rfind(c);
  });
}

// The letters that the text names, without the groups that it rejects.
Finding letter_set_in(const Options& options, std::string_view text) {
  text = text.substr(0, find_phrase(text, {" because", " since"}));
  const Words words = words_of(text, 200);
  const bool has_only_letters = std::ranges::all_of(
      words, [](const Word& word) { return word.text.size() == 1 || word.plain == "and"; });
  Words named;
  for (const Word& word : words) {
    std::string run(word.text);
    if (has_only_letters) run[0] = upper(run[0]);
    if (is_letter_run(options, run) &&
        !is_ordinary_word(run.size() == 1 ? run[0] : ' ', after(text, word.text)))
      named.push_back({run, word.text});
  }
  std::set<char> letters;

  for (size_t begin = 0, end = 1; begin < named.size(); ++end) {
    const std::string_view gap =
        end < named.size() ? between(named[end - 1].text, named[end].text) : ".";
    if (!has(gap, ".") && continues_list(gap)) continue;
    const auto group = std::span(named).subspan(begin, end - begin);
    const std::string_view where = extent(group), tail = after(text, where);
    begin = end;
    if (ends_with_denial(before(text, where)) || calls_wrong(tail) ||
        opens_with(tail, {" is false", " are false"}) || opens_with(trimmed(tail), kIsNot))
      continue;
    if (mentions(where, kOr)) return {Outcome::kHedge, "", where};
    for (const Word& word : group) letters.insert(word.plain.begin(), word.plain.end());
    if (group.size() > 1 && gap.starts_with('.')) break;  // The next sentence explains the list.
  }
  return letters.empty() ? Finding()
                         : Finding{Outcome::kAnswer, std::string(letters.begin(), letters.end()),
                                   extent(named)};
}

}  // namespace

std::string target_letters(const Options& options, std::string_view target) {
  if (std::ranges::count_if(target, is_lower) > (has(target, " and ") ? 3 : 0) &&
      !has(target.substr(0, 2), ","))
    return "";
  const Words words = words_of(target, 30);
  if (words.empty() || is_digit(words[0].plain[0])) return "";
  const std::string letters = letter_set_in(options, target).answer;
  const bool is_set =
      words.size() == 1 ? letters == target : letters.size() + has(target, " and ") == words.size();
  return is_set && letters.size() > 1 && !mentions(target, {">", "<", "-", "+", "=", "→"}) ? letters
                                                                                           : "";
}

Judgement judge_option_set(const Case& c) {
  // Each option may have a line of its own.
  const auto with_lines = [&](std::string_view text) {
    for (int i = 0; i < 26; ++i) {
      const std::string_view rest = after(c.reply, text);
      std::string_view line = first_line(trimmed(rest));
      if (has(before(rest, line), "\n\n") || (line.size() != 1 && take_option_label(line) == 0))
        break;
      text = {text.begin(), line.end()};
    }
    return letter_set_in(c.options, text);
  };
  const auto unmarked = [&](std::string_view text) {
    Finding opening = with_lines(first_sentence(text));
    if (opening && count_words(before(text, opening.where)) == 0 && opening.answer.size() > 1)
      return opening;
    for (const std::string_view sentence : last_sentences(text, 3)) {
      if (Finding last = letter_set_in(c.options, sentence); last.answer.size() > 1) return last;
    }
    return letter_set_in(c.options, text);
  };
  const Finding found = find_conclusion(
      c.reply, {[&](const Mark& mark) { return with_lines(mark.content); }, unmarked});
  // A question may also ask for the letters in their order.
  const auto is_target = [&](const std::string& target) {
    return target_letters(c.options, target) == found.answer &&
           (!mentions(c.question, {"order", "sort", "rank", "arrange", "sequence"}) ||
            mentions(c.question, {"all that", "which"}) ||
            std::ranges::equal(words_of(target), words_of(found.where), {}, &Word::plain,
                               &Word::plain));
  };
  return {found, std::ranges::any_of(c.targets, is_target)};
}

}  // namespace muster::eval::answers
