#include "web/verdicts/verdict_json.h"

#include <string>
#include <utility>

#include "results/column_scores.h"
#include "results/score_notes.h"
#include "web/json/grade_json.h"
#include "wire/results/grades.h"
#include "wire/results/notes.h"
#include "wire/results/task_notes.h"

namespace muster::web {
namespace {

struct ColumnLimits {
  size_t count = 0, bytes = 0;
};
constexpr ColumnLimits kColumnsOfRow{8, 60}, kColumnsOfItem{200, 2000};

void add_user_columns(const ItemView& item, const ColumnLimits& most, Json& json) {
  if (!item.row.columns.is_object()) return;
  for (const auto& column : item.row.columns.items()) {
    if (json["columns"].size() == most.count) break;
    json["columns"].push_back(
        {{"name", in_a_line(column.key(), most.bytes)},
         {"value", in_a_line(results::column_value_text(column.value()), most.bytes)}});
  }
}

void set_chosen_verdict(const VerdictChoice& choice, const TaskOutline& task, const ItemView& item,
                        Json& json) {
  if (!choice.has_verdicts(task)) json["right"] = nullptr;
  if (item.result == nullptr || !choice.uses_scorer(task.result)) return;
  json["right"] = item.row.is_right ? Json(*item.row.is_right) : Json();
  if (item.row.score) add_credit(*item.row.score, item.row.is_share, json);
}

void count_by_verdict(const VerdictChoice& choice, const TaskOutline& task, Json& json) {
  json["has_right_answers"] = choice.has_verdicts(task);
  Json& counts = json["counts"];
  if (!choice.has_verdicts(task)) counts.update({{"right", nullptr}, {"wrong", nullptr}});
  if (!choice.uses_scorer(task.result)) return;
  int64_t wrong = 0;
  for (const pb::Miss miss : wire::kMisses) wrong += wire::count_of(miss, task.result);
  counts.update({{"right", wire::count_of(pb::MISS_NONE, task.result)}, {"wrong", wrong}});
}

void unrank_graded_scores(Json& task) {
  for (Json& score : task["scores"]) {
    if (!score["metric"].get<std::string>().starts_with(wire::kScorerMetric)) continue;
    score["rank"] = nullptr;
    score["not_ranked"] = "A user computed this muster_acc, and the pool has not checked it.";
  }
}

}  // namespace

void add_verdict_to_row(const VerdictChoice& choice, const TaskOutline& task, const ItemView& item,
                        Json& row) {
  if (!choice.is_asked) return;
  set_chosen_verdict(choice, task, item, row);
  add_user_columns(item, kColumnsOfRow, row);
  if (item.kind == eval::Kind::kGenerate) {
    if (Json text = listed_text_json(item, choice.lead); !text.is_null())
      row["text"] = std::move(text);
  }
  for (size_t i = 0; item.question && i < item.question->options.size(); ++i) {
    if (row["gold"] == choice_label(i)) row["gold_text"] = item.question->options[i];
    if (row["chosen"] == choice_label(i)) row["chosen_text"] = item.question->options[i];
  }
}

void add_verdict_to_item(const VerdictChoice& choice, const TaskOutline& task, const ItemView& item,
                         Json& json) {
  if (!choice.is_asked) return;
  set_chosen_verdict(choice, task, item, json);
  add_user_columns(item, kColumnsOfItem, json);
}

void add_verdict_to_run(const VerdictChoice& choice, const pb::JobRow& run,
                        const RunGradings& gradings, const std::vector<TaskItems>& tasks,
                        Json& json) {
  if (!choice.is_asked) return;
  const bool is_readable = json["is_readable"] == true;
  json["gradings"] = gradings_json(gradings, is_readable);
  for (size_t i = 0; i < tasks.size(); ++i) {
    count_by_verdict(choice, tasks[i].outline, json["task_details"][i]);
    if (!tasks[i].outline.result.metrics().empty())
      json["task_details"][i]["warnings"] = results::score_warnings(run, tasks[i].outline.result);
    if (tasks[i].outline.result.has_grading()) unrank_graded_scores(json["task_details"][i]);
  }
  if (gradings.shown.empty()) return;
  for (Json& group : json["groups"]) unrank_graded_scores(group);
}

}  // namespace muster::web
