#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"

// A name such as "metadata.topic", "turns.0" or "turns[0]" stands for a part of a column's cells.
namespace muster::eval::files {

struct ColumnPath {
  size_t column = 0;
  std::vector<std::string> keys;  // Empty for the whole cell. A list's keys count from 0.
};

// A column with the whole name wins over a path, and an exact spelling over an equal column_key().
// Nothing if the name begins with no column.
std::optional<ColumnPath> find_column_path(const std::vector<std::string>& columns,
                                           std::string_view name);

// Null if the cell lacks that part. Text that holds a list or an object is read as one.
Json part_of(const Json& cell, std::span<const std::string> keys);

// Both steps for a row that is an object, such as Item::columns.
std::optional<Json> value_at_path(const Json& row, std::string_view name);

// The column_key() of the name's first part: "metadata" for "Metadata.topic".
std::string root_key(std::string_view name);

}  // namespace muster::eval::files
