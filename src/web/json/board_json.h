#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "web/board/board_view.h"

namespace muster::web {

Json model_json(const Board::Row& row);
Json cell_json(const Cell& cell);
// `shown`: the rows whose cells of this column, its number `index`, are drawn on one axis.
Json column_json(Board& board, const ColumnKey& column, const std::vector<BoardRow>& shown,
                 size_t index);
// The metrics, shots and settings for which the first task has runs that the query shows.
Json variants_json(const Board& board, const BoardQuery& query);
// `ranked`: how many are, in the column that rows are ordered by.
std::string board_row_text(const BoardRow& row, int64_t ranked);
Json board_row_json(const BoardRow& row, int64_t ranked);

// The board as CSV, by lines without their ends: the names of the columns, then each row. All
// columns, full digits; text that a spreadsheet would take for a formula has a ' in front of it.
std::string csv_head(const Board& board, const BoardQuery& query);
std::string csv_row(const BoardRow& row);
// What stands behind these where rows are tested against a run, "JOB.RUN". `versus`: as the JSON
// has it; null: that row is not tested.
std::string csv_versus_head(const std::string& run);
std::string csv_versus(const Json& versus);

}  // namespace muster::web
