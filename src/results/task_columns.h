#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "results/answer_row.h"
#include "results/column_scores.h"
#include "wire/results/leading_metric.h"

// Reads the groups of one model's tasks: the columns of --group_by, and the parts of task_parts.h.
namespace muster::results {

// What the groups of a column are, unless they are the values of --group_by.
enum class Part : uint8_t { kNone, kLabel, kField, kTool, kNamedScore };

// "label", "field", "tool" or "score", which is also the name of such a column.
const char* part_name(Part part);

// What went wrong most often with a label or a tool.
struct PartRemark {
  std::string never{};  // "never answered" or "never called", if that is so.
  std::string miss{};   // Such as "4 taken for billing". It is printable.

  [[nodiscard]] std::string text() const {
    return never + (never.empty() || miss.empty() ? "" : "; ") + miss;
  }
};

// The texts that have one label as their target, and give another, the same or none.
struct Confusion {
  std::string target, answer;  // The second is empty for none.
  std::vector<size_t> items{};
};

// One column of one task.
struct TaskColumn {
  std::string task, metric;
  ColumnCells cells;
  std::vector<double> scores;  // By document, as scores_by_value() takes them.
  bool lower_is_better = false;
  Part part = Part::kNone;
  std::map<std::string, PartRemark> remarks{};  // By group. Some may have none.
  std::vector<Confusion> confusions{};          // Only for labels that rules have read.
  std::string obstacle{};  // Why the task's parts could not be read. There are no groups then.
};
using TaskColumns = std::vector<TaskColumn>;

class TaskColumnReader {
 public:
  // `names` are as for read_column(). `lead` chooses each task's metric.
  TaskColumnReader(std::vector<std::string> names, wire::Lead lead);

  // Whether the task may have a group, so that add() needs it.
  [[nodiscard]] bool wants(const pb::TaskResult& task) const;
  // Takes the error of opening or adding a task. If its texts are deleted or restricted, and no
  // column was named, the task gets a column with that obstacle. Otherwise it returns the error.
  Status do_without(const pb::TaskResult& task, const Error& error);

  // Reads all items of the task, and its answers if it has parts or one of the columns.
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

// The column with these parts of the task, or null.
const TaskColumn* find_parts(std::span<const TaskColumn> columns, const std::string& task,
                             Part part);

// Appends a task's parts to its columns. They replace a column that has their name and groups.
void join_parts(TaskColumns parts, TaskColumns& columns);

// A document's score in one group of a column, where a field or a tool has a score of its own. None
// if the document is not in the group.
std::optional<double> score_in_group(const TaskColumn& column, size_t group, size_t document);

// The schema TaskPart of docs/openapi.json.
Json task_part_json(const TaskColumn& column);

// The results file's `muster.group_by`, or null if there is no column.
Json task_columns_json(std::span<const TaskColumn> columns);

}  // namespace muster::results
