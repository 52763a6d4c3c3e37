#include "eval/answers/number_choice.h"

#include <algorithm>
#include <vector>

#include "eval/answers/language.h"
#include "eval/answers/numerals.h"
#include "eval/answers/stance.h"
#include "eval/answers/types.h"
#include "eval/answers/units.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kContextBytes = 60;
constexpr int kOpeningWeight = 20;  // Of the number with which a marked answer starts.
constexpr int kIncidentalWeight = -5;

struct Candidate {
  Numeral numeral;
  std::string_view lead, tail;  // The text just before and after it.
  std::string unit;
  bool is_result = false;  // It follows "=".
  int weight = 0;
};

// The unit with which the text starts, or else its first word.
std::string leading_word(std::string_view text) {
  std::string unit = take_unit(text);
  if (!unit.empty()) return unit.substr(0, unit.find('/'));
  return lower(text.substr(0, std::ranges::find_if_not(text, is_alpha) - text.begin()));
}

// Drops what may stand between a word or an operator and its number.
std::string_view without_number_prefix(std::string_view lead) {
  while (take_last(lead, {"\\$", "$", "€", "£", "\\(", "\\[", "\\mathbf{", "\\textbf{", "\\text{",
                          "\\boxed{", "\n", "about", "approximately", "exactly"})) {
  }
  return lead;
}

std::string unit_of(const Candidate& candidate) {
  if (!candidate.numeral.hundredth.empty()) return "percent";
  std::string_view tail = skip_markup(candidate.tail);
  take(tail, {"more ", "fewer "});
  const bool is_grammar = opens_with(tail, {"or", "and", "to", "but", "if", "depending", "maybe",
                                            "is", "in", "as", "because", "since", "i", "for"});
  if (!is_grammar && !opens_with(tail, kOr) &&
      (is_alpha(char_at(tail, 0)) || tail.starts_with("°")))
    return leading_word(tail);
  return candidate.lead.ends_with('$') && !candidate.tail.starts_with('$') ? "$" : "";
}

bool starts_operand(std::string_view text) {
  text = skip_markup(text);
  return is_digit(char_at(text, 0)) || is_any(char_at(text, 0), "(\\") ||
         (is_alpha(char_at(text, 0)) && !is_alpha(char_at(text, 1)) && text[0] != 'a');
}

// Whether the number belongs to a formula or a name, as in "2\sqrt{3}", "x^2", "5 + 3" or "H2O".
bool is_operand(const Candidate& candidate) {
  if (candidate.numeral.is_spelled) return false;
  std::string_view lead = candidate.lead, tail = candidate.tail;
  const char previous = char_at(lead, lead.size() - 1);
  const bool lacks_space = is_lower(char_at(lead, lead.size() - 2)) && tail.starts_with(' ');
  if ((is_alpha(previous) && !lacks_space && !closes_with(lead, {"usd", "eur", "rs", "chf"})) ||
      previous == '^' || (previous == '_' && is_alnum(char_at(lead, lead.size() - 2))) ||
      (is_any(char_at(tail, 0), "xyznik") && !is_alpha(char_at(tail, 1))) ||
      (tail.starts_with('_') && is_any(char_at(tail, 1), "{0123456789")) ||
      (tail.starts_with('^') && !opens_with(tail, {"^\\circ", "^{\\circ"})) ||
      opens_with(tail, {"}{", "(", "\\overline", ".\\overline"}) || lead.ends_with("}{")) {
    return true;
  }
  while (take(tail, {" ", ")", "\\,"})) {
  }
  if (opens_with(tail, {"\\sqrt", "√", "sqrt", "\\pi", "π", "pi", "\\frac", "\\ln", "\\log",
                        "\\sin", "\\cos", "\\pm", "±", "\\choose"}) ||
      (!tail.starts_with("**") &&
       take(tail, {"+", "-", "*", "/", "×", "÷", "·", "x ", "\\times", "\\cdot", "\\div"}) &&
       starts_operand(tail))) {
    return true;
  }
  if (lead.ends_with('$')) lead.remove_suffix(1);
  if (lead.ends_with(" * ") || (lead.ends_with('*') && is_digit(char_at(lead, lead.size() - 2)))) {
    return count_words(lead) > 0;  // Otherwise the star is a bullet.
  }
  lead = without_number_prefix(lead);
  take_last(lead, {"{", "("});
  if (take_last(lead, {"-", " x"})) {  // A dash after a word is punctuation.
    take_last(lead, {"$"});
    lead = trimmed(lead);
    return is_any(char_at(lead, lead.size() - 1), "0123456789)}%") ||
           (is_lower(char_at(lead, lead.size() - 1)) && !is_alpha(char_at(lead, lead.size() - 2)));
  }
  return closes_with(
             lead, {"+", "/",    "×",    "÷",    "·", "^",  "\\times", "\\cdot", "\\div", "\\sqrt",
                    "√", "sqrt", "frac", "\\pm", "±", "ln", "log",     "sin",    "cos",   "tan"}) ||
         closes_with(lead, kFunctions) || candidate.lead.ends_with("_{");
}

