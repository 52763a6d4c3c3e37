#pragma once

#include <functional>
#include <span>
#include <string>

#include "base/result.h"
#include "host/judge/judge_model.h"
#include "host/scores/response_set.h"

// Grades responses with a language model, and tests it (docs/reference/answers.md#the-judge).
namespace muster::host {

struct Judging {
  AskJudge ask;
  std::string rubric{};  // May be empty.
  // Gets what the user should know before the judge has finished. It may quote a reply.
  std::function<void(const std::string&)> on_news{};
  bool hides_images = false;  // Otherwise a judge with a rubric gets what the model saw.
};

// A JudgeGrader. It asks for the controls and the first texts, and then for the rest. Equal prompts
// are asked once. kUnsupported: a problem has no target, and there is no rubric, or the judge needs
// images that the set lacks. Other errors are those of `judging.ask` and eval::ImagePreparer.
Result<GradedSet> grade_by_judge(const Judging& judging, const ResponseSet& set,
                                 std::span<const Sample> samples, const GradedSet* by_rules);

// Repeats the task's grading by rules+judge with other readings of the rules, without asking the
// judge. `stored` has one item per sample. kUnsupported: it has no verdict on one of their misses.
Result<GradedSet> grade_by_stored_verdicts(const pb::TaskResult& task, const pb::ItemScores& stored,
                                           std::span<const Sample> samples,
                                           const GradedSet& by_rules);

// The error for questions that a judge could only guess about. `where` names them.
Error judge_needs_rubric(const std::string& where);

}  // namespace muster::host
