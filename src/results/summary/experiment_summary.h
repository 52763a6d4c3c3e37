#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/statistics/interval.h"
#include "results/summary/model_result.h"

// The scores of an experiment's models, and how each differs from the first
// (docs/reference/comparisons.md#the-summary). It is pure, and all its texts are printable.
namespace muster::results {

// From the first model to another, on the questions that both answered.
struct ScoreChange {
  double difference = 0;                     // In the score's unit.
  std::optional<eval::Interval> interval{};  // 95%, without a correction.
  Trend trend = Trend::kUnclear;
  std::optional<double> loss_ratio{};  // Of the loss on the right answers. 2: it has doubled.
  bool has_far_higher_loss = false;    // It has clearly risen by half or more.
  bool is_at_floor = false;  // It would be clear, but the higher score is not above the floor.

  // Its interval excludes 0, but it is not clear after the correction for all tests.
  [[nodiscard]] bool may_be_chance() const {
    return trend == Trend::kUnclear && interval && (interval->low > 0 || interval->high < 0);
  }
};

// A task, a group that stands for its tasks, or the mean of those. A KL divergence is no score.
struct SummaryScore {
  struct Cell {
    std::optional<double> score{};  // None if the model has no final score by this metric.
    std::optional<ScoreChange> change{};
    std::optional<eval::Interval> interval{};  // 95%. Only of a value, if there is one model.
    std::string remark{};                      // Only of a label or a tool, as in PartRemark.
  };

  // The task's rows that have one value in a column of --group_by, or one label, field or tool.
  // Users call that a group.
  struct Value {
    std::string value;  // Not yet printable().
    int64_t questions = 0;
    std::vector<Cell> cells{};
  };
  struct Column {
    std::string name;
    std::vector<std::string> notes{};
    std::vector<Value> values{};  // If a screen has no room for all, the worst come first.
    std::string part{};           // As part_name(). Empty for a user's column.
    size_t shown = 0;             // The number that a screen shows.
  };
  std::string task, metric;
  bool is_share = false;      // The scores lie between 0 and 1, and higher is better.
  bool is_at_chance = false;  // The first model is not clearly better than guessing.
  std::vector<Cell> cells{};  // By model.
  std::vector<Column> columns{};
};

struct ExperimentSummary {
  struct Model {
    std::string name;
    std::string state{};  // ModelResult::unfinished_state().
    // None for the first model, and if either model is unfinished, a task could not be paired, or
    // the first wrote nothing.
    std::optional<Trend> trend{};
    Json variant{};                            // As in ModelResult.
    std::vector<std::string> wrote_nothing{};  // The tasks with only white space.
    // The labels, fields and tools that have clearly fallen, although their task has not.
    std::vector<std::string> lost_parts{};
    std::vector<std::string> with_other_targets{};  // The tasks that need a new baseline.
  };
  std::vector<Model> models;
  std::vector<SummaryScore> tasks;
  std::optional<SummaryScore> mean;       // Of the tasks that are shares, if there are several.
  std::vector<std::string> warnings;      // Each says why a score may mislead.
  std::vector<std::string> variations{};  // Sentences on what the experiment has varied.
  // The rows that could not be read, such as "the labels of tickets: REASON".
  std::vector<std::string> missing_parts{};

  // Whether there are two models, and some task has their loss ratio.
  [[nodiscard]] bool has_losses() const;
};

// The change is clear if its p-value is below `level`. The comparison has both scores.
ScoreChange score_change(const TaskComparison& one, double level);

// compare_runs() of the first model and a later one, with the groups.
using PairedTasks = Result<std::vector<TaskComparison>>;

// `pairs` has an entry for each model after the first (checked). An error in it becomes a warning.
// With `only_paired`, the tasks are those of `pairs`, because the user has selected them.
ExperimentSummary summarize(std::span<const ModelResult> models, std::span<const PairedTasks> pairs,
                            wire::Lead lead, bool only_paired = false);

// Gives each comparison the trend of its row. `summary` is of two models, with these as their pair.
void adopt_trends(const ExperimentSummary& summary, std::span<TaskComparison> comparisons);

}  // namespace muster::results
