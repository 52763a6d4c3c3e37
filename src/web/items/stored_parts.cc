#include "web/items/stored_parts.h"

#include <algorithm>
#include <utility>

#include "results/summary/value_rows.h"

namespace muster::web {
namespace {

Result<results::AnswerSource> open_with_verdicts(const StoredAnswers& open,
                                                 const results::RunItems& run,
                                                 const std::string& task) {
  MUSTER_TRY(results::AnswerSource source, open(run.row, task));
  // These are the verdicts of the current edition, if another has scored the run.
  const auto scores = std::ranges::find(run.scores, task, &pb::ItemScores::task);
  if (scores != run.scores.end()) source.answers.overlay(*scores);
  return source;
}

}  // namespace

Result<results::TaskColumns> read_stored_parts(io::Archive& archive, const results::RunItems& run,
                                               const std::string& task, wire::Lead lead,
                                               const std::vector<std::string>& names) {
  results::TaskColumnReader reader(names, lead);
  const auto& tasks = run.row.result().tasks();
  const auto result = std::ranges::find(tasks, task, &pb::TaskResult::task);
  if (result != tasks.end() && reader.wants(*result)) {
    const StoredAnswers open =
        whole_stored_answers(archive, [](const pb::TaskResult&) { return true; });
    MUSTER_TRY(results::AnswerSource source, open_with_verdicts(open, run, task));
    MUSTER_TRY_STATUS(reader.add(std::move(source)));
  }
  return std::move(reader).finish();
}

Result<results::TaskColumns> read_stored_columns(
    io::Archive& archive, const results::ModelResult& model, const std::vector<std::string>& names,
    wire::Lead lead, const std::function<bool(const pb::TaskResult&)>& may_read) {
  const StoredAnswers open = whole_stored_answers(archive, may_read);
  return results::read_model_columns(model, names, lead,
                                     [&](const results::RunItems& run, const std::string& task) {
                                       return open_with_verdicts(open, run, task);
                                     });
}

Json parts_json(const results::TaskColumns& columns) {
  Json all = Json::array();
  for (const results::TaskColumn& column : columns) all.push_back(results::task_part_json(column));
  return {{"parts", std::move(all)}};
}

}  // namespace muster::web
