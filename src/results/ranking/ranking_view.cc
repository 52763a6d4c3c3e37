#include "results/ranking/ranking_view.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "results/score_interval.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/task_notes.h"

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

Json viewed_divergence_json(const Ranking::Row& row) {
  if (!row.divergence) return nullptr;
  return {{"model", printable(row.model)},
          {"value", row.divergence->mean},
          {"interval", bounds_json(row.divergence->interval)},
          {"is_lower_bound", row.divergence->is_lower_bound},
          {"same_top_token", row.divergence->same_top_token},
          {"tokens", row.divergence->tokens}};
}

// They say whether a pool's check was weak.
std::set<std::string> notes_of_rows(const Ranking::Task& task) {
  std::set<std::string> notes;
  for (const Ranking::Row& row : task.rows) {
    if (const std::string note = wire::actionable_note(row.score.task); !note.empty())
      notes.insert("Note: " + printable(note, 1000));
  }
  return notes;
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

Json ranked_tasks_json(const Ranking& ranking, bool with_differences) {
  Json tasks = Json::array();
  for (const Ranking::Task& task : ranking.tasks) {
    const bool is_kl = task.measures_divergence() && task.rows.size() > 1;
    Json rows = Json::array();
    for (const Ranking::Row& row : task.rows) {
      rows.push_back(viewed_row_json(row, ranking.is_quantized || is_kl, with_differences));
      if (is_kl) rows.back()["divergence"] = viewed_divergence_json(row);
    }
    Json notes = Json::array();
    for (const std::string& note : ranking.notes_on(task)) {
      if (with_differences || is_kl) notes.push_back(note);
    }
    for (const std::string& note : is_kl ? notes_of_rows(task) : std::set<std::string>())
      notes.push_back(note);
    tasks.push_back({{"task", task.name},
                     {"metric", task.metric},
                     {"higher_is_better", !task.lower_is_better},
                     {"rows", std::move(rows)},
                     {"notes", std::move(notes)}});
  }
  return tasks;
}

}  // namespace muster::results
