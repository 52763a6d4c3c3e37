#include "eval/answers/formula.h"

#include <algorithm>

#include "eval/answers/number.h"
#include "eval/answers/text.h"
#include "eval/answers/types.h"
#include "eval/answers/units.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxFormulaBytes = 1000;

const PhraseList kFunctionNames = phrase_list(
    "sqrt|sin|cos|tan|cot|sec|csc|log|exp|arcsin|arccos|arctan|inf|infinity|theta|alpha|beta|"
    "gamma|lambda|sigma|phi|omega|abs|and|pmatrix|bmatrix|matrix|array|cases");

// The offset of the first word of three or more letters that is no command or function, or npos.
size_t find_prose(std::string_view text) {
  for (size_t at = 0; at + 2 < text.size(); ++at) {
    const char previous = char_at(text, at - 1);
    if (!is_alnum(previous) && previous != '\\' && is_alpha(text[at]) && is_alpha(text[at + 1]) &&
        is_alpha(text[at + 2]) && !opens_with(text.substr(at), kFunctionNames)) {
      return at;
    }
  }
  return std::string_view::npos;
}

// "5 \text{ cm}^2" is 5, but "4:30 \text{ p.m.}" keeps its words.
std::string_view without_unit(std::string_view text) {
  for (const std::string_view command : {"\\text", "\\mbox", "\\mathrm{~", "\\,\\mathrm"}) {
    const size_t at = text.find(command);
    if (at == std::string_view::npos ||
        (count_words(text.substr(0, at)) == 0 && !mentions(text.substr(0, at), {"\\pi", "π"})))
      continue;
    std::string_view unit = text.substr(at);
    for (const std::string_view power : {"^2", "^3", "^{2}", "^{3}"}) {
      if (const size_t end = unit.rfind(power);
          end != std::string_view::npos && count_words(unit.substr(end)) == 1)
        unit = unit.substr(0, end);
    }
    const bool is_unit =
        std::ranges::none_of(unit, [](char c) { return is_digit(c) || is_any(c, "=+)"); }) &&
        !mentions(unit,
                  {"or", "and", "a.m", "p.m", "am", "pm", "million", "billion", "thousand", "i"});
    if (is_unit) return text.substr(0, at);
  }
  return text;
}

std::string without_layout(std::string_view text) {
  std::string plain;
  std::vector<bool> is_font_group;
  while (!text.empty()) {
    if (is_alnum(text[0])) {
      plain += text[0];
      text.remove_prefix(1);
    } else if (take(text, {"\\text{", "\\textbf{", "\\textit{", "\\textrm{", "\\mathrm{",
                           "\\mathbf{", "\\mbox{", "\\boxed{"})) {
      is_font_group.push_back(true);
    } else if (take(text, {"\\dfrac", "\\tfrac"})) {
      plain += "\\frac";
    } else if (take(text, {"−"})) {
      plain += '-';
    } else if (take(text, {",\\!", "{,}"})) {
      if (!is_digit(char_at(text, 2))) plain += ',';
    } else if (take(text, {" ", "\n", "\t", "\r", "~", "\\ ", "\\,", "\\;", "\\:", "\\quad",
                           "\\qquad", "\u00a0", "\u202f"})) {
      if (!plain.empty() && plain != "-" && plain.back() != ' ') plain += ' ';
    } else if (!take(text, {"\\left", "\\right", "\\displaystyle", "\\!", "\\$", "$", "\\(", "\\)",
                            "\\[", "\\]", "`", "^\\circ", "^{\\circ}", "°"})) {
      const size_t size = text[0] == '\\' && !is_alpha(char_at(text, 1)) ? 2 : 1;
      bool is_kept = true;
      if (text[0] == '{') is_font_group.push_back(false);
      if (text[0] == '}' && !is_font_group.empty()) {
        is_kept = !is_font_group.back();
        is_font_group.pop_back();
      }
      if (is_kept) plain += text.substr(0, size);
      text.remove_prefix(std::min(size, text.size()));
    }
  }
  return plain;
}