// Whether words join two neighbours in a calculation, as in "140 plus 25" or "15% of 1100 is 165".
bool is_worded_operation(const std::vector<Numeral>& numerals, size_t second) {
  if (second == 0 || second >= numerals.size()) return false;
  std::string_view gap =
      without_number_prefix(between(numerals[second - 1].text, numerals[second].text));
  const bool has_result = second + 1 < numerals.size();
  if (has_result && !numerals[second - 1].hundredth.empty() && trimmed(gap) == "of") return true;
  return take_last(gap, kOperators) && count_words(gap) <= (has_result ? 1U : 0U) && !has(gap, ",");
}

bool is_day_of_month(const Candidate& candidate) {
  std::string_view tail = candidate.tail, lead = trimmed(candidate.lead);
  lead.remove_prefix(lead.rfind(' ') + 1);
  take(tail, {" de ", ". ", " "});
  return candidate.numeral.text.size() <= 2 &&
         (opens_with(tail, {"月", "日"}) || (!tail.starts_with("may") && take_month(tail) > 0) ||
          (take_month(lead) > 0 && (lead.empty() || lead == ".")));
}

// A position, an ordinal, a decade, a bound or a denial, as in "Step 2", "the 19th" or "not 70".
bool is_no_quantity(const Candidate& candidate) {
  return opens_with(candidate.tail, {"st", "nd", "rd", "th"}) ||
         closes_with(candidate.lead,
                     {"step", "figure", "equation", "#", "more than", "less than"}) ||
         ends_with_denial(candidate.lead) || calls_wrong(candidate.tail) ||
         (candidate.numeral.text.size() == 4 && opens_with(candidate.tail, {"s"}) &&
          closes_with(candidate.lead, {"the", "early", "late"}));
}

// Whether the words around the number make it a circumstance, as in "for the 3 boys".
bool is_circumstance(const Candidate& candidate) {
  std::string_view lead = without_number_prefix(candidate.lead);
  return (candidate.tail.starts_with('-') && is_alpha(char_at(candidate.tail, 1))) ||
         closes_with(candidate.lead, {"for"}) ||  // But "for $70" is a price.
         closes_with(lead, {"after", "in",    "per",    "over",  "during", "within", "than",
                            "every", "each",  "all",    "first", "last",   "next",   "the",
                            "those", "these", "out of", "on",    "from",   "if",     "since",
                            "given", "day",   "week",   "his",   "her",    "their"});
}

// "70, or rather 80" is a correction.
bool is_plain_or(std::string_view gap) {
  return gap.size() < kContextBytes && count_words(gap) <= 4 && mentions(gap, kOr) &&
         !mentions(gap, {"rather", "actually", "wait", "no"});
}

