#include "eval/answers/reading.h"

#include <array>

namespace muster::eval::answers {
namespace {

constexpr std::array<std::string_view, 4> kScorerNames = {"number", "letter", "math", "contains"};

}  // namespace

std::string_view to_string(Scorer scorer) { return kScorerNames.at(static_cast<size_t>(scorer)); }

std::optional<Scorer> to_scorer(std::string_view name) {
  for (size_t i = 0; i < kScorerNames.size(); ++i) {
    if (kScorerNames[i] == name) return static_cast<Scorer>(i);
  }
  return std::nullopt;
}

Scorer fitting_scorer(std::span<const Problem>) { return Scorer::kContains; }

bool can_judge(Scorer, const Problem& problem) { return !problem.targets.empty(); }

Reading read_answer(Scorer, const Problem& problem, std::string_view response) {
  Reading reading;
  reading.reason = "no target occurs in the response";
  for (const std::string& target : problem.targets) {
    const size_t at = response.find(target);
    if (target.empty() || at == std::string_view::npos) continue;
    reading.score = 1;
    reading.answer = target;
    reading.begin = at;
    reading.end = at + target.size();
    reading.reason = "a target occurs in the response";
  }
  return reading;
}

}  // namespace muster::eval::answers
