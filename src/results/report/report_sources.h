#pragma once

#include <string>
#include <vector>

#include "results/comparison/run_comparison.h"
#include "results/ranking/ranking.h"
#include "results/ranking/ranking_pairs.h"

namespace muster::results {

// What a report is made from. It reads with its writer's rights, and so holds nothing else.
struct ReportSources {
  std::vector<RankedRun> runs;  // At least one.
  PairRuns pair;
  OpenAnswers answers;
  wire::Lead lead = wire::Lead::kScorer;
  // What `muster compare` has found for two runs. If there are any, they replace the differences of
  // the ranking, and `pair` returns them.
  std::vector<TaskComparison> comparisons{};
  std::string gate{};  // The outcome of --max_drop as the terminal shows it, or empty.
  Json summary{};      // From summary_json().
  std::vector<std::string>
      labels{};  // By run. Without them, a run has its own name or its model's.
};

}  // namespace muster::results
