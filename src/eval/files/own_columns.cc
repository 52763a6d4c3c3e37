#include "eval/files/own_columns.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "eval/files/limits.h"
#include "eval/files/messages.h"

namespace muster::eval::files {
namespace {

struct OwnColumn {
  size_t index = 0;
  bool is_named = false;
  size_t total_bytes = 0, largest_bytes = 0;
};

Result<OwnColumn> measure_column(const Table& table, const std::vector<const Row*>& rows,
                                 OwnColumn column) {
  constexpr size_t kBytesPerEntry = 8;
  for (const Row* row : rows) {
    const Json& cell = row->at(column.index);
    if (cell.is_binary() && column.is_named)
      return fail(cell_text(cell).error().in(table.place(*row, column.index)));
    const size_t bytes =
        kBytesPerEntry + table.columns()[column.index].size() +
        (cell.is_null() ? 0 : cell.dump(-1, ' ', false, Json::error_handler_t::replace).size());
    column.total_bytes += bytes;
    column.largest_bytes = std::max(column.largest_bytes, bytes);
  }
  return column;
}

// The indexes of the columns that fit the limits.
Result<std::set<size_t>> fit_columns(const Table& table, std::vector<OwnColumn> columns,
                                     std::vector<std::string>& notes) {
  constexpr const char* kLimits = "kept columns may have 256 KiB per row and 64 MiB in all";
  std::ranges::stable_sort(columns, {}, [](const OwnColumn& column) {
    return std::pair(!column.is_named, column.total_bytes);
  });
  std::set<size_t> kept;
  std::vector<std::string> dropped;
  size_t total_bytes = 0, row_bytes = 0;
  for (const OwnColumn& column : columns) {
    const std::string& name = table.columns()[column.index];
    if (total_bytes + column.total_bytes > kMaxOwnColumnBytes ||
        row_bytes + column.largest_bytes > kMaxOwnColumnRowBytes) {
      if (column.is_named)
        return bad_file("the column " + quote(name) + " is too large; " + kLimits);
      dropped.push_back(name);
      continue;
    }
    total_bytes += column.total_bytes;
    row_bytes += column.largest_bytes;
    kept.insert(column.index);
  }
  if (!dropped.empty()) notes.push_back("not kept: " + quote_all(dropped) + "; " + kLimits);
  return kept;
}

// A CSV header may repeat a name, so the second "note" becomes "note (2)".
Json empty_row_of(const Table& table, const std::set<size_t>& columns) {
  Json row = Json::object();
  for (const size_t column : columns) {
    std::string key = table.columns()[column];
    for (int number = 2; row.contains(key); ++number)
      key = table.columns()[column] + " (" + std::to_string(number) + ")";
    row[key] = nullptr;
  }
  return row;
}

}  // namespace

Result<std::vector<Json>> read_own_columns(const Table& table, const std::vector<const Row*>& rows,
                                           const Layout& layout, bool keeps_all,
                                           std::vector<std::string>& notes) {
  const std::vector<size_t> used = used_columns(layout);
  std::vector<OwnColumn> wanted;
  for (size_t index = 0; index < table.columns().size(); ++index) {
    const bool is_named = std::ranges::count(layout.named, index) > 0;
    const bool is_spare = !is_or_has_part_among(table, index, used) &&
                          !table.columns()[index].empty() &&
                          !(table.parent(index) && table.meaning(index).empty());
    if (!is_named && !(keeps_all && is_spare)) continue;
    MUSTER_TRY(wanted.emplace_back(), measure_column(table, rows, {index, is_named}));
  }
  MUSTER_TRY(const std::set<size_t> kept, fit_columns(table, std::move(wanted), notes));
  std::vector<Json> objects(kept.empty() ? 0 : rows.size(), empty_row_of(table, kept));
  for (size_t i = 0; i < objects.size(); ++i) {
    auto column = kept.begin();
    for (Json& value : objects[i]) {
      if (const Json& cell = rows[i]->at(*column++); !cell.is_binary()) value = cell;
    }
  }
  return objects;
}

}  // namespace muster::eval::files
