#include "web/items/stored_parts.h"

#include <algorithm>
#include <utility>

#include "results/summary/value_rows.h"
#include "wire/results/metric_traits.h"

namespace muster::web {

Result<results::TaskColumns> read_stored_parts(io::Archive& archive, const pb::JobRow& run,
                                               const std::string& task, wire::Lead lead) {
  results::TaskColumnReader reader({}, lead);
  const auto result = std::ranges::find(run.result().tasks(), task, &pb::TaskResult::task);
  if (result != run.result().tasks().end() && reader.wants(*result)) {
    const StoredAnswers open =
        whole_stored_answers(archive, [](const pb::TaskResult&) { return true; });
    MUSTER_TRY(results::AnswerSource source, open(run, task));
    MUSTER_TRY_STATUS(reader.add(std::move(source)));
  }
  return std::move(reader).finish();
}

Result<results::TaskColumns> read_stored_columns(
    io::Archive& archive, const results::ModelResult& model, const std::vector<std::string>& names,
    wire::Lead lead, const std::function<bool(const pb::TaskResult&)>& may_read) {
  const StoredAnswers open = whole_stored_answers(archive, may_read);
  return results::read_model_columns(
      model, names, lead,
      [&](const results::RunItems& run, const std::string& task) -> Result<results::AnswerSource> {
        MUSTER_TRY(results::AnswerSource source, open(run.row, task));
        // These are the verdicts of the current edition, if another has scored the run.
        const auto scores = std::ranges::find(run.scores, task, &pb::ItemScores::task);
        if (scores != run.scores.end()) source.answers.overlay(*scores);
        return source;
      });
}

Json parts_json(const results::TaskColumns& columns) {
  Json all = Json::array();
  for (const results::TaskColumn& column : columns) {
    const wire::MetricName name = wire::split_metric_name(column.metric);
    Json json{{"part", results::part_name(column.part)},
              {"metric", name.metric},
              {"filter", name.filter},
              {"notes", column.cells.notes},
              {"items",
               results::task_columns_json({&column, 1})[column.task][column.cells.name]["values"]},
              {"confusions", Json::array()}};
    for (const results::Confusion& cell : column.confusions) {
      json["confusions"].push_back({{"cell", json["confusions"].size()},
                                    {"target", cell.target},
                                    {"answer", cell.answer.empty() ? Json() : Json(cell.answer)},
                                    {"count", cell.items.size()}});
    }
    all.push_back(std::move(json));
  }
  return {{"parts", std::move(all)}};
}

}  // namespace muster::web
