#pragma once

#include <soci/soci.h>

#include <string>
#include <string_view>
#include <vector>

// The pieces of SQL in which SQLite and PostgreSQL differ. SOCI has no common type for their binary
// columns, so such values travel in hexadecimal and the database converts them.
namespace muster::io {

// Adapts a statement that is written for SQLite, with the type BLOB or a final WITHOUT ROWID.
std::string table_definition(soci::session& sql, std::string statement);

// A constant with these bytes.
std::string binary_literal(soci::session& sql, std::string_view bytes);
// An expression for a binary column's value in lower-case hexadecimal.
std::string hex_column(soci::session& sql, const std::string& column);

struct TableColumn {
  std::string name;
  bool is_binary = false;
};
// The columns that the table has now. Throws what SOCI throws.
std::vector<TableColumn> table_columns(soci::session& sql, const std::string& table);

}  // namespace muster::io
