#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "results/comparison/run_comparison.h"

// The parts of `muster compare --json` (docs/reference/comparisons.md).
namespace muster::results {

// The name that the user has given the jobs of one command, or empty. There is at least one job.
std::string name_of_parts(std::span<const RunItems> parts);

// Describes one side by its first job.
Json compared_side_json(std::span<const RunItems> parts);

const char* trend_key(Trend trend);
Json comparison_json(const TaskComparison& one);
Json bits_json(const RightAnswerBits& bits);

// What changes how to read either run's scores of the compared tasks. Each line names its runs.
std::vector<std::string> compared_warnings(std::span<const RunItems> a, std::span<const RunItems> b,
                                           const std::vector<TaskComparison>& comparisons);

}  // namespace muster::results
