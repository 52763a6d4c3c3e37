#include "results/ranking/ranking_columns.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <utility>

#include "base/printable.h"
#include "results/comparison/model_distance.h"
#include "results/score_interval.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"

namespace muster::results {
namespace {

using ColumnRole = RankingColumn::Role;
using ColumnFormat = RankingColumn::Format;
using ColumnCell = RankingColumn::Cell;

constexpr std::array kColumnRoleNames = {"level", "distance", "detail"};
constexpr std::array kColumnFormatNames = {"score", "signed", "nats", "share"};

RankingColumn with_cells(RankingColumn column, const Ranking::Task& task,
                         ColumnCell (*cell_of)(const Ranking::Row&)) {
  for (const Ranking::Row& row : task.rows) column.cells.push_back(cell_of(row));
  return column;
}

std::vector<RankingColumn> divergence_columns(const Ranking::Task& task) {
  return {
      with_cells(
          {"kl", "KL", "KL divergence", "", ColumnRole::kDistance, ColumnFormat::kNats}, task,
          [](const Ranking::Row& row) -> ColumnCell {
            if (!row.divergence) return {};
            return {row.divergence->mean, row.divergence->interval, row.divergence->is_lower_bound};
          }),
      with_cells({"same_top_token", "Same top token", "Same top token", "", ColumnRole::kLevel,
                  ColumnFormat::kShare},
                 task, [](const Ranking::Row& row) {
                   return row.divergence ? ColumnCell{row.divergence->same_top_token}
                                         : ColumnCell{};
                 })};
}

std::vector<RankingColumn> score_columns(const Ranking::Task& task) {
  return {
      with_cells({"score", "Score", "Score", "", ColumnRole::kLevel, ColumnFormat::kScore}, task,
                 [](const Ranking::Row& row) {
                   return ColumnCell{row.score.metric.value(), score_bounds(row.score)};
                 }),
      with_cells({"difference", "Difference", "Difference",
                  "Differences are paired question by question. One whose interval includes 0 may "
                  "be chance.",
                  ColumnRole::kDistance, ColumnFormat::kSigned},
                 task,
                 [](const Ranking::Row& row) {
                   return ColumnCell{row.difference, row.interval};
                 }),
      with_cells({"flipped", "Flipped", "Flipped answers",
                  "Flipped: the share of answers that went from right to wrong, or from wrong to "
                  "right.",
                  ColumnRole::kDetail, ColumnFormat::kShare},
                 task, [](const Ranking::Row& row) { return ColumnCell{row.flipped()}; }),
      with_cells({"changed", "Changed", "Changed texts", "Changed: the share with another text.",
                  ColumnRole::kDetail, ColumnFormat::kShare},
                 task, [](const Ranking::Row& row) { return ColumnCell{row.changed}; }),
      with_cells(
          {"bits_per_byte", "Bits/byte", "Bits per byte",
           "Bits/byte: the change in the bits per byte of the right answers; lower is better.",
           ColumnRole::kDetail, ColumnFormat::kSigned},
          task, [](const Ranking::Row& row) {
            return row.bits ? ColumnCell{row.bits->difference, row.bits->interval} : ColumnCell{};
          })};
}

}  // namespace

std::string RankingColumn::number(double value) const {
  if (format == Format::kNats) return divergence_number(value);
  std::array<char, 32> text{};
  if (format == Format::kShare) {
    std::snprintf(text.data(), text.size(), "%.1f%%", 100 * value);
  } else {
    std::snprintf(text.data(), text.size(), std::abs(value) < 1e5 ? "%.4f" : "%.3e", value);
  }
  return std::string(format == Format::kSigned && value > 0 ? "+" : "") + text.data();
}

std::string RankingColumn::text(const Cell& cell) const {
  return cell.value ? (cell.is_lower_bound ? "≥ " : "") + number(*cell.value) : "";
}

std::string RankingColumn::interval_text(const Cell& cell) const {
  return cell.interval ? number(cell.interval->low) + " to " + number(cell.interval->high) : "";
}

bool RankingColumn::has_values() const {
  return std::ranges::any_of(cells, [](const Cell& cell) { return cell.value.has_value(); });
}

const RankingColumn& RankingColumns::of_role(RankingColumn::Role role) const {
  return *std::ranges::find(columns, role, &RankingColumn::role);
}

Json RankingColumns::json() const {
  Json all = Json::array();
  for (const RankingColumn& column : columns) {
    if (!column.has_values()) continue;
    Json cells = Json::array();
    for (const ColumnCell& cell : column.cells) {
      cells.push_back({{"value", cell.value ? Json(*cell.value) : Json()},
                       {"interval", bounds_json(cell.interval)},
                       {"is_lower_bound", cell.is_lower_bound}});
    }
    all.push_back({{"key", column.key},
                   {"title", column.title},
                   {"help", column.help},
                   {"role", kColumnRoleNames.at(static_cast<size_t>(column.role))},
                   {"format", kColumnFormatNames.at(static_cast<size_t>(column.format))},
                   {"cells", std::move(cells)}});
  }
  return {{"measure", measure}, {"extent", extent}, {"columns", std::move(all)}};
}

RankingColumns ranking_columns(const Ranking& ranking, const Ranking::Task& task,
                               bool with_differences) {
  const pb::TaskResult& own = task.baseline().score.task;
  const int64_t count = wire::document_count(own);
  if (task.measures_divergence()) {
    return {
        "nats per token (lower is closer)",
        std::to_string(count) + " texts with " + std::to_string(own.listed_tokens()) + " tokens",
        true, divergence_columns(task)};
  }
  RankingColumns table{printable(task.metric) + (task.lower_is_better ? " (lower is better)" : ""),
                       std::to_string(count) + (count == 1 ? " item" : " items"),
                       ranking.is_quantized, score_columns(task)};
  for (RankingColumn& column : table.columns) {
    if (!with_differences && column.role != ColumnRole::kLevel)
      std::ranges::fill(column.cells, ColumnCell{});
  }
  std::erase_if(table.columns, [](const RankingColumn& column) {
    return column.role == ColumnRole::kDetail && !column.has_values();
  });
  return table;
}

Json bounds_json(const std::optional<eval::Interval>& interval) {
  return interval ? Json{{"low", interval->low}, {"high", interval->high}} : Json();
}

std::optional<eval::Interval> score_bounds(const MainScore& score) {
  const auto interval = interval_of(score.task, score.metric);
  if (!interval || wire::count_of(pb::MISS_NOT_GRADED, score.task) > 0) return std::nullopt;
  return interval->wide;
}

}  // namespace muster::results
