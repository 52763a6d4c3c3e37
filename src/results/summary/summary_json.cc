#include "results/summary/summary_json.h"

#include <fmt/format.h>

#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "results/summary/summary_notes.h"
#include "results/summary/summary_words.h"
#include "wire/results/partial_result.h"

namespace muster::results {
namespace {

using RunsByTask = std::map<std::string, std::string>;  // JOB.RUN

const char* trend_key(Trend trend) {
  constexpr std::array kKeys = {"unclear", "better", "worse", "mixed"};  // By Trend.
  return kKeys.at(static_cast<size_t>(trend));
}

RunsByTask runs_by_task(const ModelResult& model) {
  RunsByTask runs;
  for (const RunItems& part : model.parts) {
    if (part.row.run() == 0) continue;
    const std::string run = fmt::format("{}.{}", part.row.job(), part.row.run());
    const pb::JobResult& scores = wire::scores_of(part.row);
    for (const pb::TaskResult& task : scores.tasks()) runs[printable(task.task())] = run;
    for (const pb::GroupResult& group : scores.groups()) runs[printable(group.group())] = run;
  }
  return runs;
}

Json score_change_json(const ScoreChange& change, bool is_share) {
  Json json{{"difference", change.difference},
            {"text", summary_change(change.difference, is_share)},
            {"trend", trend_key(change.trend)}};
  if (change.interval) {
    json["interval"] = {{"low", change.interval->low},
                        {"high", change.interval->high},
                        {"text", summary_interval(*change.interval, is_share)}};
  }
  if (change.loss_ratio)
    json["loss"] = {{"ratio", *change.loss_ratio}, {"is_far_higher", change.has_far_higher_loss}};
  return json;
}

// The mean has no `runs`.
Json summarized_task_json(const SummaryScore& row, const std::vector<RunsByTask>& runs) {
  Json cells = Json::array();
  for (size_t model = 0; model < row.cells.size(); ++model) {
    const auto& [score, change] = row.cells[model];
    Json cell{{"score", score ? Json(*score) : Json()},
              {"text", score ? summary_number(*score, row.is_share) : ""}};
    if (change) cell["change"] = score_change_json(*change, row.is_share);
    if (!runs.empty() && runs[model].contains(row.task)) cell["run"] = runs[model].at(row.task);
    cells.push_back(std::move(cell));
  }
  return {{"task", row.task},
          {"metric", row.metric},
          {"is_share", row.is_share},
          {"is_at_chance", row.is_at_chance},
          {"cells", std::move(cells)}};
}

}  // namespace

Json summary_json(std::span<const ModelResult> models, const ExperimentSummary& summary,
                  bool shows_checks) {
  Json json{{"models", Json::array()},
            {"tasks", Json::array()},
            {"caption", summary_caption(models, summary, shows_checks)},
            {"warnings", summary.warnings},
            {"verdicts", Json::array()}};
  std::vector<RunsByTask> runs;
  for (size_t i = 0; i < models.size(); ++i) {
    const auto& [name, state, trend, variant] = summary.models[i];
    json["models"].push_back({{"name", name},
                              {"model", models[i].name},
                              {"variant", variant.is_object() ? variant : Json::object()},
                              {"state", state.empty() ? "done" : state}});
    if (trend) json["models"].back()["trend"] = trend_key(*trend);
    runs.push_back(runs_by_task(models[i]));
  }
  for (const SummaryScore& row : summary.tasks)
    json["tasks"].push_back(summarized_task_json(row, runs));
  if (summary.mean) json["mean"] = summarized_task_json(*summary.mean, {});
  for (const auto& [text, trend] : verdict_sentences(summary))
    json["verdicts"].push_back({{"text", text}, {"trend", trend_key(trend)}});
  return json;
}

}  // namespace muster::results
