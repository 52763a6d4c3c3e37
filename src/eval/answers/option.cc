// An option is named by its letter or by its text.
#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "eval/answers/language.h"
#include "eval/answers/stance.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kSentencesWithLetter = 3;
constexpr size_t kMaxSentenceBytes = 1000;

const PhraseList kRejections = phrase_list(
    "incorrect|wrong|not|isn't|doesn't|false|eliminate|eliminated|ruled out|rule out|cannot|"
    "unlikely|❌");

// Whether the letter at `at` is no part of a word, as those of "I'm", "f(x)" and "U.S." are.
bool stands_alone(std::string_view text, size_t at) {
  const char previous = char_at(text, at - 1), next = char_at(text, at + 1);
  if (!is_alpha(text[at]) || is_alnum(previous) || previous == '\\' || is_alnum(next)) return false;
  return !(is_any(next, "'-._") && is_alnum(char_at(text, at + 2))) && !is_any(next, "+#") &&
         !(next == '-' && char_at(text, at + 2) != ' ') && !starts_letter(text, at + 1) &&
         !(is_any(previous, "'.-_^(") && is_alnum(char_at(text, at - 2))) &&
         !(is_lower(text[at]) && static_cast<unsigned char>(previous) >= 0x80);
}

bool ends_clause(std::string_view tail) {
  tail = skip_markup(tail);
  return tail.empty() || is_any(tail[0], ".,;:)]!/") || opens_with(tail, {"。"});
}

// Whether the words around a capital call it the choice.
bool is_called_choice(std::string_view lead, std::string_view tail) {
  static const PhraseList kRight = phrases_of(&Language::rights);
  return opens_with(skip_markup(tail), kRight) ||
         closes_with(lead, {"choose", "pick", "select", "go with", "going with", "either"}) ||
         (ends_clause(tail) &&
          closes_with(lead, {"is", "be", "it's", "say", ":", "so", "so,", "therefore,", "but"}));
}

// Any letter may be a variable, so one counts only if it is announced, set off, or comes first.
bool names_option(std::string_view lead, char letter, std::string_view tail, bool follows_mark) {
  static const PhraseList kOptionNouns = phrases_of(&Language::option_nouns);
  const bool is_capital = is_upper(letter), is_word = is_ordinary_word(letter, tail);
  if (closes_with(lead, kOptionNouns)) return is_capital || !is_word;
  if (is_word) return false;
  // A sentence that opens with "A项" usually goes on to discuss that option.
  if (std::string_view rest = trimmed(tail); take(rest, kOptionSuffixes)) {
    return is_capital && (follows_mark || count_words(rest) == 0 || is_called_choice(lead, rest));
  }
  const bool is_first = count_words(lead) == 0;
  const bool is_set_off = (closes_with(lead, {"(", "["}) && opens_with(tail, {")", "]"})) ||
                          (lead.ends_with("**") && opens_with(tail, {"**", ".", ")", ":"}));
  if (is_set_off)
    return is_capital || follows_mark || is_first || closes_with(lead, {"option (", "is ("});
  if (is_capital && is_called_choice(lead, tail)) return true;
  const std::string_view next = skip_markup(tail);
  if (!is_first || next.starts_with('=')) return false;
  return ends_clause(tail) || opens_with(next, {"or", "and"}) ||
         (is_capital && (follows_mark || std::ranges::none_of(tail, is_lower)));
}

// The letters that a sentence names as options, with those that it lists after one.
std::vector<Finding> letters_in(const Options& options, std::string_view text, bool follows_mark) {
  std::vector<Finding> letters;
  for (size_t at = 0; at < text.size(); ++at) {
    if (!stands_alone(text, at) || !options.has_letter(upper(text[at]))) continue;
    const std::string_view where = text.substr(at, 1);
    const std::string_view lead = before(text, where), tail = after(text, where);
    if (ends_with_denial(lead) || (!follows_mark && calls_wrong(tail))) continue;
    const bool is_listed = !letters.empty() && !is_ordinary_word(text[at], tail) &&
                           continues_list(between(letters.back().where, where));
    if (is_listed || names_option(lead, text[at], tail, follows_mark)) {
      letters.push_back({Outcome::kAnswer, std::string(1, upper(text[at])), where});
    }
  }
  return letters;
}

