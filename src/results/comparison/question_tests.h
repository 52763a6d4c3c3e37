#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"
#include "results/comparison/compared_task.h"
#include "results/comparison/run_comparison.h"

// Tests two runs' values on their paired documents, with the question as the unit. Only this folder
// uses it.
namespace muster::results {

// Sets `questions` and what depends on it, once the documents are paired. It reads the texts only
// if a question may repeat. It fails if many do, and the texts cannot be read.
Status find_repeated_questions(const ComparedTask& a, const ComparedTask& b,
                               const CompareSources& sources, Insight insight, TaskComparison& out);

// The number of a run's documents up to the last that is paired.
size_t documents_needed(const TaskComparison& paired, size_t DocumentPair::*side);

// The entry of `documents` for each pair.
std::vector<double> values_by_pair(const TaskComparison& paired,
                                   const std::vector<double>& documents,
                                   size_t DocumentPair::*side);

// Sets the metric's name, direction and range. Either metric may be null.
void describe_metric(const pb::TaskResult& task, const pb::Metric* of_a, const pb::Metric* of_b,
                     TaskComparison& out);

// Sets `tested` from `values_a` and `values_b`. With `skips_unknown`, a pair is left out if a value
// is not finite, and the result is the number of those.
int64_t average_by_question(TaskComparison& out, bool skips_unknown = false);

// Sets `result` from `tested`, and the scores that are not yet known or not about those values.
// Without `may_resample`, it takes linear time.
Status test_questions(TaskComparison& out, bool may_resample = true);

}  // namespace muster::results