// The end of a chain such as "x = 2 + 3 = 5". An equation such as "x + y = 1" stays whole.
std::string_view result_of(std::string_view text) {
  if (const size_t at = std::min(text.find("\\approx"), text.find("≈"));
      at != std::string_view::npos) {
    std::string_view rounded = text.substr(at);
    take(rounded, {"\\approx", "≈"});
    const bool has_exact = std::ranges::any_of(text.substr(0, at), is_digit);
    text = trimmed(has_exact ? text.substr(0, at) : rounded);
  }
  const size_t first = text.find('='), last = text.rfind('=');
  if (first == std::string_view::npos || mentions(text, {"or", "and", "<", ">", "\\le", "\\ge"}))
    return text;
  if (first != last)
    return has(text.substr(first, last - first), ",") ? text : trimmed(text.substr(last + 1));
  const std::string_view left = text.substr(0, first), right = trimmed(text.substr(last + 1));
  const bool is_name =
      count_words(left) == 1 && left.find_first_of("0123456789+-^") == std::string_view::npos;
  const bool is_calculation = std::ranges::none_of(left, is_alpha);
  return (is_name && (sole_numeral(right) || find_prose(left) == 0)) || is_calculation ? right
                                                                                       : text;
}

// The first formula between delimiters such as "$" or "\(", including them. "$5 and $6" has none.
std::string_view first_delimited(std::string_view text) {
  for (size_t at = 0; at < text.size(); ++at) {
    std::string_view rest = text.substr(at);
    const std::string_view closer = take(rest, {"\\("})   ? "\\)"
                                    : take(rest, {"\\["}) ? "\\]"
                                    : take(rest, {"$$"})  ? "$$"
                                    : take(rest, {"$"})   ? "$"
                                                          : "";
    at += text[at] == '\\';
    const size_t end = closer.empty() ? std::string_view::npos : rest.find(closer);
    if (end == std::string_view::npos || (closer == "$" && is_digit(char_at(rest, end + 1))))
      continue;
    return {rest.data() - closer.size(), end + 2 * closer.size()};
  }
  return text.substr(text.size());
}

Finding formula_finding(std::string_view text) {
  std::string plain = plain_formula(text);
  if (count_words(plain) == 0 && !has(plain, "\\") && !has(plain, "π") && !has(plain, "∞"))
    return {};
  return {Outcome::kAnswer, std::move(plain), text};
}

// The formula after "is $5$, attained at" is no result.
bool opens_condition(std::string_view gap) {
  return closes_with(gap, {"when", "at", "for", "where", "since", "because", "if", "or about",
                           "or approximately"});
}

// The first or last delimited formula of a sentence, with those that it lists beside it.
Finding delimited_formula(std::string_view sentence, bool takes_first) {
  Finding found;
  for (std::string_view rest = sentence, next; !(next = first_delimited(rest)).empty();
       rest = after(rest, next)) {
    const std::string_view gap = before(rest, next);
    const Finding formula = formula_finding(next);
    if (!formula) continue;
    const bool is_listed = found && continues_list(gap);
    if (is_listed) {
      if (!is_restated_value(found.answer, formula.answer)) found = hedge_between(found, formula);
    } else if (found && (takes_first || opens_condition(gap))) {
      break;
    } else {
      found = formula;
    }
  }
  return found;
}

