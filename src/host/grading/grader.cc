#include "host/grading/grader.h"

#include <algorithm>
#include <map>

#include "base/printable.h"
#include "eval/answers/formula.h"
#include "eval/answers/numerals.h"
#include "host/lm_eval/lm_eval.h"

namespace muster::host {
namespace {

namespace answers = eval::answers;

constexpr uint64_t kMathMemoryBytes = uint64_t{4} << 30;

// The line of formulas.jsonl for a reading, or nothing if it needs no algebra. A right formula is
// still sent without targets, so that it gets the vote of its equivalents.
std::optional<std::string> formula_line(const answers::Problem& problem,
                                        const answers::Reading& reading) {
  // They differ if the answer was cut, or has another unit or variable than the target.
  const bool is_decided = reading.answer != reading.vote;
  if (reading.answer.empty() || is_decided ||
      answers::scorer_for(answers::Scorer::kMath, problem) != answers::Scorer::kMath) {
    return std::nullopt;
  }
  const bool is_number = answers::sole_numeral(reading.answer).has_value();
  std::vector<std::string> targets;
  for (const std::string& text : problem.targets) {
    std::string target = answers::plain_formula(answers::final_answer_of(text));
    if (reading.score == 0 && !(is_number && answers::sole_numeral(target))) {
      targets.push_back(std::move(target));
    }
  }
  if (is_number && targets.empty()) return std::nullopt;
  return Json{{"answer", reading.answer}, {"targets", targets}}.dump(
      -1, ' ', true, Json::error_handler_t::replace);
}

// Returns one verdict per line.
Result<Json> ask_math_verify(const std::vector<std::string_view>& lines,
                             const LmEvalSettings& settings) {
  if (settings.program.empty()) {
    return fail(Code::kUnsupported,
                "the scorer math needs math-verify, which comes with lm-eval; " +
                    std::string(kInstallLmEval));
  }
  MUSTER_TRY(const TaskProcess process, TaskProcess::prepare());
  MUSTER_TRY_STATUS(write_file_atomically(process.file("formulas.jsonl"), [&](const Sink& sink) {
    Status written;
    for (size_t i = 0; written && i < lines.size(); ++i)
      written = sink(std::string(lines[i]) + "\n");
    return written;
  }));
  MUSTER_TRY(const Json reply, process.run(settings, "math",
                                           {{"stock_only", settings.stock_only},
                                            {"memory_bytes", kMathMemoryBytes}}));
  const Json& verdicts = get_or_null(reply, "verdicts");
  if (verdicts.is_array() && verdicts.size() == lines.size()) return verdicts;
  return fail(Code::kFailed, "the step 'math' did not give a verdict for each formula");
}

void apply_math_verdict(const Json& verdict, answers::Reading& reading) {
  const std::string vote = get_string(verdict, "vote").value_or("");
  if (!vote.empty() && !answers::sole_numeral(reading.answer)) {
    const auto number = answers::sole_numeral(vote);
    reading.vote = number ? number->value : printable(vote);
  }
  if (reading.score == 1) return;
  if (get_or_null(verdict, "is_equal") == true) {
    reading.score = 1;
    reading.reason = "the answer is equivalent to the target";
  } else if (const auto failure = get_string(verdict, "failure")) {
    reading.reason = "the answer " + printable(*failure);
  }
}

Status add_equivalences(std::span<const Sample> samples, const LmEvalSettings& settings,
                        Readings& readings) {
  std::map<std::string, std::vector<size_t>> samples_by_line;
  for (size_t i = 0; i < samples.size(); ++i) {
    if (auto line = formula_line(*samples[i].problem, readings[i])) {
      samples_by_line[*std::move(line)].push_back(i);
    }
  }
  std::vector<std::string_view> lines;
  for (const auto& entry : samples_by_line) lines.push_back(entry.first);
  MUSTER_TRY(const Json verdicts, ask_math_verify(lines, settings));
  auto verdict = verdicts.begin();
  for (const auto& entry : samples_by_line) {
    for (const size_t i : entry.second) apply_math_verdict(*verdict, readings[i]);
    ++verdict;
  }
  return {};
}

}  // namespace

Result<Readings> grade_with_scorer(eval::answers::Scorer scorer, std::span<const Sample> samples,
                                   const LmEvalSettings& settings,
                                   const answers::Conventions& conventions) {
  Readings readings;
  readings.reserve(samples.size());
  for (const auto& [problem, response] : samples) {
    readings.push_back(eval::answers::read_answer(scorer, *problem, response, conventions));
  }
  if (scorer == eval::answers::Scorer::kMath) {
    MUSTER_TRY_STATUS(add_equivalences(samples, settings, readings));
  }
  return readings;
}

Status check_has_scorer(eval::answers::Scorer scorer, const LmEvalSettings& settings) {
  MUSTER_TRY_STATUS(grade_with_scorer(scorer, {}, settings));
  return {};
}

}  // namespace muster::host
