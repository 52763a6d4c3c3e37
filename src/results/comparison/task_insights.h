#pragma once

#include <cstddef>
#include <optional>

#include "base/result.h"
#include "results/comparison/compared_task.h"
#include "results/comparison/run_comparison.h"

// What two runs' stored answers show beyond the compared metric. Only this folder uses it. All
// functions take a comparison whose documents are paired.
namespace muster::results {

bool has_choices(const pb::TaskResult& task);

// Sets `values_a` and `values_b` to the bits per byte of the right answers, or NaN where a row has
// none. It needs the texts, so it fails for someone who may not read them.
Status read_right_answer_bits(const ComparedTask& a, const ComparedTask& b,
                              const CompareSources& sources, TaskComparison& out);

// None if no question has a figure.
std::optional<RightAnswerBits> test_bits(eval::PairedValues values, int64_t left_out);

// Adds `bits` and `notes` to a task that has its adjusted p-value. `tasks` is the number of tested
// tasks. Whatever cannot be read is omitted.
void add_insights(const ComparedTask& a, const ComparedTask& b, const CompareSources& sources,
                  Insight insight, size_t tasks, TaskComparison& out);

}  // namespace muster::results
