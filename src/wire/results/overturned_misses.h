#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"

// What the judge of rules+judge has done to the rules' score (docs/reference/answers.md#controls).
namespace muster::wire {

// The rules' own score, and the wrong controls that the judge accepted. A warning comes first.
// Empty without `rules_score`, which other scorers and releases before 7 lack.
std::vector<std::string> overturned_misses_in_words(const pb::JudgeCheck& check);
// Whether the first of those lines is a warning.
bool may_have_overturned_wrongly(const pb::JudgeCheck& check);

// The counts of all tasks that have `rules_score`, and its mean over their texts.
pb::JudgeCheck summed_judge_checks(const pb::JobResult& result);

}  // namespace muster::wire
