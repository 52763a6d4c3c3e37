#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/statistics/interval.h"
#include "results/comparison/drop_limits.h"
#include "results/comparison/run_comparison.h"

// Decides whether a new run may replace a baseline (docs/reference/comparisons.md#the-gate).
// Whatever cannot be checked fails.
namespace muster::results {

struct GateRule {
  DropLimits limits;
  std::string task{};           // A task or a group. Empty: every task of the baseline.
  bool follows_leading = true;  // False if the user has chosen the metric.
};

struct TaskGate {
  std::string task, metric;
  double max_drop = 0;
  // By how much the new score is worse, in whichever direction that is. Negative: it is better.
  std::optional<double> drop{};
  std::optional<eval::Interval> interval{};  // 95%, of `drop`.
  // The interval is wider than the limit on either side, and does not settle the matter.
  bool has_too_few_questions = false;
  std::vector<std::string> failures{};  // Phrases for a person.
  int64_t enough_questions = 0;  // If there are too few: about how many would do. 0: unknown.
};

struct Gate {
  double max_drop = 0;                // Of the tasks without a limit of their own.
  std::vector<std::string> failures;  // Those of a whole run.
  std::vector<TaskGate> tasks;
  std::vector<std::string> warnings{};  // They name the tasks whose limit no score can exceed.

  [[nodiscard]] bool has_passed() const;
  // Every failure with its task, those of whole runs first.
  [[nodiscard]] std::vector<std::string> all_failures() const;
};

// `comparisons` are those of compare_runs(base, changed), with the groups.
// kInvalidArgument: a limit names no task, or none of the scores that it checks can exceed it.
Result<Gate> check_gate(std::span<const RunItems> base, std::span<const RunItems> changed,
                        const std::vector<TaskComparison>& comparisons, const GateRule& rule);

Json gate_json(const Gate& gate);

}  // namespace muster::results
