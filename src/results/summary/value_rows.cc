#include "results/summary/value_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/printable.h"
#include "results/comparison/value_comparison.h"
#include "wire/route.h"

namespace muster::results {
namespace {

// A screen shows all values up to the first number, and otherwise the second number of them.
constexpr size_t kMaxWholeValues = 12, kWorstValues = 8;

SummaryScore::Column own_value_rows(const TaskColumn& column, const SummaryScore& row) {
  SummaryScore::Column rows{printable(column.cells.name)};
  rows.part = part_name(column.part);
  for (const std::string& note : column.cells.notes) rows.notes.push_back(printable(note, 1000));
  for (const ValueScore& own : scores_by_value(column.cells, column.scores)) {
    SummaryScore::Value& value = rows.values.emplace_back(SummaryScore::Value{
        own.value, own.documents, std::vector<SummaryScore::Cell>(row.cells.size())});
    if (row.cells.size() > 1 && printable(column.metric) != row.metric) continue;
    value.cells[0].score = own.score;
    if (row.cells.size() == 1) value.cells[0].interval = own.interval;
    if (const auto remark = column.remarks.find(own.value);
        remark != column.remarks.end() && row.cells.size() == 1)
      value.cells[0].remark = remark->second.text();
  }
  return rows;
}

void add_paired_values(const TaskComparison& task, const TaskColumn& column,
                       std::span<const TaskColumn> of_b, size_t model, double level,
                       SummaryScore::Column& rows) {
  const auto compared = compare_by_value(task, column, of_b);
  const TaskColumn* parts = find_parts(of_b, task.task_of_b, column.part);
  for (SummaryScore::Value& value : rows.values) {
    const TaskComparison& one = compared.at(value.value);
    if (!one.score_a || !one.score_b) continue;
    // As for a task, two models show the scores of their common questions.
    if (value.cells.size() == 2 || one.left_out_a() + one.changed_targets == 0)
      value.cells[0].score = one.score_a;
    value.cells[model] = {one.score_b, score_change(one, task.a_wrote_nothing ? 0 : level)};
    if (parts != nullptr && parts->remarks.contains(value.value))
      value.cells[model].remark = parts->remarks.at(value.value).never;
  }
}

void note_lost_parts(const SummaryScore& row, const SummaryScore::Column& rows, size_t model,
                     ExperimentSummary& summary) {
  if (row.cells[model].change->trend == Trend::kWorse) return;
  for (const SummaryScore::Value& value : rows.values) {
    if (const auto& change = value.cells[model].change; change && change->trend == Trend::kWorse)
      summary.models[model].lost_parts.push_back((summary.tasks.size() > 1 ? row.task + ":" : "") +
                                                 value_label(value.value));
  }
}

void note_missing_parts(const TaskColumn& column, const SummaryScore& row,
                        std::span<const PairedTasks> pairs, std::span<const TaskColumns> later,
                        ExperimentSummary& summary) {
  const auto note = [&](const std::string& why) {
    const std::string text =
        fmt::format("the {}s of {}: {}", part_name(column.part), row.task, printable(why, 300));
    if (!why.empty() && std::ranges::count(summary.missing_parts, text) == 0)
      summary.missing_parts.push_back(text);
  };
  note(column.obstacle);
  for (size_t model = 1; model <= later.size(); ++model) {
    if (!row.cells[model].change) continue;
    const TaskComparison& task =
        *std::ranges::find(*pairs[model - 1], column.task, &TaskComparison::task);
    note(why_parts_are_missing(task, column, later[model - 1]));
  }
}

// Clear losses come first, because a value with a few questions can fall far by chance.
void put_worst_first(bool lower_is_better, std::vector<SummaryScore::Value>& values) {
  const double sign = lower_is_better ? -1 : 1;
  std::ranges::stable_sort(values, {}, [&](const SummaryScore::Value& value) {
    bool is_worse = false;
    std::optional<double> least;
    for (const SummaryScore::Cell& cell : value.cells) {
      const auto figure = value.cells.size() == 1 ? cell.score
                          : cell.change           ? std::optional(cell.change->difference)
                                                  : std::nullopt;
      if (figure) least = std::min(least.value_or(sign * *figure), sign * *figure);
      is_worse |= cell.change && cell.change->trend == Trend::kWorse;
    }
    return std::tuple(!is_worse, !least, least.value_or(0), -value.questions);
  });
}

}  // namespace

Result<TaskColumns> read_model_columns(
    const ModelResult& model, const std::vector<std::string>& names, wire::Lead lead,
    const std::function<Result<AnswerSource>(const RunItems&, const std::string& task)>& open) {
  TaskColumnReader reader(names, lead);
  for (const RunItems& part : model.parts) {
    for (const pb::TaskResult& task : part.row.result().tasks()) {
      if (!reader.wants(task) || !wire::route_of(part.row.request(), task).is_upload()) continue;
      const Status added = open(part, task.task()).and_then([&](AnswerSource&& source) {
        return reader.add(std::move(source));
      });
      if (!added) MUSTER_TRY_STATUS(reader.do_without(task, added.error()));
    }
  }
  return std::move(reader).finish();
}

void add_value_rows(std::span<const TaskColumn> columns, std::span<const PairedTasks> pairs,
                    std::span<const TaskColumns> later, ExperimentSummary& summary) {
  size_t tests = 0;
  for (const TaskColumn& column : columns) tests += column.cells.groups.size() * pairs.size();
  for (const TaskColumn& column : columns) {
    const auto row = std::ranges::find(summary.tasks, printable(column.task), &SummaryScore::task);
    if (row == summary.tasks.end()) continue;
    const bool is_shown = column.part == Part::kNone || printable(column.metric) == row->metric;
    if (is_shown || !column.obstacle.empty())
      note_missing_parts(column, *row, pairs, later, summary);
    if (!is_shown) continue;
    SummaryScore::Column& rows = row->columns.emplace_back(own_value_rows(column, *row));
    bool lower_is_better = column.lower_is_better;
    for (size_t model = 1; model <= pairs.size(); ++model) {
      if (!row->cells[model].change) continue;
      const TaskComparison& task =
          *std::ranges::find(*pairs[model - 1], column.task, &TaskComparison::task);
      lower_is_better = task.lower_is_better;
      add_paired_values(task, column,
                        later.empty() ? std::span<const TaskColumn>() : later[model - 1], model,
                        kSignificance / static_cast<double>(tests), rows);
      if (column.part != Part::kNone) note_lost_parts(*row, rows, model, summary);
    }
    rows.shown = rows.values.size() <= kMaxWholeValues ? rows.values.size() : kWorstValues;
    if (rows.shown < rows.values.size()) put_worst_first(lower_is_better, rows.values);
  }
}

}  // namespace muster::results
