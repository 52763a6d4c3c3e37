#include "eval/answers/types.h"

#include <array>

#include "eval/answers/formula.h"
#include "eval/answers/number.h"
#include "eval/answers/option_labels.h"
#include "eval/answers/plain_text.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

bool names_options(const Problem& problem, const Options& options) {
  const auto is_letter = [&](const auto& target) { return target_letter(options, target) != 0; };
  const auto is_short = [](const auto& target) {
    return target.size() <= 3 && count_words(target) == 1;
  };
  return (problem.targets.size() == 1 || !problem.choices.empty() ||
          std::ranges::all_of(problem.targets, is_short)) &&
         std::ranges::any_of(problem.targets, is_letter);
}

bool is_clear_formula(std::string_view target) {
  const std::string plain = plain_formula(target);
  return looks_like_formula(plain) || (has(target, "\\") && !looks_like_prose(plain));
}

bool may_be_formula(std::string_view target) {
  const std::string plain = plain_formula(final_answer_of(target));
  return !plain.empty() && !looks_like_prose(plain) && !opens_with(plain, {"no"});
}

// Programs read a score by its name, so this choice must stay as it is when the types improve.
Scorer naming_scorer(const Problem& problem) {
  if (names_options(problem, Options(problem))) return Scorer::kLetter;
  Scorer scorer = Scorer::kNumber;
  for (const std::string& target : problem.targets) {
    const std::string_view answer = final_answer_of(target);
    if (sole_numeral(answer) && !has(answer, "frac")) continue;
    if (!is_clear_formula(answer)) return Scorer::kContains;
    scorer = Scorer::kMath;
  }
  return scorer;
}

}  // namespace

bool is_sentence(std::string_view target) {
  const size_t words = count_words(target) / (is_ascii(target[0]) || has(target, " ") ? 1 : 2);
  return words >= 8 || (words >= 4 && (closes_with(target, {".", "。"}) || has(target, " is ")));
}

bool has_class(const Problem& problem, const Conventions& conventions) {
  return conventions.kind == TargetKind::kLabels && problem.choices.empty() &&
         problem.targets.size() == 1;
}

std::vector<TypedTargets> typed_targets(Scorer scorer, const Problem& problem,
                                        const Options& options, const Conventions& conventions) {
  if (has_class(problem, conventions)) return {{judge_class, problem.targets}};
  std::vector<TypedTargets> all;
  const auto add = [&](Type type, const std::string& text, bool is_fallback = false) {
    auto same = std::ranges::find(all, type, &TypedTargets::type);
    if (same == all.end()) same = all.insert(same, TypedTargets{type, {}, is_fallback});
    same->texts.push_back(text);
    same->is_fallback &= is_fallback;
  };
  const std::string_view question = problem.question;
  const auto& labels = conventions.labels;
  const bool is_closed = opens_with(question, {"is", "are", "was", "does", "do", "did", "can"}) &&
                         !mentions(question, {"how", "what", "or", "you"});
  const bool is_option = names_options(problem, options);
  const bool is_math =
      std::ranges::any_of(problem.targets, [](const auto& one) { return has(one, "\\"); });
  for (const std::string& whole : problem.targets) {
    const std::string text = PlainText(final_answer_of(whole)).text;
    if (text.empty()) continue;
    const PlainText number(text, conventions.decimal_separator == ',' ? ',' : '.');
    const bool is_formula =
        scorer == Scorer::kMath && may_be_formula(text) && !looks_like_prose(text);
    const Type words = std::ranges::binary_search(labels, text) ? judge_label : judge_phrase;
    if (is_option && (options.are_known() || !is_formula || !is_lower(text[0]))) {
      add(judge_option, text);
      if (options.are_known() || text.size() > 1) continue;
      if (is_any(upper(text[0]), "YNTF"))
        add(judge_yes_no, is_any(upper(text[0]), "YT") ? "yes" : "no", true);
      if (!question.empty() && !is_any(upper(text[0]), "AI")) add(judge_phrase, text, true);
    } else if (!target_letters(options, text).empty() && (options.are_known() || !is_formula)) {
      add(judge_option_set, text);
      if (!options.are_known()) add(judge_phrase, text, true);
    } else if (is_date(question, text)) {
      add(judge_date, text);
      if (closes_with(text, {"am", "pm", ".m."}) && !has(text, ":"))
        add(judge_number, text.substr(0, text.find_first_not_of("0123456789")), true);
    } else if (target_quantity(number.text) &&
               !(has(text, ".") && mentions(question, {"version"}) &&
                 !mentions(question, {"how"}))) {
      const bool is_bit = text == "0" || text == "1";
      const bool may_be_list = number.shown_separator == ',' && is_list(question, text);  // "2,5"
      if (may_be_list && is_formula) add(judge_formula, text);
      if (is_bit && is_closed) add(judge_yes_no, text);
      add(judge_number, number.text, is_bit && is_closed);
      if (may_be_list && conventions.decimal_separator != ',') add(judge_list, text);
      if (is_bit && !mentions(question, {"how", "what"})) add(judge_yes_no, text, true);
    } else if (is_yes_no(text)) {
      add(judge_yes_no, text);
      if (!is_ascii(text[0])) add(words, text, true);
    } else if (is_formula || ((is_math || problem.targets.size() == 1) && is_clear_formula(text))) {
      add(judge_formula, text);
      if (!is_formula) add(judge_phrase, text, true);
    } else {
      add(is_list(question, text) ? judge_list : words, text);
    }
  }
  for (TypedTargets& one : all) {
    if (one.type == judge_phrase && !rivals_in(question, one.texts).empty()) one.type = judge_label;
  }
  if (all.empty()) all.emplace_back();
  return all;
}

Scorer fitting_scorer(std::span<const Problem> problems) {
  std::array<size_t, 4> counts{};
  for (const Problem& problem : problems) {
    if (can_judge(Scorer::kContains, problem))
      ++counts.at(static_cast<size_t>(naming_scorer(problem)));
  }
  const auto [numbers, letters, formulas, texts] = counts;
  const size_t total = numbers + letters + formulas + texts;
  if (total == 0) return Scorer::kContains;
  if (10 * letters >= 8 * total) return Scorer::kLetter;
  if (10 * numbers >= 9 * total && 100 * formulas <= total) return Scorer::kNumber;
  return formulas > 0 && 4 * (numbers + formulas) >= 3 * total ? Scorer::kMath : Scorer::kContains;
}

bool can_judge(Scorer scorer, const Problem& problem) {
  if (scorer == Scorer::kLetter && !option_labels_of(problem, "").empty()) return true;
  return std::ranges::any_of(problem.targets, [&](const std::string& target) {
    if (scorer >= Scorer::kContains) return !trimmed(target).empty();
    if (scorer == Scorer::kMath) return may_be_formula(target);
    const std::string text = PlainText(final_answer_of(target), '.').text;
    if (scorer == Scorer::kNumber) return target_quantity(text) || is_bare_number(text);
    const Options options(problem);
    return target_letter(options, target) != 0 || !target_letters(options, text).empty();
  });
}

Scorer scorer_for(Scorer scorer, const Problem& problem) {
  const Type type = typed_targets(scorer, problem, Options(problem), {})[0].type;
  if (type == judge_formula || (type == judge_number && scorer == Scorer::kMath))
    return Scorer::kMath;
  if (type == judge_option || type == judge_option_set) return Scorer::kLetter;
  return type == judge_number ? Scorer::kNumber : Scorer::kContains;
}

}  // namespace muster::eval::answers
