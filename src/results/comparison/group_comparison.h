#pragma once

#include <span>
#include <vector>

#include "results/comparison/run_comparison.h"

namespace muster::results {

// Each group of A over the questions of all its tasks, without adjusted p-values. A group is left
// out unless all its tasks were tested by one of its metrics, and both runs' scores of it are the
// mean over its documents, or both the mean over its tasks.
std::vector<TaskComparison> compare_groups(std::span<const RunItems> a, std::span<const RunItems> b,
                                           const std::vector<TaskComparison>& tasks);

}  // namespace muster::results