// Whether two neighbours are offered as alternatives, a range or a list. "90 minutes, or 1.5
// hours" is one answer.
bool are_alternatives(const Candidate& a, const Candidate& b, bool allows_list) {
  if (is_restated_value(a.numeral.value, b.numeral.value)) return false;
  if (!a.unit.empty() && !b.unit.empty() && a.unit != b.unit) return false;
  const std::string_view gap = between(a.numeral.text, b.numeral.text);
  if (offers_alternative(gap) || is_plain_or(gap)) return true;
  std::string_view link = skip_markup(gap);
  const bool is_range =
      take(link, {"–", "—"}) ||
      (!closes_with(without_number_prefix(a.lead), {"from"}) && take(link, {"to"}));
  const bool has_comma = take(link, {",", ";"});
  link = skip_markup(link);
  const bool has_and = take(link, kAnd);
  if (has_comma && a.unit.empty() && opens_with(b.unit, {"are", "were"})) return false;
  return skip_markup(link).empty() &&
         (is_range || has_and || allows_list || (has_comma && a.lead.empty()));
}

// What encloses a position of a sentence. It only moves forward.
struct Surroundings {
  size_t at = 0;
  int parentheses = 0;
  bool is_bold = false;
  bool is_calculator = false;      // GSM8K's "<<2+3=5>>".
  bool clause_has_number = false;  // Set by the caller.
  bool is_aside = false;           // A clause that explains such a number.

  void move_to(std::string_view sentence, size_t end) {
    for (; at < end; ++at) {
      const std::string_view rest = sentence.substr(at);
      if (char_at(sentence, at - 1) != '\\') {
        parentheses = std::max(0, parentheses + (rest[0] == '(') - (rest[0] == ')'));
      }
      if (rest.starts_with("**")) is_bold = !is_bold;
      if (rest.starts_with("<<") || rest.starts_with(">>")) is_calculator = rest[0] == '<';
      if (rest.starts_with(", ")) is_aside = false;
      if (rest.starts_with(", so ")) clause_has_number = false;
      is_aside |=
          clause_has_number && opens_with(rest, {" because", " since", " assuming", " given", " if",
                                                 " when", " after", " including", " leaving"});
    }
  }
};

// Whether the number at the start of a marked answer is only the first step of a calculation.
bool opens_calculation(std::string_view tail) {
  const size_t clause_end = find_phrase(tail, {",", "(", "because", "since", "as"});
  tail = first_line(tail).substr(0, clause_end);
  std::string_view result =
      tail.substr(std::min(tail.size(), find_phrase(tail, {"is", "equals", "makes", "gives"})));
  result.remove_prefix(result.find(' ') + 1);
  return has(tail, "=") || (is_digit(char_at(skip_markup(result), 0)) &&
                            !mentions(tail, {"which", "that", "and", "if", "when"}));
}

// Whether the "=" before a number names a place, as in "at x = 2".
bool names_place(std::string_view lead) {
  if (!take_last(lead, {"="})) return false;
  lead = trimmed(lead);
  if (lead.empty() || !is_alpha(lead.back())) return false;
  lead.remove_suffix(1);
  return closes_with(without_number_prefix(lead), {"at", "when", "for"});
}

// The weight of a number by its place alone. Of equal weights, the last wins.
int weight_of(const Candidate& candidate, const Surroundings& around) {
  const bool is_bold = around.is_bold || closes_with(candidate.lead, {"\\mathbf{", "\\textbf{"});
  const bool is_apart = around.parentheses > 0 || around.is_aside || names_place(candidate.lead) ||
                        is_day_of_month(candidate);
  return 6 * is_bold + candidate.is_result - 2 * candidate.numeral.is_spelled -
         3 * is_circumstance(candidate) - 4 * is_apart;
}

size_t heaviest(const std::vector<Candidate>& candidates) {
  size_t best = 0;
  for (size_t i = 1; i < candidates.size(); ++i) {
    const Candidate &next = candidates[i], &leader = candidates[best];
    const bool converts_unit = i == best + 1 && next.weight == leader.weight &&
                               is_plain_or(between(leader.numeral.text, next.numeral.text));
    // A result also outweighs the numbers that led to it.
    const bool concludes = next.is_result && next.weight > 0 && leader.weight < kOpeningWeight / 2;
    if (concludes || (next.weight >= leader.weight && !converts_unit)) best = i;
  }
  return best;
}

}  // namespace

