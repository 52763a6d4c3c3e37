#include "results/ranking_view.h"

#include <algorithm>
#include <utility>

#include "results/score_interval.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"

namespace muster::results {
namespace {

Json viewed_row_json(const Ranking::Row& row, bool with_size, bool with_differences) {
  const auto paired = [&](std::optional<double> value) {
    return with_differences && value ? Json(*value) : Json();
  };
  return {{"index", row.index},
          {"variant", describe_variant(row.variant)},
          {"bytes", with_size ? Json(row.bytes) : Json()},
          {"value", row.score.metric.value()},
          {"n", wire::document_count(row.score.task)},
          {"interval", score_bounds_json(row.score)},
          {"is_baseline", row.is_baseline},
          {"difference", paired(row.difference)},
          {"difference_interval", with_differences ? bounds_json(row.interval) : Json()},
          {"flipped", paired(row.flipped())},
          {"changed", paired(row.changed)}};
}

}  // namespace

void keep_named_tasks(std::set<std::string> names, pb::JobResult& result) {
  for (const pb::GroupResult& group : result.groups()) {  // Parents precede their children.
    if (names.contains(group.group()))
      names.insert(group.children().begin(), group.children().end());
  }
  const auto keep = [&](auto& entries, auto name_of) {
    entries.erase(std::remove_if(entries.begin(), entries.end(),
                                 [&](const auto& one) { return !names.contains(name_of(one)); }),
                  entries.end());
  };
  keep(*result.mutable_tasks(), [](const pb::TaskResult& task) { return task.task(); });
  keep(*result.mutable_groups(), [](const pb::GroupResult& group) { return group.group(); });
}

Json bounds_json(const std::optional<eval::Interval>& interval) {
  return interval ? Json{{"low", interval->low}, {"high", interval->high}} : Json();
}

Json score_bounds_json(const MainScore& score) {
  const auto interval = interval_of(score.task, score.metric);
  if (!interval || wire::count_of(pb::MISS_NOT_GRADED, score.task) > 0) return nullptr;
  return bounds_json(interval->wide);
}

std::string undecided_note(const Ranking::Task& task) {
  const auto may_be_equal = [](const Ranking::Row& row) {
    return row.is_baseline || (row.interval && row.interval->low <= 0 && row.interval->high >= 0);
  };
  if (task.rows.size() < 2 || !std::ranges::all_of(task.rows, may_be_equal)) return "";
  return "Every interval includes 0, so these " +
         std::to_string(wire::document_count(task.baseline().score.task)) +
         " items cannot tell any run from the baseline.";
}

Json ranked_tasks_json(const Ranking& ranking, bool with_differences) {
  Json tasks = Json::array();
  for (const Ranking::Task& task : ranking.tasks) {
    Json rows = Json::array(), notes = Json::array();
    for (const Ranking::Row& row : task.rows)
      rows.push_back(viewed_row_json(row, ranking.is_quantized, with_differences));
    if (std::string note = undecided_note(task); with_differences && !note.empty())
      notes.push_back(std::move(note));
    tasks.push_back({{"task", task.name},
                     {"metric", task.metric},
                     {"higher_is_better", !task.lower_is_better},
                     {"rows", std::move(rows)},
                     {"notes", std::move(notes)}});
  }
  return tasks;
}

}  // namespace muster::results
