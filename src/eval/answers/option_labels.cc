#include "eval/answers/option_labels.h"

#include <utf8proc.h>

#include <algorithm>

#include "base/unicode/characters.h"
#include "eval/answers/language.h"
#include "eval/answers/marks.h"
#include "eval/answers/numerals.h"
#include "eval/answers/plain_text.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

constexpr std::string_view kCircledDigits = "①|②|③|④|⑤|⑥|⑦|⑧|⑨";

bool is_circled_digit(char32_t code) { return code >= U'①' && code <= U'⑨'; }

bool opens_with_circled_digit(std::string_view text) {
  text = skip_markup(text);
  return !text.empty() && is_circled_digit(character_at(text, 0).code);
}

// The digit must not join its neighbours, as in "②15個" or "②千葉".
std::string plain_circled_digit(char digit, int32_t previous, std::string_view tail) {
  const bool follows_digit = is_circled_digit(previous) || (previous >= '0' && previous <= '9');
  take(tail, {" "});
  const bool would_grow = is_digit(char_at(tail, 0)) ||
                          myriad_numeral_at(std::string("1").append(tail.substr(0, 6)), 0);
  return std::string(follows_digit ? ", " : "").append(1, digit).append(would_grow ? ": " : "");
}

// Japanese has no spaces, so only further katakana make a word of one.
bool joins_label(char32_t label, char32_t neighbour) {
  if (label >= U'ァ') return neighbour >= U'ァ' && neighbour <= U'ヿ' && neighbour != U'・';
  const auto category = unicode::category(static_cast<int32_t>(neighbour));
  return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_ME;
}

// Russian's "а" and "в" are also words, which have a capital only at the start of a sentence.
bool is_one_letter_word(int32_t label, std::string_view lead, std::string_view tail) {
  if (!take(tail, {" "}) || opens_with(tail, kAnd) || opens_with(tail, kOr) ||
      !(starts_letter(tail, 0) || is_digit(char_at(tail, 0))))
    return false;
  const auto category = unicode::category(label);
  return category == UTF8PROC_CATEGORY_LL ||
         (category == UTF8PROC_CATEGORY_LU &&
          (lead.empty() || closes_with(lead, {".", "!", "?", "\n"})));
}

// The capitals of the labels that stand in the text.
std::string labels_used_in(std::string_view labels, std::string_view text) {
  std::string capitals;
  if (!has(text, labels.substr(0, 1))) return capitals;
  int32_t previous = 0;
  for (size_t at = 0; at < text.size();) {
    for (const char letter : plain_label_at(labels, text, at, previous).text)
      capitals += upper(letter);
    const Character next = character_at(text, at);
    previous = next.code;
    at += next.size;
  }
  return capitals;
}

bool is_answered_by_circled_digit(const Problem& problem, std::string_view response) {
  const std::string_view target = final_answer_of(problem.targets[0]), question = problem.question;
  if (target.size() == 3 && opens_with_circled_digit(target)) return true;
  if (target.size() != 1 || !is_digit(target[0]) || !has(response, kCircledDigits.substr(0, 2)))
    return false;
  // An option's text follows its label, but the number of an equation ends a line or a clause.
  if (const size_t at = question.find("①"); at != std::string_view::npos && has(question, "②")) {
    const std::string_view text = trimmed(first_line(question.substr(at + 3)));
    if (!text.empty() && !opens_with(text, {",", "，", ";", "；", "。"})) return true;
  }
  const PlainText plain(response);
  const std::vector<Mark> marks = marks_in(plain.text);
  const std::string_view answer = marks.empty() ? plain.text : marks.back().content;
  return opens_with_circled_digit(answer) && !has_digit(answer);
}

}  // namespace

std::string_view option_labels_of(const Problem& problem, std::string_view response) {
  if (problem.targets.empty()) return {};
  if (is_answered_by_circled_digit(problem, response)) return kCircledDigits;
  const std::string_view target = final_answer_of(problem.targets[0]);
  const bool may_omit_list = (problem.question.empty() || !problem.choices.empty()) &&
                             std::ranges::count(problem.choices, target) == 0;
  for (const Language& language : languages()) {
    const std::string_view labels = language.option_labels;
    if (labels.empty()) continue;
    const std::string listed = labels_used_in(labels, problem.question);
    if (!(has(listed, "A") && has(listed, "B")) &&
        !(may_omit_list && !labels_used_in(labels, target).empty()))
      continue;
    // Beside options with Latin letters, such labels name statements or points.
    const Problem asked{PlainText(problem.question).text, {}, {}};
    if (Options(asked).are_known()) return {};
    const Problem plain = plain_problem(problem, labels);
    const Options options(plain);
    if (target_letter(options, plain.targets[0]) != 0 ||
        !target_letters(options, plain.targets[0]).empty())
      return labels;
  }
  return {};
}

Problem plain_problem(const Problem& problem, std::string_view labels) {
  Problem plain{PlainText(problem.question, 0, labels).text, problem.choices, problem.targets};
  for (auto* texts : {&plain.choices, &plain.targets}) {
    for (std::string& text : *texts) {
      if (!std::ranges::all_of(text, is_ascii)) text = PlainText(text, 0, labels).text;
    }
  }
  return plain;
}

PlainLabel plain_label_at(std::string_view labels, std::string_view text, size_t at,
                          int32_t previous) {
  if (labels.empty() || is_ascii(text[at])) return {};
  const Character label = character_at(text, at);
  const size_t place = labels.find(text.substr(at, label.size));
  if (label.code == 0 || place == std::string_view::npos) return {};
  const auto index = std::ranges::count(labels.substr(0, place), '|');
  std::string_view tail = text.substr(at + label.size);
  if (is_circled_digit(label.code))
    return {plain_circled_digit(static_cast<char>('1' + index), previous, tail), label.size};
  constexpr std::string_view kTatweel = "\u0640";  // It lengthens an Arabic letter.
  if (tail.starts_with(kTatweel)) tail.remove_prefix(kTatweel.size());
  if (joins_label(label.code, previous) ||
      (!tail.empty() && joins_label(label.code, character_at(tail, 0).code)) ||
      is_one_letter_word(label.code, text.substr(0, at), tail))
    return {};
  const char first = unicode::category(label.code) == UTF8PROC_CATEGORY_LL ? 'a' : 'A';
  return {std::string(1, static_cast<char>(first + index)), text.size() - tail.size() - at};
}

std::string with_own_labels(std::string_view labels, const std::string& answer) {
  const PhraseList entries = phrase_list(labels);
  std::string own;
  for (const char letter : answer) {
    const auto index = static_cast<size_t>(letter - 'A');
    if (!is_upper(letter) || index >= entries.size() || labels == kCircledDigits) return answer;
    own.append(own.empty() ? "" : ", ")
        .append(entries[index], 0, character_at(entries[index], 0).size);
  }
  return own;
}

}  // namespace muster::eval::answers