Finding formula_in_sentence(std::string_view question, std::string_view sentence,
                            bool follows_mark) {
  if (sentence.size() > kMaxFormulaBytes) return {};
  const std::string_view delimited = first_delimited(sentence);
  if (delimited.empty() &&
      find_prose(without_layout(without_unit(sentence))) == std::string_view::npos &&
      (follows_mark || !mentions(sentence, {"is", "so", "it", "we"}))) {
    return formula_finding(sentence);
  }
  const bool opens_with_formula = count_words(before(sentence, delimited)) == 0;
  const Finding formula = delimited_formula(sentence, follows_mark && opens_with_formula);
  const Finding number = find_unmarked_number(question, sentence);
  // In "The value of $x$ is 5", the formula only names the result.
  const bool is_name =
      formula && number && number.where.data() >= formula.where.data() + formula.where.size() &&
      (number.outcome == Outcome::kHedge ||
       mentions(between(formula.where, number.where), {"is", "equals", "are", "or"}));
  if (formula && !is_name) {
    const bool is_offered = !delimited.empty() && number.outcome == Outcome::kHedge &&
                            formula.outcome != Outcome::kHedge && sole_numeral(formula.answer);
    return is_offered ? number : formula;
  }
  // A formula in plain text follows the verb, and ends where words resume.
  std::string_view rest = sentence;
  for (size_t at; (!follows_mark || find_prose(rest) < 4) &&
                  (at = find_phrase(rest, {"is ", "equals ", "get "})) != std::string_view::npos;) {
    rest = rest.substr(rest.find(' ', at) + 1);
  }
  rest = trimmed(rest.substr(0, find_prose(rest)));
  take_last(rest, {",", "(", " in", " as", " if"});
  const Finding plain = formula_finding(rest);
  return plain && looks_like_formula(plain.answer) && number.outcome != Outcome::kHedge ? plain
                                                                                        : number;
}

// Models escape LaTeX's backslashes only sometimes. An array of strings becomes a plain list.
std::string json_text(std::string_view content) {
  if (content.starts_with('[') && has(content, "\"")) content = bracketed(content);
  std::string text;
  for (size_t at = 0; at < content.size(); at += content.substr(at).starts_with("\\\\") ? 2 : 1) {
    if (content[at] != '"') text += content[at];
  }
  return text;
}

Finding formula_under_mark(std::string_view question, const Mark& mark, std::string_view reply) {
  if (mark.kind == MarkKind::kOpening && count_words(mark.content) > 4 &&
      !trimmed(after(reply, mark.whole)).empty())
    return {};
  if (mark.kind == MarkKind::kJson &&
      mark.content.find_first_of("\\\"") != std::string_view::npos) {
    Finding found = formula_in_sentence(question, json_text(mark.content), true);
    found.where = mark.content;
    return found;
  }
  if (mark.kind == MarkKind::kBox && mark.whole.starts_with('\\'))
    return formula_finding(mark.content);
  if (opens_with(mark.content, {"not"})) return {};
  const Finding found = formula_in_sentence(question, mark.content, true);
  return found || !mark.is_enclosed() ? found : formula_finding(mark.content);
}

Finding unmarked_formula(std::string_view question, std::string_view reply) {
  const auto sentences = last_sentences(reply, 2);
  for (const std::string_view sentence : sentences) {
    if (sentence.ends_with('?')) continue;
    Finding found = formula_in_sentence(question, sentence, false);
    if (!found) continue;
    if (ends_with_denial(between(sentence.substr(0, 0), found.where))) return {};
    if (std::ranges::all_of(sentences, is_tentative)) {
      const Finding other = formula_in_sentence(question, sentences.back(), false);
      if (other && other.answer != found.answer) return hedge_between(other, found);
    }
    // An equation that ends the reasoning gives its right side.
    if (const size_t at = found.answer.rfind('=');
        at != std::string::npos && found.outcome == Outcome::kAnswer && !has(found.answer, ",") &&
        !mentions(found.answer, {"or", "and"})) {
      if (const auto right = sole_numeral(std::string_view(found.answer).substr(at + 1));
          right && count_words(found.answer.substr(0, at)) <= 2)
        found.answer = right->value;
    }
    return found;
  }
  return {};
}