// The first letter, unless the sentence offers another beside it.
Finding letter_in(const Options& options, std::string_view text, bool follows_mark) {
  const std::vector<Finding> letters = letters_in(options, text, follows_mark);
  if (letters.size() > 1 &&
      closes_with(before(text, letters.back().where), {", so", ", so (", "leaving", "leaving ("})) {
    return letters.back();
  }
  for (size_t i = 1; i < letters.size(); ++i) {
    if (letters[i].answer == letters[0].answer) continue;
    const std::string_view gap = between(letters[i - 1].where, letters[i].where);
    const std::string_view tail = after(text, letters[i].where);
    const bool is_offered = closes_with(gap, {"or", "or (", "or option"}) ||
                            offers_alternative(gap) ||
                            (mentions(tail, {"also"}) && !mentions(tail, kRejections));
    const bool is_discussed =
        mentions(gap, {"because", "since", "as", "while", "whereas", "not", "unlike", "than"}) ||
        (!is_offered &&
         (mentions(tail, kRejections) || (follows_mark && count_words(gap) > 1 &&
                                          letters.size() == 2 && !mentions(gap, {"and", "\n"}))));
    if (is_discussed) break;
    return hedge_between(letters[0], letters[i]);
  }
  return letters.empty() ? Finding() : letters[0];
}

Finding whole_option(const Options& options, std::string_view text) {
  const char letter = options.letter_of(text);
  return letter == 0 ? Finding() : Finding{Outcome::kAnswer, std::string(1, letter), text};
}

// A line such as "B. Paris".
struct LabelledLine {
  Finding label;
  std::string_view text;
};
using LabelledLines = std::vector<LabelledLine>;

LabelledLines labelled_lines(const Options& options, std::string_view text) {
  LabelledLines lines;
  for (; !text.empty() && lines.size() < 100; text = trimmed(after(text, first_line(text)))) {
    std::string_view line = first_line(text);
    take(line, {"option ", "**option "});
    const std::string_view start = line;
    char letter = take_option_label(line);
    if (trimmed(start).size() == 1) {
      letter = line[0];
      line.remove_prefix(1);
    }
    if (options.has_letter(letter)) {
      lines.push_back({{Outcome::kAnswer, std::string(1, letter), before(start, line)}, line});
    }
  }
  return lines;
}

Finding letter_under_mark(const Options& options, const Mark& mark, std::string_view reply) {
  // An option's text may itself start like a letter, as "E. coli" and "I and II" do.
  const bool is_long = count_words(mark.content) > 1;
  if (Finding option = is_long ? whole_option(options, mark.content) : Finding()) return option;
  if (Finding letter = letter_in(options, mark.content, true)) {
    // "Answer:" may also introduce a list of all options.
    std::string_view next = trimmed(after(reply, mark.whole));
    const char label = take_option_label(next);
    const bool is_list = !mark.is_enclosed() && letter.answer == "A" && label == 'B' &&
                         !has(between(mark.whole, next), "\n\n") &&
                         !mentions(first_line(next), kRejections);
    return is_list ? hedge_between(letter, {Outcome::kAnswer, "B", next.substr(0, 0)}) : letter;
  }
  if (mark.kind != MarkKind::kOpening && !mentions(mark.content, {"not"})) {
    if (Finding option = whole_option(options, mark.content)) return option;
    if (Finding option = options.stated_in(mark.content)) return option;
  }
  const bool names_other =
      opens_with(skip_markup(mark.content), {"none", "neither", "unknown"}) ||
      !target_letters(options, mark.content).empty() ||
      (count_words(mark.content) == 1 && letter_in(Options(Problem()), mark.content, true));
  return names_other && options.letter_of(mark.content) == 0
             ? Finding{Outcome::kUnfit, "", mark.content}
             : Finding();
}

bool is_rejected(std::string_view sentence, const Finding& letter) {
  const std::string_view tail = after(sentence, letter.where);
  const size_t clause_end = find_phrase(tail, {",", ";", "because", "since", "as", "and", "while"});
  return mentions(tail.substr(0, clause_end), kRejections) ||
         mentions(before(sentence, letter.where), {"eliminate", "rule out"});
}

bool is_in_list(const LabelledLines& lines, std::string_view sentence) {
  // A last line that goes back to an earlier letter is the conclusion, and no part of the list.
  size_t size = lines.size();
  if (size > 1 && lines[size - 1].label.answer <= lines[size - 2].label.answer) --size;
  return size > 1 && std::any_of(lines.begin(), lines.begin() + size, [&](const auto& line) {
           return sentence.data() + sentence.size() > line.label.where.data() &&
                  sentence.data() < line.text.data() + line.text.size();
         });
}

