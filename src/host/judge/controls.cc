#include "host/judge/controls.h"

#include <algorithm>

#include "eval/answers/conventions.h"

namespace muster::host {

std::vector<JudgeControl> judge_controls(std::span<const eval::answers::Problem> problems) {
  using eval::answers::Problem;
  constexpr size_t kMaxControlledProblems = 12, kMaxTriedTargets = 64;
  const eval::answers::Scorer scorer = eval::answers::fitting_scorer(problems);
  const eval::answers::Conventions conventions = eval::answers::conventions_of(problems);
  const auto accepts = [&](const Problem& problem, const std::string& response) {
    return std::ranges::count(problem.targets, response) > 0 ||
           eval::answers::read_answer(scorer, problem, response, conventions).score > 0;
  };
  const auto wrong_response = [&](size_t index) -> std::string {
    const Problem& own = problems[index];
    // Neighbours are often alike, and a file may be sorted by its targets.
    const size_t tries = std::min(problems.size(), kMaxTriedTargets);
    for (size_t i = 0; i < tries; ++i) {
      const Problem& other =
          problems[(index + (problems.size() / 2) + (i * problems.size() / tries)) %
                   problems.size()];
      if (!other.targets.empty() && !accepts(own, other.targets.front()) &&
          !accepts(other, own.targets.front()))
        return other.targets.front();
    }
    return "I will not answer that.";
  };
  std::vector<JudgeControl> controls;
  const size_t count = std::min(problems.size(), kMaxControlledProblems);
  for (size_t i = 0; i < count; ++i) {
    const size_t index = i * problems.size() / count;
    if (problems[index].targets.empty()) continue;
    controls.push_back({index, problems[index].targets.front(), true});
    controls.push_back({index, wrong_response(index), false});
  }
  return controls;
}

}  // namespace muster::host
