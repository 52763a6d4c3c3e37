#include "eval/answers/number.h"

#include <algorithm>

#include "eval/answers/number_choice.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kConcludingSentences = 6;

bool has_digit(std::string_view text) { return std::ranges::any_of(text, is_digit); }

// A number with at most its unit, as in "**$70** per day".
bool is_bare_number(std::string_view text) {
  text = skip_markup(text);
  const auto numeral = numeral_at(text, 0);
  return numeral && item_number_size(text) == 0 && !has_digit(after(text, numeral->text)) &&
         count_words(after(text, numeral->text)) <= (numeral->is_spelled ? 0U : 2U) &&
         !closes_with(text, {":"});
}

// Two such sentences in a row offer alternatives.
bool is_guess(std::string_view sentence) {
  return is_bare_number(sentence) || is_tentative(sentence);
}

bool introduces_explanation(std::string_view text) {
  text = skip_markup(text);
  while (take(text, {"#", "-"})) text = skip_markup(text);
  return opens_with(text, {"explanation", "here's", "here’s", "here is", "because", "reasoning",
                           "this is because", "why"});
}

Finding number_under_mark(const NumberChooser& chooser, const Mark& mark, std::string_view reply) {
  const std::string_view rest = after(reply, mark.whole);
  if (mark.kind == MarkKind::kOpening && !is_bare_number(mark.content) && has_digit(rest) &&
      !introduces_explanation(rest)) {
    return {};
  }
  const bool is_factorial = mark.whole.starts_with('\\') && mark.content.ends_with('!');
  if (const auto chosen = chooser.choose(mark.content, true); chosen.finding && !is_factorial) {
    return chosen.is_incidental && !mark.is_enclosed() ? Finding() : chosen.finding;
  }
  const bool is_formula = (has_digit(mark.content) || has(mark.content, "\\pi")) &&
                          (mark.is_enclosed() || !mentions(mark.content, {"not"}));
  return is_formula ? Finding{Outcome::kUnfit, "", mark.content} : Finding();
}

// Some replies give the result first and then explain it.
Finding opening_number(const NumberChooser& chooser, std::string_view reply) {
  if (opens_with(skip_markup(reply), {"1. ", "1) "})) return {};
  const std::string_view first = first_sentence(reply.substr(0, 400));
  const std::string_view rest = trimmed(after(reply, first));
  const bool is_only_emphasis = has(first, " **") && !has(rest, "**") && !has(rest, "=");
  const bool is_result =
      (is_bare_number(first) && !is_bare_number(first_sentence(rest.substr(0, 400)))) ||
      ((introduces_explanation(rest) || is_only_emphasis) &&
       !opens_with(first, {"let", "we", "to", "this", "first"}));
  const auto chosen = is_result ? chooser.choose(first, false) : NumberChooser::Choice();
  return chosen.is_incidental || chosen.is_given ? Finding() : chosen.finding;
}

Finding unmarked_number(const NumberChooser& chooser, std::string_view reply) {
  if (Finding opening = opening_number(chooser, reply)) return opening;
  const auto sentences = last_sentences(reply, kConcludingSentences);
  Finding fallback;
  for (size_t i = 0; i < sentences.size(); ++i) {
    const std::string_view sentence = sentences[i];
    if (sentence.ends_with('?') && !is_bare_number(sentence)) continue;
    const auto chosen = chooser.choose(sentence, false);
    if (!chosen.finding) {
      if (chosen.has_formula) break;  // An earlier number would be an intermediate result.
      continue;
    }
    const bool is_remark =
        opens_with(skip_markup(sentence),
                   {"note", "(", "check", "to check", "to verify", "verification", "let me know"});
    if (chosen.is_incidental || is_remark) {
      if (!fallback && !mentions(sentence, {"how many", "how much"})) fallback = chosen.finding;
      continue;
    }
    if (i + 1 < sentences.size() && is_guess(sentence) && is_guess(sentences[i + 1])) {
      const Finding other = chooser.choose(sentences[i + 1], false).finding;
      if (other && !is_restated_value(other.answer, chosen.finding.answer)) {
        return hedge_between(other, chosen.finding);
      }
    }
    return chosen.finding;
  }
  return fallback;
}

}  // namespace

std::optional<Numeral> target_number(std::string_view target) {
  target = final_answer_of(target);
  if (auto numeral = sole_numeral(target)) return numeral;
  if (!is_bare_number(target) || !NumberChooser("").choose(target, true).finding) {
    return std::nullopt;
  }
  return numeral_at(skip_markup(target), 0);
}

Finding find_number(std::string_view question, std::string_view reply) {
  const NumberChooser chooser(question);
  return find_conclusion(reply,
                         {[&](const Mark& mark) { return number_under_mark(chooser, mark, reply); },
                          [&](std::string_view text) { return unmarked_number(chooser, text); }});
}

Finding find_unmarked_number(std::string_view question, std::string_view reply) {
  return unmarked_number(NumberChooser(question), reply);
}

bool is_target_number(const Problem& problem, const Finding& found) {
  const Numeral given = numeral_at(found.where, 0).value_or(Numeral());
  const bool asks_for_scale =
      !given.unscaled.empty() &&
      mentions(problem.question, {"thousand", "thousands", "million", "millions", "billion",
                                  "billions", "trillion", "trillions"});
  return std::ranges::any_of(problem.targets, [&](const std::string& text) {
    const auto target = target_number(text);
    if (!target) return false;
    if (is_same_value(found.answer, target->value)) return true;
    if (asks_for_scale && is_same_value(given.unscaled, target->value)) return true;
    return target->hundredth.empty()
               ? is_same_value(given.hundredth, target->value)
               : given.hundredth.empty() && is_same_value(found.answer, target->hundredth);
  });
}

}  // namespace muster::eval::answers
