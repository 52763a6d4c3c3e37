#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "results/answer_row.h"
#include "results/column_scores.h"
#include "wire/results/leading_metric.h"

// Reads the columns of --group_by from the tasks of one model.
namespace muster::results {

// One column of one task.
struct TaskColumn {
  std::string task, metric;
  ColumnCells cells;
  std::vector<double> scores;  // By document, as scores_by_value() takes them.
  bool lower_is_better = false;
};
using TaskColumns = std::vector<TaskColumn>;

class TaskColumnReader {
 public:
  // `names` are as for read_column(). `lead` chooses each task's metric.
  TaskColumnReader(std::vector<std::string> names, wire::Lead lead);

  // Reads all items of the task, and its answers if it has one of the columns.
  // kUnsupported: a column has too many values. Other errors are those of the cursor.
  Status add(AnswerSource source);

  // The tasks that have one of the columns, but no score.
  [[nodiscard]] const std::vector<std::string>& unscored() const { return unscored_; }

  // kNotFound: no task has one of the columns.
  Result<TaskColumns> finish() &&;

 private:
  std::vector<std::string> names_, unscored_;
  wire::Lead lead_;
  std::map<std::string, std::string> missing_;  // The columns not found so far, and why.
  TaskColumns found_;
};

// The results file's `muster.group_by`, or null if there is no column.
Json task_columns_json(std::span<const TaskColumn> columns);

}  // namespace muster::results