NumberChooser::NumberChooser(std::string_view question, std::string_view unit)
    : question_(question) {
  may_ask_for_percent_ = question.empty() || has(question, "%") ||
                         mentions(question, {"percent", "percentage", "probability", "chance"});
  for (Numeral& numeral : numerals_in(question)) given_.insert(std::move(numeral.value));
  for (size_t at; (at = find_phrase(question, {"how many "})) != std::string_view::npos;) {
    question.remove_prefix(at + 9);
    take(question, {"more ", "fewer ", "total "});
    asked_unit_ = leading_word(question);
  }
  if (!unit.empty()) asked_unit_ = unit.substr(0, unit.find('/'));
}

bool NumberChooser::states_fact(std::string_view first, std::string_view rest) const {
  if (given_.size() > 1 || rest.empty() || is_tentative(first) ||
      mentions(first, {"we", "i", "let", "="}) ||
      mentions(rest, {"=", "so", "thus", "therefore", "hence", "actually", "wait", "total",
                      "in all", "**"}))
    return false;
  const Stance stance(question_, first);
  const auto fit = [&](std::string_view text) {
    return stance.count_asked(text) + (!asked_unit_.empty() && mentions(text, {asked_unit_}));
  };
  const int asked = fit(first);
  return asked > 0 && std::ranges::none_of(last_sentences(rest, 6), [&](std::string_view later) {
           return has_digit(later) &&
                  (fit(later) >= asked ||
                   mentions(later, {"that is", "that's", "makes", "gives", "means", "get"}));
         });
}

NumberChooser::Choice NumberChooser::choose(std::string_view sentence, bool follows_mark) const {
  Choice choice;
  std::vector<Candidate> candidates;
  Surroundings around;
  const std::vector<Numeral> numerals = numerals_in(sentence);
  for (size_t i = 0; i < numerals.size(); ++i) {
    const Numeral& numeral = numerals[i];
    const std::string_view head = before(sentence, numeral.text);
    around.move_to(sentence, head.size());
    if (around.is_calculator || is_item_number(sentence, head.size())) continue;
    Candidate next{.numeral = numeral,
                   .lead = head.substr(head.size() - std::min(head.size(), kContextBytes)),
                   .tail = after(sentence, numeral.text).substr(0, kContextBytes)};
    if (is_no_quantity(next) || is_disbelieved(sentence, numeral.text)) continue;
    if (next.numeral.value.empty() || is_operand(next) || is_worded_operation(numerals, i) ||
        is_worded_operation(numerals, i + 1)) {
      choice.has_formula = true;
      continue;
    }
    next.unit = unit_of(next);
    next.is_result =
        closes_with(without_number_prefix(next.lead), {"=", "≈", "\\approx", ">>", "equals"}) ||
        is_worded_operation(numerals, i - 1);
    next.weight = weight_of(next, around);
    if (follows_mark && count_words(head) == 0 && !opens_calculation(next.tail)) {
      next.weight += kOpeningWeight;
    }
    if (!next.unit.empty() && next.unit == asked_unit_) next.weight += 2;
    if (next.unit == "percent" && !may_ask_for_percent_) next.weight -= 1;
    if (!next.is_result && given_.contains(next.numeral.value)) next.weight -= 3;
    around.clause_has_number = true;
    candidates.push_back(std::move(next));
  }
  if (candidates.empty()) return choice;

  const size_t best = heaviest(candidates);
  const auto finding = [&](size_t i) {
    return Finding{Outcome::kAnswer, candidates[i].numeral.value, candidates[i].numeral.text};
  };
  choice.finding = finding(best);
  choice.is_given = given_.contains(choice.finding.answer);
  choice.is_incidental = candidates[best].weight <= kIncidentalWeight;
  const bool allows_list = follows_mark || candidates.size() >= 3;
  for (const size_t i : {best - 1, best}) {
    if (i < candidates.size() - 1 &&
        are_alternatives(candidates[i], candidates[i + 1], allows_list)) {
      choice.finding = hedge_between(finding(i), finding(i + 1));
      choice.is_incidental = false;
    }
  }
  return choice;
}

}  // namespace muster::eval::answers
