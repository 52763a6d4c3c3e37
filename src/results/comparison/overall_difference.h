#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/statistics/comparison.h"
#include "results/comparison/run_comparison.h"

// One verdict on several tasks (docs/reference/comparisons.md#the-overall-difference).
namespace muster::results {

// The comparisons of the groups, and of the tasks that none of those covers, in the order of `a`.
std::vector<const TaskComparison*> outermost_comparisons(std::span<const RunItems> a,
                                                         const std::vector<TaskComparison>& all);

// The names are those of tasks and groups. A compared group stands for its tasks.
struct OverallDifference {
  std::vector<std::string> averaged, not_averaged;
  std::optional<eval::Comparison> result;  // None if nothing is averaged.
  // Those that have clearly changed. The last list has metrics of unknown direction.
  std::vector<std::string> worse, better, changed;
  // Those that are not `worse`, but whose bits per byte have clearly risen, as in "piqa (+1.25)".
  // A ruined model can beat a baseline that is below chance.
  std::vector<std::string> with_more_bits;

  [[nodiscard]] std::string sentence() const;  // Printable, and of bounded length.
  [[nodiscard]] Json json() const;
};

// `comparisons` are of compare_runs(), with the groups. None if there are fewer than two.
std::optional<OverallDifference> overall_difference(std::span<const RunItems> a,
                                                    const std::vector<TaskComparison>& comparisons);

}  // namespace muster::results
