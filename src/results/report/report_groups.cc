#include "results/report/report_groups.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/printable.h"
#include "results/task_columns.h"
#include "wire/results/document_count.h"

namespace muster::results {
namespace {

// The `group_by` of the task's row in the summary, or null.
const Json& summarized_columns(const Json& summary, const std::string& task) {
  static const Json kNone;
  for (const Json& row : get_or_null(summary, "tasks")) {
    if (row.at("task") == printable(task)) return get_or_null(row, "group_by");
  }
  return kNone;
}

Result<TaskColumns> read_side_columns(const ReportSources& sources, const ReportedSide& side,
                                      std::vector<std::string> names) {
  MUSTER_TRY(AnswerSource source, sources.answers(side.run, side.task));
  TaskColumnReader reader(std::move(names), sources.lead);
  MUSTER_TRY_STATUS(reader.add(std::move(source)));
  return std::move(reader).finish();
}

// By group and then by place, the scores of the sides that have the question in that group.
using ScoresByGroup = std::map<std::string, std::map<size_t, std::vector<double>>>;

void add_side_scores(const TaskColumn& column, const ReportedSide& side, ScoresByGroup& scores) {
  for (const auto& [document, place] : side.places) {
    if (document >= column.cells.values.size()) continue;
    for (const size_t group : column.cells.values[document])
      scores[column.cells.groups[group]][place].push_back(
          score_in_group(column, group, document).value_or(0));
  }
}

Json reported_group_json(const TaskColumn& column, const std::string& value,
                         const std::map<size_t, std::vector<double>>& scores) {
  Json places = Json::array(), wrong = Json::array(), changed = Json::array();
  for (const auto& [place, of_sides] : scores) {
    const auto [lowest, highest] = std::ranges::minmax(of_sides);
    places.push_back(place);
    if (lowest < 1) wrong.push_back(place);
    if (lowest < highest) changed.push_back(place);
  }
  Json group{{"column", printable(column.cells.name)},
             {"key", group_key(value)},
             {"places", std::move(places)}};
  if (!column.cells.own_scores.empty())
    group.update({{"wrong", std::move(wrong)}, {"changed", std::move(changed)}});
  return group;
}

void add_reported_confusions(const TaskColumn& labels, const ReportedSide& side, size_t samples,
                             Json& task) {
  task["confusions"] = task_part_json(labels)["confusions"];
  for (size_t cell = 0; cell < labels.confusions.size(); ++cell) {
    std::set<size_t> places;
    for (const size_t item : labels.confusions[cell].items) {
      if (const auto found = side.places.find(item / samples); found != side.places.end())
        places.insert(found->second);
    }
    task["confusions"][cell]["places"] = places;
  }
}

}  // namespace

Status add_reported_groups(const ReportSources& sources, const std::vector<ReportedSide>& sides,
                           Json& task) {
  task["groups"] = Json::array();
  const Json& shown = summarized_columns(sources.summary, sides.front().task);
  if (shown.empty()) return {};
  std::vector<std::string> names;
  for (const Json& column : shown) {
    if (!column.contains("part")) names.push_back(column.at("column").get<std::string>());
  }
  MUSTER_TRY(const TaskColumns columns,
             read_side_columns(sources, sides.front(), std::move(names)));
  std::vector<ScoresByGroup> scores(columns.size());
  const auto has_own_scores = [](const TaskColumn& column) {
    return !column.cells.own_scores.empty();
  };
  for (size_t i = 0; i < columns.size(); ++i) add_side_scores(columns[i], sides.front(), scores[i]);
  for (size_t side = 1; side < sides.size() && std::ranges::any_of(columns, has_own_scores);
       ++side) {
    MUSTER_TRY(const TaskColumns others, read_side_columns(sources, sides[side], {}));
    for (size_t i = 0; i < columns.size(); ++i) {
      const TaskColumn* other = find_parts(others, sides[side].task, columns[i].part);
      if (other != nullptr && has_own_scores(columns[i]))
        add_side_scores(*other, sides[side], scores[i]);
    }
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    for (const auto& [value, by_place] : scores[i])
      task["groups"].push_back(reported_group_json(columns[i], value, by_place));
    if (sides.size() > 1 || columns[i].confusions.empty()) continue;
    const auto& results = sources.runs[sides.front().run].row.result().tasks();
    const auto samples = wire::items_per_document(
        *std::ranges::find(results, sides.front().task, &pb::TaskResult::task));
    add_reported_confusions(columns[i], sides.front(), std::max<size_t>(samples, 1), task);
  }
  return {};
}

}  // namespace muster::results
