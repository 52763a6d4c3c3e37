#pragma once

#include <map>
#include <span>
#include <string>

#include "results/comparison/run_comparison.h"
#include "results/task_columns.h"

namespace muster::results {

// The comparison of a task on the rows with each value of one of A's columns. `column` is of that
// task in A. There is an entry for each of its values. One has no `result` if the task has none, or
// if B lacks all those rows. It takes linear time.
//
// If the groups have scores of their own, `of_b` must have the same parts of B.
std::map<std::string, TaskComparison> compare_by_value(const TaskComparison& task,
                                                       const TaskColumn& column,
                                                       std::span<const TaskColumn> of_b);

// The TaskColumn::obstacle that keeps compare_by_value() from using the column, or nothing.
std::string why_parts_are_missing(const TaskComparison& task, const TaskColumn& column,
                                  std::span<const TaskColumn> of_b);

}  // namespace muster::results
