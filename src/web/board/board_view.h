#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "web/board/board.h"

namespace muster::web {

// What of the board is looked at.
struct BoardQuery {
  std::vector<ColumnKey> columns;  // At least one: rows are sorted by the first.
  std::string text;                // In the model's name, whatever the case of its letters.
  bool with_partial = false;       // Parts of a benchmark, where there is no full run.
};

// A row of it. `cells`: one a column; null: never run.
struct BoardRow {
  const Board::Row* row = nullptr;
  std::vector<const Cell*> cells;
  std::optional<eval::RankRange> rank;  // In the first column, once add_ranks() was asked.
};

// The rows that fit, the best first: by the worse end of the first column's interval, or by its
// value where there is none; those without a value there come last, by name. They are the board's,
// as long as it does not change.
std::vector<BoardRow> rows_of(const Board& board, const BoardQuery& query);
// Who comes just before it there, by this column alone; none: it is the first, or has no full run.
// Costs a look at each row.
std::optional<BoardRow> row_above(const Board& board, const ColumnKey& column,
                                  const Board::Row& row);
void add_ranks(Board& board, const BoardQuery& query, std::vector<BoardRow>& rows);

// The columns of a task or group that have a full run, or any run, with their numbers of models.
std::map<ColumnKey, int64_t> columns_of(const Board& board, const std::string& task,
                                        bool with_partial = false);
// The column that stands for a task: of its main metric, asked with its own number of examples,
// else with the shots and settings that most models have. `settings`, if given, fixes those.
ColumnKey main_column(const Board& board, const std::string& task,
                      const std::optional<std::string>& settings = std::nullopt);
// The column of muster's metric with the shots and settings of `main`. Each scorer has its own, and
// this is the one that most models have. None if there is none.
std::optional<ColumnKey> scorer_column(const Board& board, const ColumnKey& main);
// The tasks and groups that most models have run, followed by the bundled tasks.
std::vector<std::string> usual_tasks(const Board& board, size_t most);
// Whether the pool runs it, or has.
bool is_task(const Board& board, const std::string& task);

}  // namespace muster::web
