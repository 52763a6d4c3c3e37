#include "results/task_columns.h"

#include <limits>
#include <utility>

#include "eval/metric.h"

namespace muster::results {
namespace {

// A document with a text that failed or was not graded gets NaN.
Result<std::vector<double>> scores_of_documents(AnswerSource source, const std::string& metric) {
  std::vector<double> scores;
  MUSTER_TRY_STATUS(
      read_answer_rows(std::move(source), metric, [&](const AnswerDocument& document) {
        std::vector<double> samples;
        for (const AnswerRow& row : document.samples)
          samples.push_back(row.score.value_or(std::numeric_limits<double>::quiet_NaN()));
        scores.push_back(eval::mean(samples));
      }));
  return scores;
}

}  // namespace

TaskColumnReader::TaskColumnReader(std::vector<std::string> names, wire::Lead lead) : lead_(lead) {
  for (std::string& name : names) {
    if (missing_.emplace(name, "the run has no benchmark file").second)
      names_.push_back(std::move(name));
  }
}

Status TaskColumnReader::add(AnswerSource source) {
  const std::string task = source.task.task;
  std::vector<ColumnCells> columns;
  for (const std::string& name : names_) {
    auto column = read_column(source.task.items, name, source.task.num_fewshot > 0);
    if (column) {
      columns.push_back(*std::move(column));
      missing_.erase(name);
    } else if (column.error().code != Code::kNotFound) {
      return fail(column.error().in(task));
    } else if (missing_.contains(name)) {
      missing_[name] = column.error().message +
                       ". To add a column of the file, repeat 'muster run' with --group_by";
    }
  }
  if (columns.empty()) return {};
  const pb::Metric* leading = wire::leading_metric(source.result, lead_);
  if (leading == nullptr) {
    unscored_.push_back(task);
    return {};
  }
  const std::string metric = leading->name();
  const bool lower_is_better = leading->traits().lower_is_better();
  MUSTER_TRY(const auto scores, scores_of_documents(std::move(source), metric));
  for (ColumnCells& column : columns) {
    if (column.values.size() != scores.size())
      return fail(Code::kDataLoss, "--group_by: the documents of " + task + " lack ids");
    found_.push_back({task, metric, std::move(column), scores, lower_is_better});
  }
  return {};
}

Result<TaskColumns> TaskColumnReader::finish() && {
  if (missing_.empty()) return std::move(found_);
  return fail(Code::kNotFound, "--group_by: " + missing_.begin()->second);
}

Json task_columns_json(std::span<const TaskColumn> columns) {
  Json json;
  for (const TaskColumn& column : columns) {
    Json& entry = json[column.task][column.cells.name] = {{"metric", column.metric}};
    for (const ValueScore& score : scores_by_value(column.cells, column.scores))
      entry["values"].push_back(value_score_json(score));
    if (!column.cells.notes.empty()) entry["notes"] = column.cells.notes;
  }
  return json;
}

}  // namespace muster::results
