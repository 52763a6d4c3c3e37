#include "eval/answers/reading.h"

#include <algorithm>
#include <array>
#include <functional>

#include "base/printable.h"
#include "eval/answers/contains.h"
#include "eval/answers/formula.h"
#include "eval/answers/letter.h"
#include "eval/answers/number.h"
#include "eval/answers/reply.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

constexpr std::array<std::string_view, 4> kScorerNames = {"number", "letter", "math", "contains"};
constexpr size_t kMaxAnswerBytes = 397;  // printable() may add an ellipsis.

// The scorer that suits one problem best.
Scorer natural_scorer(const Problem& problem) {
  const auto all = [&](const auto& fits) { return std::ranges::all_of(problem.targets, fits); };
  if (can_judge(Scorer::kLetter, problem) &&
      (problem.targets.size() == 1 || !problem.choices.empty() ||
       all([](const std::string& target) {
         return count_words(target) == 1 && target.size() <= 3;
       }))) {
    return Scorer::kLetter;
  }
  const auto is_number = [](const std::string& target) {
    const std::string_view answer = final_answer_of(target);
    return sole_numeral(answer) && !has(answer, "frac");
  };
  if (all(is_number)) return Scorer::kNumber;
  const bool is_math = all([&](const std::string& target) {
    const std::string_view answer = final_answer_of(target);
    const std::string plain = plain_formula(answer);
    return is_number(target) || looks_like_formula(plain) ||
           (has(answer, "\\") && !looks_like_prose(plain));
  });
  return is_math ? Scorer::kMath : Scorer::kContains;
}

// A long text keeps its start and a hash, so that different ones stay different.
std::string bounded_vote(const std::string& text) {
  if (text.size() <= kMaxAnswerBytes && is_utf8(text)) return text;
  return printable(text, kMaxAnswerBytes - 24) + std::to_string(std::hash<std::string>()(text));
}

Finding find_answer(Scorer scorer, const Problem& problem, std::string_view reply) {
  switch (scorer) {
    case Scorer::kNumber:
      return find_number(problem.question, reply);
    case Scorer::kLetter:
      return find_letter(Options(problem), reply);
    case Scorer::kMath:
      return find_formula(problem.question, reply);
    case Scorer::kContains:
      break;
  }
  return find_statement(problem.question, reply);
}

bool is_target(Scorer scorer, const Problem& problem, const Finding& found) {
  if (scorer == Scorer::kNumber) return is_target_number(problem, found);
  if (scorer == Scorer::kMath) return is_target_formula(problem, found);
  const Options options(problem);
  return std::ranges::any_of(problem.targets, [&](const std::string& target) {
    return target_letter(options, target) == found.answer[0];
  });
}

// Without the question, only the form shows a repetition. A short answer is more often followed by
// an invented question than given in the real one, and a title may itself ask.
bool seems_to_be_question(Scorer scorer, const Problem& problem, std::string_view reply) {
  if (!problem.question.empty() || !only_asks(reply)) return false;
  const auto asks = [](const std::string& target) { return target.ends_with('?'); };
  return scorer != Scorer::kContains || (first_sentence(reply).size() == reply.size() &&
                                         std::ranges::none_of(problem.targets, asks));
}

// Sets the score, the answer and the reason. Returns the place of the answer.
std::string_view judge_statement(const Problem& problem, const Finding& found, Reading& reading) {
  const auto match = find_target(problem, found);
  const std::string_view where =
      match.value_or(found.is_marked ? found.where : first_sentence(found.where));
  reading.score = match ? 1 : 0;
  reading.answer = printable(where, kMaxAnswerBytes);
  reading.reason = std::string(found.is_marked ? "the marked answer" : "the response") +
                   (match ? " contains the target" : " does not contain the target");
  return where;
}

}  // namespace

std::string_view to_string(Scorer scorer) { return kScorerNames.at(static_cast<size_t>(scorer)); }

