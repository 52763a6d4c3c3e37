#include "host/grading/grader.h"

namespace muster::host {

Result<Readings> grade_with_scorer(eval::answers::Scorer scorer, std::span<const Sample> samples,
                                   const LmEvalSettings& settings) {
  MUSTER_TRY_STATUS(check_has_scorer(scorer, settings));
  Readings readings;
  for (const auto& [problem, response] : samples) {
    readings.push_back(eval::answers::read_answer(scorer, *problem, response));
  }
  return readings;
}

Status check_has_scorer(eval::answers::Scorer scorer, const LmEvalSettings& settings) {
  if (scorer != eval::answers::Scorer::kMath || !settings.program.empty()) return {};
  return fail(Code::kUnsupported, "the scorer math needs math-verify");
}

}  // namespace muster::host