// The letter of the first sentence. A reply may give it and then go through the options.
Finding opening_letter(const Options& options, const LabelledLines& lines, std::string_view first) {
  if (is_in_list(lines, first) && lines[1].label.answer != "A" &&
      !mentions(between(lines[0].text, lines[1].label.where), {"explanation", "why", "other"})) {
    return {};
  }
  const Finding letter = letter_in(options, first, false);
  const bool is_label = !lines.empty() && lines[0].label.where.data() == first.data();
  return !letter || (!is_label && is_rejected(first, letter)) ? Finding() : letter;
}

// The line of a list that is called correct.
Finding approved_line(const LabelledLines& lines) {
  Finding approved;
  for (const auto& [label, text] : lines) {
    if (!mentions(text, {"correct", "✅", "✓"}) || mentions(text, kRejections)) continue;
    approved = approved && approved.answer != label.answer ? hedge_between(approved, label) : label;
  }
  return approved;
}

// Whether the reply has nothing but a line for each of several options, in any order.
bool only_lists(const LabelledLines& lines, std::string_view reply) {
  std::set<std::string> letters;
  for (const LabelledLine& line : lines) letters.insert(line.label.answer);
  return letters.size() > 2 &&
         std::cmp_equal(letters.size(), std::ranges::count(reply, '\n') + 1) &&
         !mentions(reply, kRejections) && !approved_line(lines);
}

// "It could be A. It could be B." or "A is correct. B is also correct."
Finding final_hedge(const Options& options, const std::vector<std::string_view>& sentences) {
  if (sentences.size() < 2 || mentions(sentences[0], kRejections)) return {};
  if (!(is_tentative(sentences[0]) && is_tentative(sentences[1])) &&
      !mentions(sentences[0], {"also be", "also correct", "also possible"})) {
    return {};
  }
  const Finding a = letter_in(options, sentences[1], false),
                b = letter_in(options, sentences[0], false);
  return a && b && a.answer != b.answer ? hedge_between(a, b) : Finding();
}

Finding option_by_text(const Options& options, std::string_view first, std::string_view last) {
  if (Finding option = whole_option(options, first)) {
    const Finding other = whole_option(options, last);
    return other && other.answer != option.answer ? hedge_between(option, other) : option;
  }
  if (Finding option = last.ends_with('?') ? Finding() : options.stated_in(last)) return option;
  if (!opens_with(first, {"yes,", "no,"})) return {};
  return whole_option(options, first.substr(0, first.find(',')));
}

// A lone capital that ends the sentence, in any language. Some put a verb after it.
Finding closing_letter(const Options& options, std::string_view sentence) {
  static const PhraseList kClosings = phrases_of(&Language::closings);
  std::string_view lead = sentence;
  while (take_last(lead, {".", "!", "。", "।", "\"", "」"}) || take_last(lead, kClosings) ||
         take_last(lead, kOptionSuffixes)) {
  }
  const size_t at = lead.find_last_not_of(" *");
  if (!options.has_letter(char_at(lead, at)) || !stands_alone(sentence, at)) return {};
  Finding letter{Outcome::kAnswer, std::string(1, lead[at]), lead.substr(at, 1)};
  lead = trimmed(lead.substr(0, at));
  const std::string_view clause = clause_before(sentence, letter.where);
  if (is_digit(char_at(lead, lead.size() - 1)) || closes_with(lead, {"°", "/", "=", "+", "than"}) ||
      mentions(clause, kNot) || mentions(clause, kWrong) || mentions(clause, kRejections) ||
      mentions(clause, {"don't"}))
    return {};
  const size_t other = lead.find_last_of("ABCDEFGH");
  const bool is_listed = other != std::string_view::npos && stands_alone(lead, other) &&
                         count_words(lead.substr(other)) <= 2 && !mentions(lead, kNot);
  return is_listed ? hedge_between({Outcome::kAnswer, "", lead.substr(other, 1)}, letter) : letter;
}