std::optional<Scorer> to_scorer(std::string_view name) {
  const auto* found = std::ranges::find(kScorerNames, name);
  if (found == kScorerNames.end()) return std::nullopt;
  return static_cast<Scorer>(found - kScorerNames.begin());
}

Scorer fitting_scorer(std::span<const Problem> problems) {
  std::array<size_t, kScorerNames.size()> counts{};
  size_t total = 0;
  for (const Problem& problem : problems) {
    if (!can_judge(Scorer::kContains, problem)) continue;
    ++counts.at(static_cast<size_t>(natural_scorer(problem)));
    ++total;
  }
  const auto [numbers, letters, formulas, texts] = counts;
  if (total == 0) return Scorer::kContains;
  if (10 * letters >= 8 * total) return Scorer::kLetter;
  if (10 * numbers >= 9 * total && 100 * formulas <= total) return Scorer::kNumber;
  return formulas > 0 && 4 * (numbers + formulas) >= 3 * total ? Scorer::kMath : Scorer::kContains;
}

bool can_judge(Scorer scorer, const Problem& problem) {
  const auto any = [&](const auto& fits) { return std::ranges::any_of(problem.targets, fits); };
  switch (scorer) {
    case Scorer::kNumber:
      return any([](const std::string& target) { return target_number(target).has_value(); });
    case Scorer::kLetter:
      return any([options = Options(problem)](const std::string& target) {
        return target_letter(options, target) != 0;
      });
    case Scorer::kMath:
      return any([](const std::string& target) {
        const std::string plain = plain_formula(final_answer_of(target));
        return !plain.empty() && !looks_like_prose(plain) && !opens_with(plain, {"no"});
      });
    case Scorer::kContains:
      break;
  }
  return any([](const std::string& target) { return !trimmed(target).empty(); });
}

Scorer scorer_for(Scorer scorer, const Problem& problem) {
  if (can_judge(scorer, problem) || !can_judge(Scorer::kContains, problem)) return scorer;
  const Scorer natural = natural_scorer(problem);
  return natural == scorer ? Scorer::kContains : natural;
}

Reading read_answer(Scorer scorer, const Problem& problem, std::string_view response,
                    const Conventions&) {
  scorer = scorer_for(scorer, problem);
  const std::string_view text = without_echo(problem.question, response);
  const std::string_view reply = without_run_on(problem.question, text);
  if (reply.empty()) {
    const bool is_echo = !without_echo("", response).empty();
    return {.reason = is_echo ? "the response only repeats the question"
                              : "the response gives no answer"};
  }
  if (seems_to_be_question(scorer, problem, reply))
    return {.reason = "the response only asks a question"};
  Finding found = find_answer(scorer, problem, reply);
  // Without the question, a restatement of it looks like a further one.
  if (!found && problem.question.empty() && reply.size() < text.size())
    found = find_answer(scorer, problem, text);
  if (!found) return {.reason = "no answer was found"};

  Reading reading{.is_marked = found.is_marked};
  std::string_view where = found.where;
  const bool is_list = scorer == Scorer::kMath && found.outcome == Outcome::kHedge;
  if (scorer == Scorer::kContains) {
    where = judge_statement(problem, found, reading);
    reading.vote = bounded_vote(found.answer);
  } else if (found.outcome == Outcome::kUnfit) {
    reading.answer = printable(found.where, kMaxAnswerBytes);
    reading.reason = "the marked answer is not a number";
  } else if (found.outcome == Outcome::kHedge && !is_list) {
    reading.reason = "the response gives several answers";
  } else {
    reading.score = is_target(scorer, problem, found) ? 1 : 0;
    reading.answer = printable(found.answer, kMaxAnswerBytes);
    reading.vote = bounded_vote(found.answer);
    reading.reason =
        is_list && reading.score == 0
            ? "the response gives several answers"
            : std::string(found.is_marked ? "the marked answer" : "the unmarked answer") +
                  (reading.score == 1 ? " equals the target" : " differs from the target");
  }
  reading.begin = before(response, where).size();
  reading.end = reading.begin + where.size();
  return reading;
}

}  // namespace muster::eval::answers