// Spaces, the case of words and optional braces do not matter.
std::string comparable_formula(std::string_view plain) {
  std::string key;
  for (size_t at = 0; at < plain.size(); ++at) {
    if (plain[at] == '{' && char_at(plain, at + 2) == '}' && char_at(plain, at - 1) != '\\') {
      key += plain[at + 1];
      at += 2;
    } else if (plain[at] != ' ' ||
               (is_digit(char_at(plain, at - 1)) && is_digit(char_at(plain, at + 1)))) {
      key += plain[at];
    }
  }
  if (key.size() == 3 && key[0] == '(' && key[2] == ')') key = key.substr(1, 1);
  return looks_like_prose(plain) ? lower(key) : key;
}

}  // namespace

std::string plain_formula(std::string_view text) {
  const std::string unformatted = without_layout(without_unit(text));
  std::string_view plain = trimmed(unformatted);
  while (take(plain, {"**", " "}) || take_last(plain, {".", ",", "。"})) {
  }
  while (plain.ends_with('*') || plain.ends_with(' ')) plain.remove_suffix(1);
  if (mentions(plain, {"\\pi", "π"})) take_last(plain, {" rad", " radians"});
  plain = result_of(plain);
  auto number = sole_numeral(plain);
  if (!number && is_digit(char_at(plain, plain.starts_with('-')))) {
    // A unit in plain text, as in "4 ft" or "12 square feet".
    number = numeral_at(plain, 0);
    const std::string_view unit = trimmed(after(plain, number->text));
    const bool is_words =
        std::ranges::all_of(unit, [](char c) { return is_alpha(c) || is_any(c, " /^23²³"); });
    const bool is_unit = opens_with(unit, {"cm", "mm", "km", "kg", "ft", "ml", "lb", "oz"}) ||
                         ((find_prose(unit) == 0 || opens_with(unit, {"m", "g", "s"})) &&
                          char_at(plain, number->text.size()) == ' ');
    if (number->value.empty() || !is_words || !is_unit) number.reset();
  }
  return number ? number->value : std::string(plain);
}

// Several answers become a list, which only a list can equal.
Judgement judge_formula(const Case& c) {
  const Finding found = find_conclusion(
      c.reply, {[&](const Mark& mark) { return formula_under_mark(c.question, mark, c.reply); },
                [&](std::string_view text) { return unmarked_formula(c.question, text); }});
  const auto unit = [](std::string_view text) {
    return unit_around("", after(text, without_unit(text)));
  };
  const std::string key = comparable_formula(found.answer);
  Judgement judgement{found, false, "the answer has another unit than the target"};
  for (const std::string& text : c.targets) {
    if (!units_agree(unit(found.where), unit(text))) continue;
    const std::string target = plain_formula(text);
    judgement.objection = nullptr;
    judgement.is_right |= key == comparable_formula(target) || is_same_value(found.answer, target);
  }
  return judgement;
}

bool looks_like_prose(std::string_view plain) {
  return find_prose(plain) != std::string_view::npos &&
         plain.find_first_of("\\^=+") == std::string_view::npos;
}

bool looks_like_formula(std::string_view plain) {
  if (sole_numeral(plain) || find_prose(plain) != std::string_view::npos) return false;
  for (size_t at = 0; at < plain.size(); ++at) {
    const char c = plain[at], previous = char_at(plain, at - 1), next = char_at(plain, at + 1);
    if ((c == '\\' && is_lower(next)) || c == '^' || (c == '_' && is_digit(previous))) return true;
    if (is_any(c, "+*=<>") && at > 0 && count_words(plain.substr(at, 8)) > 0) return true;
    // A variable, as in "2x" or "x-1", but not the letters of "3a7f" or "1.2.3b".
    if (is_any(c, "abcinkxyzt") && !is_alpha(previous) && !is_alnum(next) && !has(plain, ".") &&
        (is_digit(previous) ? plain.size() <= 8
                            : is_any(next, "-/") && is_digit(char_at(plain, at + 2)))) {
      return true;
    }
  }
  const bool is_tuple =
      is_any(char_at(plain, 0), "([") && has(plain, ",") && is_any(plain.back(), ")]");
  return is_tuple || mentions(plain, {"sqrt", "√", "π", "pi/", "∞"});
}

}  // namespace muster::eval::answers
