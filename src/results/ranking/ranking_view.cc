#include "results/ranking/ranking_view.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "results/ranking/ranking_columns.h"
#include "wire/results/document_count.h"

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
          {"interval", bounds_json(score_bounds(row.score))},
          {"is_baseline", row.is_baseline},
          {"difference", paired(row.difference)},
          {"difference_interval", with_differences ? bounds_json(row.interval) : Json()},
          {"flipped", paired(row.flipped())},
          {"changed", paired(row.changed)}};
}

Json viewed_divergence_json(const Ranking::Row& row) {
  if (!row.divergence) return nullptr;
  return {{"model", printable(row.model)},
          {"value", row.divergence->mean},
          {"interval", bounds_json(row.divergence->interval)},
          {"is_lower_bound", row.divergence->is_lower_bound},
          {"same_top_token", row.divergence->same_top_token},
          {"tokens", row.divergence->tokens}};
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

Json ranked_tasks_json(const Ranking& ranking, bool with_differences) {
  Json tasks = Json::array();
  for (const Ranking::Task& task : ranking.tasks) {
    const RankingColumns table = ranking_columns(ranking, task, with_differences);
    Json rows = Json::array();
    for (const Ranking::Row& row : task.rows) {
      rows.push_back(viewed_row_json(row, table.has_sizes, with_differences));
      if (task.measures_divergence()) rows.back()["divergence"] = viewed_divergence_json(row);
    }
    const bool has_distances = table.of_role(RankingColumn::Role::kDistance).has_values();
    tasks.push_back(
        {{"task", task.name},
         {"metric", task.metric},
         {"higher_is_better", !task.lower_is_better},
         {"rows", std::move(rows)},
         {"notes", has_distances ? ranking.notes_on(task) : std::vector<std::string>()}});
    tasks.back().update(table.json());
  }
  return tasks;
}

}  // namespace muster::results
