#include "results/summary/summary_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "results/column_scores.h"
#include "results/comparison/comparison_json.h"
#include "results/summary/summary_notes.h"
#include "results/summary/summary_words.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"

namespace muster::results {
namespace {

using RunsByTask = std::map<std::string, std::string>;  // JOB.RUN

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

Json summary_interval_json(const eval::Interval& interval, const std::string& text) {
  return {{"low", interval.low}, {"high", interval.high}, {"text", text}};
}

Json score_change_json(const ScoreChange& change, bool is_share) {
  Json json{{"difference", change.difference},
            {"text", summary_change(change.difference, is_share)},
            {"trend", trend_key(change.trend)}};
  if (change.interval)
    json["interval"] =
        summary_interval_json(*change.interval, summary_interval(*change.interval, is_share));
  if (change.is_at_floor) json["is_at_floor"] = true;
  if (!change.is_at_floor && change.may_be_chance()) json["may_be_chance"] = true;
  if (change.loss_ratio)
    json["loss"] = {{"ratio", *change.loss_ratio}, {"is_far_higher", change.has_far_higher_loss}};
  return json;
}

Json summary_cells_json(const std::vector<SummaryScore::Cell>& cells, bool is_share) {
  Json all = Json::array();
  for (const auto& [score, change, interval, remark] : cells) {
    Json cell{{"score", score ? Json(*score) : Json()},
              {"text", score ? wire::score_number(*score, is_share) : ""}};
    if (change) cell["change"] = score_change_json(*change, is_share);
    if (!remark.empty()) cell["remark"] = remark;
    if (interval)
      cell["interval"] = summary_interval_json(*interval, summary_range(*interval, is_share));
    all.push_back(std::move(cell));
  }
  return all;
}

Json summary_column_json(const SummaryScore::Column& column, bool is_share) {
  Json values = Json::array();
  for (const SummaryScore::Value& value : column.values) {
    values.push_back({{"value", value.value},
                      {"key", group_key(value.value)},
                      {"questions", value.questions},
                      {"cells", summary_cells_json(value.cells, is_share)}});
  }
  Json json{{"column", column.name},
            {"notes", column.notes},
            {"shown", column.shown},
            {"values", std::move(values)}};
  if (!column.part.empty()) json["part"] = column.part;
  return json;
}

// The row that a table with room for one should show, because it supports most of the verdict. The
// mean comes after the tasks, and wins a tie.
size_t leading_row(const ExperimentSummary& summary) {
  std::vector<std::pair<int, bool>> support;  // Clear changes, and whether the row has groups.
  const auto add = [&](const SummaryScore& row) {
    int count = 0;
    for (size_t model = 1; model < summary.models.size(); ++model) {
      const auto trend = summary.models[model].trend;
      const auto has_trend = [&](const std::vector<SummaryScore::Cell>& cells) {
        return trend != Trend::kUnclear && cells[model].change &&
               cells[model].change->trend == trend;
      };
      bool supports = has_trend(row.cells);
      for (const SummaryScore::Column& column : row.columns)
        supports |= std::ranges::any_of(column.values, has_trend, &SummaryScore::Value::cells);
      count += !supports ? 0 : trend == Trend::kWorse ? 2 : 1;
    }
    support.emplace_back(count, !row.columns.empty());
  };
  std::ranges::for_each(summary.tasks, add);
  if (summary.mean) add(*summary.mean);
  const auto best = std::ranges::max_element(support);
  if (summary.mean && support.back().first == best->first && (best->first > 0 || !best->second))
    return support.size() - 1;
  return static_cast<size_t>(best - support.begin());
}

// The mean has no `runs`.
Json summarized_task_json(const SummaryScore& row, const std::vector<RunsByTask>& runs) {
  Json json{{"task", row.task},
            {"metric", row.metric},
            {"is_share", row.is_share},
            {"is_at_chance", row.is_at_chance},
            {"cells", summary_cells_json(row.cells, row.is_share)}};
  for (size_t model = 0; model < runs.size(); ++model) {
    // A model's only task may be paired with a task of another name.
    const bool is_renamed = runs[model].size() == 1 && row.cells[model].change;
    const auto run = is_renamed ? runs[model].begin() : runs[model].find(row.task);
    if (run != runs[model].end()) json["cells"][model]["run"] = run->second;
  }
  for (const SummaryScore::Column& column : row.columns)
    json["group_by"].push_back(summary_column_json(column, row.is_share));
  return json;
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
    const auto& [name, state, trend, variant, wrote_nothing, lost_parts, with_other_targets] =
        summary.models[i];
    json["models"].push_back({{"name", name},
                              {"model", models[i].name},
                              {"variant", variant.is_object() ? variant : Json::object()},
                              {"state", state.empty() ? "done" : state}});
    if (trend) json["models"].back()["trend"] = trend_key(*trend);
    if (!wrote_nothing.empty()) json["models"].back()["wrote_nothing"] = wrote_nothing;
    if (!lost_parts.empty()) json["models"].back()["lost"] = lost_parts;
    runs.push_back(runs_by_task(models[i]));
  }
  for (const SummaryScore& row : summary.tasks)
    json["tasks"].push_back(summarized_task_json(row, runs));
  if (summary.mean) json["mean"] = summarized_task_json(*summary.mean, {});
  json["leading_row"] = leading_row(summary);
  for (const auto& [text, trend] : verdict_sentences(summary))
    json["verdicts"].push_back({{"text", text}, {"trend", trend_key(trend)}});
  return json;
}

}  // namespace muster::results