Finding unmarked_letter(const Options& options, std::string_view reply) {
  if (reply.size() < kMaxSentenceBytes && count_words(reply) > 1) {
    if (Finding option = whole_option(options, reply)) return option;
  }
  LabelledLines lines = labelled_lines(options, reply);
  if (only_lists(lines, reply)) return hedge_between(lines[0].label, lines[1].label);
  // Before another option or a sentence, a lone "A:" is the reply to "Q:".
  if (lines.size() == 1 && reply.starts_with("A: ")) {
    const char named = options.letter_of(lines[0].text);
    if (named == 0 ? count_words(lines[0].text) > 3 : named != 'A') {
      reply = trimmed(reply.substr(2));
      lines = labelled_lines(options, reply);
    }
  }
  const auto sentences = last_sentences(reply, kSentencesWithLetter);
  if (Finding hedge = final_hedge(options, sentences)) return hedge;
  const std::string_view first = first_sentence(reply.substr(0, kMaxSentenceBytes));
  Finding opening = opening_letter(options, lines, first);
  if (opening && count_words(before(first, opening.where)) == 0 &&
      !mentions(after(reply, first), {"wait", "actually", "mistake"})) {
    return opening;
  }
  // In English the other rules know more, and a last capital may be that of "vitamin C".
  Finding closing = sentences.empty() || is_in_list(lines, sentences[0])
                        ? Finding()
                        : closing_letter(options, sentences[0]);
  if (closing && !mentions(reply, {"the", "is", "it", "of", "and", "has"})) return closing;
  for (const std::string_view sentence : sentences) {
    if (is_in_list(lines, sentence) || sentence.ends_with('?')) continue;
    Finding letter = letter_in(options, sentence, false);
    const bool is_label = letter && count_words(before(sentence, letter.where)) == 0 &&
                          options.letter_of(after(sentence, letter.where)) != 0;
    if (letter && (is_label || !is_rejected(sentence, letter))) return letter;
  }
  if (Finding approved = approved_line(lines)) return approved;
  if (opening) return opening;
  if (sentences.empty()) return {};
  if (is_in_list(lines, sentences[0])) return hedge_between(lines[0].label, lines[1].label);
  if (Finding option = option_by_text(options, first, sentences[0])) return option;
  return closing;
}

}  // namespace

char target_letter(const Options& options, std::string_view target) {
  target = final_answer_of(target);
  std::string_view rest = skip_markup(target);
  take(rest, {"(", "["});
  char letter = upper(char_at(rest, 0));
  if (is_alpha(char_at(rest, 0)) &&
      rest.find_first_not_of(")].}$* ", 1) == std::string_view::npos &&
      options.has_letter(letter)) {
    return letter;
  }
  if (const char named = options.letter_of(target)) return named;
  rest = target;
  letter = take_option_label(rest);
  // "J. Smith" is a name, unless the option J is "Smith".
  const bool is_label =
      target.starts_with('(') || char_at(target, 1) == ')' || options.letter_of(rest) == letter;
  return is_label && options.has_letter(letter) ? letter : '\0';
}

Judgement judge_option(const Case& c) {
  std::string_view last_marked = c.reply.substr(0, 0);
  // An option's own text may have letters, denials or a marker.
  const auto copied_option = [&](std::string_view line, bool is_marked) {
    const char letter = c.options.letter_of_line(line);
    return letter == 0 ? Finding()
                       : Finding{Outcome::kAnswer, std::string(1, letter), line, is_marked};
  };
  const auto marked = [&](const Mark& mark) {
    if (mark.firmness != Firmness::kTentative && !is_comment(mark) &&
        !ends_with_denial(mark.content.substr(0, 3)))
      last_marked = mark.content;
    const Finding copied =
        copied_option(c.reply.substr(before(c.reply, mark.content).size()), true);
    const Finding named = letter_under_mark(c.options, mark, c.reply);
    return copied && copied.answer != named.answer ? copied : named;
  };
  Finding found = find_conclusion(
      c.reply, {marked, [&](std::string_view text) { return unmarked_letter(c.options, text); }});
  if (Finding copied = copied_option(c.reply, false); copied && copied.answer != found.answer) {
    found = std::move(copied);
  }
  // Earlier reasoning does not replace a marked answer that names no option.
  if (found && !found.is_marked && found.where.data() < last_marked.data() &&
      count_words(before(c.reply, found.where)) > 0)
    found = {Outcome::kUnfit, "", last_marked, true};
  return {found, found.answer.size() == 1 &&
                     std::ranges::any_of(c.targets, [&](const std::string& target) {
                       return target_letter(c.options, target) == found.answer[0];
                     })};
}

}  // namespace muster::eval::answers
