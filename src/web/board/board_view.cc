#include "web/board/board_view.h"

#include <algorithm>
#include <map>

#include "base/lower_case.h"
#include "eval/tasks/task.h"
#include "web/board/catalog.h"
#include "wire/results/grades.h"

namespace muster::web {
namespace {

const Cell* find_cell(const Board::Row& row, const ColumnKey& column, bool with_partial) {
  const auto full = row.full.find(column);
  if (full != row.full.end()) return &full->second;
  const auto partial = with_partial ? row.partial.find(column) : row.partial.end();
  return partial == row.partial.end() ? nullptr : &partial->second;
}

bool is_better(const BoardRow& a, const BoardRow& b, bool is_lower) {
  const Cell *of_a = a.cells.front(), *of_b = b.cells.front();
  if ((of_a == nullptr) != (of_b == nullptr)) return of_a != nullptr;
  if (of_a != nullptr) {
    const auto merit = [&](const Cell& cell) {
      const eval::Interval point{cell.value, cell.value};
      return std::pair(merit_of(cell.interval ? cell.interval->wide : point, is_lower),
                       merit_of(point, is_lower));
    };
    if (merit(*of_a) != merit(*of_b)) return merit(*of_a) > merit(*of_b);
  }
  return a.row->model < b.row->model;
}

}  // namespace

std::vector<BoardRow> rows_of(const Board& board, const BoardQuery& query) {
  const std::string text = lower(query.text);
  std::vector<BoardRow> rows;
  for (const auto& [model, row] : board.rows()) {
    if (!text.empty() && lower(row.label()).find(text) == std::string::npos) continue;
    BoardRow shown{.row = &row};
    for (const ColumnKey& column : query.columns) {
      shown.cells.push_back(find_cell(row, column, query.with_partial));
    }
    const bool has_any = std::any_of(shown.cells.begin(), shown.cells.end(),
                                     [](const Cell* cell) { return cell != nullptr; });
    if (has_any) rows.push_back(std::move(shown));
  }
  const bool is_lower = board.traits(query.columns.front()).lower_is_better();
  std::sort(rows.begin(), rows.end(),
            [&](const BoardRow& a, const BoardRow& b) { return is_better(a, b, is_lower); });
  return rows;
}

std::optional<BoardRow> row_above(const Board& board, const ColumnKey& column,
                                  const Board::Row& row) {
  const BoardRow own{.row = &row, .cells = {find_cell(row, column, false)}};
  if (own.cells.front() == nullptr) return std::nullopt;
  const bool is_lower = board.traits(column).lower_is_better();
  std::optional<BoardRow> above;
  for (const auto& [model, other] : board.rows()) {
    BoardRow one{.row = &other, .cells = {find_cell(other, column, false)}};
    const bool is_before = one.cells.front() != nullptr && is_better(one, own, is_lower);
    if (is_before && (!above || is_better(*above, one, is_lower))) above = std::move(one);
  }
  return above;
}

void add_ranks(Board& board, const BoardQuery& query, std::vector<BoardRow>& rows) {
  for (BoardRow& row : rows) row.rank = board.rank(query.columns.front(), row.row->model);
}

std::map<ColumnKey, int64_t> columns_of(const Board& board, const std::string& task,
                                        bool with_partial) {
  const auto& all = with_partial ? board.all_columns() : board.columns();
  std::map<ColumnKey, int64_t> columns;
  for (auto at = all.lower_bound({task, "", 0}); at != all.end() && at->first.task == task; ++at) {
    columns.insert(*at);
  }
  return columns;
}

ColumnKey main_column(const Board& board, const std::string& task,
                      const std::optional<std::string>& settings) {
  ColumnKey own{task, "acc", 0};
  if (const eval::Task* known = first_task_of(task)) {
    own = {task, known->main_metric, static_cast<int32_t>(known->default_fewshot)};
  }
  own.settings = settings.value_or("");
  std::map<ColumnKey, int64_t> columns;
  for (const bool with_partial : {false, true}) {
    if (columns.empty()) columns = columns_of(board, task, with_partial);
    std::erase_if(columns, [&](const auto& column) {
      return settings && column.first.settings != *settings;
    });
  }
  if (columns.contains(own) && !board.other_tasks().contains(task)) return own;
  std::pair<bool, int64_t> most;  // Another metric only where there is none of the main one.
  ColumnKey found = own;
  for (const auto& [column, models] : columns) {
    const std::pair of_column(
        column.settings.empty() ? column.metric == own.metric : board.traits(column).is_main(),
        models);
    if (of_column <= most || board.traits(column).is_of_scorer()) continue;
    most = of_column;
    found = column;
  }
  return found;
}

std::optional<ColumnKey> scorer_column(const Board& board, const ColumnKey& main) {
  const std::string name = wire::kScorerMetric;
  std::optional<ColumnKey> found;
  for (const bool with_partial : {false, true}) {
    int64_t most = 0;
    for (const auto& [column, models] : columns_of(board, main.task, with_partial)) {
      const bool is_mean =
          column.metric.starts_with(name + ",") || column.metric.starts_with(name + "_avg@");
      if (!is_mean || column.shots != main.shots || column.settings != main.settings) continue;
      if (models > most) found = column;
      most = std::max(most, models);
    }
    if (found) break;
  }
  return found;
}

std::vector<std::string> usual_tasks(const Board& board, size_t most) {
  std::map<std::string, int64_t> models;
  for (const auto& [column, count] :
       board.columns().empty() ? board.all_columns() : board.columns()) {
    models[column.task] = std::max(models[column.task], count);
  }
  // A group that has results stands for its subjects.
  const std::map<std::string, int64_t> with_results = models;
  std::erase_if(models,
                [&](const auto& task) { return with_results.contains(board.parent(task.first)); });
  for (const eval::Task& task : eval::tasks()) {
    if (task.is_bundled) models.try_emplace(task.name, 0);
  }
  std::vector<std::string> tasks;
  for (const auto& [task, count] : models) tasks.push_back(task);
  std::stable_sort(tasks.begin(), tasks.end(), [&](const std::string& a, const std::string& b) {
    return models.at(a) > models.at(b);
  });
  tasks.resize(std::min(tasks.size(), most));
  return tasks;
}

bool is_task(const Board& board, const std::string& task) {
  return !catalog_metrics(task).empty() || !columns_of(board, task, true).empty();
}

}  // namespace muster::web
