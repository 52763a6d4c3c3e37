#pragma once

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "results/comparison/run_comparison.h"

// Makes runs comparable that different editions of the rules have scored.
namespace muster::results {

// Whether rules have scored both sides, and not all tasks by the same edition.
bool differ_in_rules_edition(std::span<const RunItems> a, std::span<const RunItems> b);

// Whether an edition without controls has scored an upload, so that a comparison lacks its floor.
bool lacks_floors_of_files(std::span<const RunItems> parts);

// The tasks that another edition than the current one has scored.
std::vector<std::string> tasks_of_other_editions(const pb::JobRow& run);

// Replaces a task's muster_acc in the run's row, and returns the scores of its items. On an error
// the row is unchanged.
using RegradeTask = std::function<Result<pb::ItemScores>(const std::string& task)>;

struct Regrading {
  bool has_changed = false;
  // These tasks keep their scores, so a comparison refuses them.
  std::vector<std::pair<std::string, Error>> failures{};
};

// Scores the tasks of other editions by the current one, in memory. The only error is an
// interruption.
Result<Regrading> regrade_other_editions(RunItems& run, const RegradeTask& regrade);

}  // namespace muster::results
