#include "results/task_columns.h"

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <utility>

#include "eval/files/documents.h"
#include "eval/files/table.h"
#include "eval/metric.h"
#include "eval/questions/question_key.h"
#include "results/task_parts.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"

namespace muster::results {
namespace {

// A document with a text that failed or was not graded gets NaN.
Result<std::vector<double>> scores_of_documents(AnswerSource source, const std::string& metric,
                                                PartCounter& parts) {
  std::vector<double> scores;
  const eval::ItemList items = source.task.items;
  const bool has_labels = source.result.target_kind() == pb::TARGET_KIND_LABELS;
  const bool has_calls = source.result.target_kind() == pb::TARGET_KIND_CALLS;
  MUSTER_TRY_STATUS(
      read_answer_rows(std::move(source), metric, [&](const AnswerDocument& document) {
        const AnswerRow& first = document.samples.front();
        // A served model answers a file's choices with letters.
        const Json listed = has_labels && first.is_generated
                                ? get_or_null(items[first.item].doc, "choices")
                                : Json();
        const auto choices = eval::files::texts_of(listed).value_or(std::vector<std::string>());
        parts.begin_document(
            first.target, choices,
            has_calls ? eval::files::tool_defaults_of_row(items[first.item].doc) : "");
        std::vector<double> samples;
        for (const AnswerRow& row : document.samples) {
          samples.push_back(row.score.value_or(std::numeric_limits<double>::quiet_NaN()));
          pb::Grade grade = row.grade;
          if (row.pick) grade.set_answer(row.response);
          parts.add_text(row.item, row.response, grade, samples.back(), row.calls);
        }
        scores.push_back(eval::mean(samples));
      }));
  return scores;
}

// lm-eval's exact_match has no parts, unless the task has choices.
PartKinds part_kinds_of(const pb::TaskResult& task, wire::Lead lead) {
  if (lead != wire::Lead::kScorer && wire::scorer_metric(task.metrics()) != nullptr) return {};
  return {.kind = task.target_kind(),
          .is_by_rules = task.grading().kind() == pb::GradingInfo::RULES,
          .has_named_scores = task.grading().has_named_scores()};
}

}  // namespace

TaskColumnReader::TaskColumnReader(std::vector<std::string> names, wire::Lead lead) : lead_(lead) {
  for (std::string& name : names) {
    if (missing_.emplace(name, "the run has no benchmark file").second)
      names_.push_back(std::move(name));
  }
}

bool TaskColumnReader::wants(const pb::TaskResult& task) const {
  return !names_.empty() || part_kinds_of(task, lead_).any();
}

Status TaskColumnReader::do_without(const pb::TaskResult& task, const Error& error) {
  const bool is_lasting = error.code == Code::kPermission || error.code == Code::kNotFound ||
                          error.code == Code::kUnsupported;
  if (!names_.empty() || !is_lasting) return fail(error);
  const PartKinds kinds = part_kinds_of(task, lead_);
  TaskColumn missing{.task = task.task(), .metric = "", .cells = {}, .scores = {}};
  missing.obstacle = error.message;
  for (const Part part :
       {kinds.of_targets(), kinds.has_named_scores ? Part::kNamedScore : Part::kNone}) {
    missing.part = part;
    missing.cells.name = part_name(part);
    if (part != Part::kNone) found_.push_back(missing);
  }
  return {};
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
  const PartKinds kinds = part_kinds_of(source.result, lead_);
  if (columns.empty() && !kinds.any()) return {};
  const pb::Metric* leading = wire::leading_metric(source.result, lead_);
  if (leading == nullptr) {
    unscored_.push_back(task);
    return {};
  }
  const std::string metric = leading->name();
  const bool lower_is_better = leading->traits().lower_is_better();
  std::vector<uint64_t> questions;
  const std::vector<size_t> starts = document_starts(source.task, source.result);
  for (size_t i = 0; kinds.any() && i + 1 < starts.size(); ++i)
    questions.push_back(
        eval::question_key(source.task.items[starts[i]], source.task.num_fewshot > 0));
  PartCounter counter(kinds);
  MUSTER_TRY(const auto scores, scores_of_documents(std::move(source), metric, counter));
  for (ColumnCells& column : columns) {
    if (column.values.size() != scores.size())
      return fail(Code::kDataLoss, "--group_by: the documents of " + task + " lack ids");
    found_.push_back({task, metric, std::move(column), scores, lower_is_better});
  }
  TaskColumns parts = std::move(counter).finish(
      {.task = task, .metric = metric, .cells = {}, .scores = scores}, questions);
  for (const TaskColumn& column : parts) missing_.erase(column.cells.name);
  join_parts(std::move(parts), found_);
  return {};
}

Result<TaskColumns> TaskColumnReader::finish() && {
  if (missing_.empty()) return std::move(found_);
  return fail(Code::kNotFound, "--group_by: " + missing_.begin()->second);
}

const char* part_name(Part part) {
  constexpr std::array kNames{"", "label", "field", "tool", "score"};
  return kNames.at(static_cast<size_t>(part));
}

const TaskColumn* find_parts(std::span<const TaskColumn> columns, const std::string& task,
                             Part part) {
  const auto found = std::ranges::find_if(
      columns, [&](const TaskColumn& one) { return one.task == task && one.part == part; });
  return found == columns.end() ? nullptr : &*found;
}

void join_parts(TaskColumns parts, TaskColumns& columns) {
  const auto groups_of = [](const TaskColumn& column) {
    return std::set(column.cells.groups.begin(), column.cells.groups.end());
  };
  for (TaskColumn& own : parts) {
    const auto same = std::ranges::find_if(columns, [&](const TaskColumn& other) {
      return other.task == own.task && other.cells.name == own.cells.name;
    });
    if (same != columns.end() && own.part == Part::kLabel && groups_of(*same) == groups_of(own)) {
      *same = std::move(own);
      continue;
    }
    if (same != columns.end()) own.cells.name += " (2)";
    columns.push_back(std::move(own));
  }
}

std::optional<double> score_in_group(const TaskColumn& column, size_t group, size_t document) {
  const ColumnCells& cells = column.cells;
  if (document >= cells.values.size()) return std::nullopt;
  const auto place = std::ranges::find(cells.values[document], group);
  if (place == cells.values[document].end()) return std::nullopt;
  if (cells.own_scores.empty()) return column.scores.at(document);
  return cells.own_scores[document][static_cast<size_t>(place - cells.values[document].begin())];
}

Json task_part_json(const TaskColumn& column) {
  const wire::MetricName name = wire::split_metric_name(column.metric);
  Json json{{"part", part_name(column.part)},
            {"metric", name.metric},
            {"filter", name.filter},
            {"notes", column.cells.notes},
            {"items", task_columns_json({&column, 1})[column.task][column.cells.name]["values"]},
            {"confusions", Json::array()}};
  for (Json& value : json["items"]) value["key"] = group_key(value["value"].get<std::string>());
  for (const Confusion& cell : column.confusions) {
    json["confusions"].push_back({{"cell", json["confusions"].size()},
                                  {"target", cell.target},
                                  {"answer", cell.answer.empty() ? Json() : Json(cell.answer)},
                                  {"count", cell.items.size()}});
  }
  return json;
}

Json task_columns_json(std::span<const TaskColumn> columns) {
  Json json;
  for (const TaskColumn& column : columns) {
    if (!column.obstacle.empty()) continue;
    Json& entry = json[column.task][column.cells.name] = {{"metric", column.metric}};
    for (const ValueScore& score : scores_by_value(column.cells, column.scores)) {
      entry["values"].push_back(value_score_json(score));
      if (column.remarks.contains(score.value))
        entry["values"].back()["remark"] = column.remarks.at(score.value).text();
    }
    if (column.part != Part::kNone) entry["part"] = part_name(column.part);
    if (!column.cells.notes.empty()) entry["notes"] = column.cells.notes;
  }
  return json;
}

}  // namespace muster::results
