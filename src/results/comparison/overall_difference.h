#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/statistics/comparison.h"
#include "results/comparison/run_comparison.h"

// The mean difference of several tasks (docs/reference/comparisons.md#the-overall-difference).
namespace muster::results {

// The comparisons of the groups, and of the tasks that none of those covers, in the order of `a`.
std::vector<const TaskComparison*> outermost_comparisons(std::span<const RunItems> a,
                                                         const std::vector<TaskComparison>& all);

// The names are those of tasks and groups. A compared group stands for its tasks.
struct OverallDifference {
  std::vector<std::string> averaged, not_averaged;
  std::optional<eval::Comparison> result;  // None if nothing is averaged.
  // Those whose p_adjusted is below 5%. They are released keys, and no sentence follows them.
  std::vector<std::string> worse, better;
  // Those that are not `worse`, but whose bits per byte have risen, as in "piqa (+1.25)".
  // A ruined model can beat a baseline that is below chance.
  std::vector<std::string> with_more_bits;

  // The figures, without a judgement. It is printable, and of bounded length.
  [[nodiscard]] std::string mean_sentence() const;
  // `verdict` is the summary's, with which the key `sentence` begins.
  [[nodiscard]] Json json(const std::string& verdict) const;
};

// `comparisons` are of compare_runs(), with the groups. None if there are fewer than two.
std::optional<OverallDifference> overall_difference(std::span<const RunItems> a,
                                                    const std::vector<TaskComparison>& comparisons);

}  // namespace muster::results
