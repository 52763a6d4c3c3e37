#include "io/database/connection/dialect.h"

#include <utility>

#include "base/digest.h"

namespace muster::io {
namespace {

bool is_sqlite_session(soci::session& sql) { return sql.get_backend_name() == "sqlite3"; }

}  // namespace

std::string table_definition(soci::session& sql, std::string statement) {
  if (is_sqlite_session(sql)) return statement;
  constexpr std::pair<std::string_view, std::string_view> kForPostgres[] = {{" BLOB", " BYTEA"},
                                                                            {" WITHOUT ROWID", ""}};
  for (const auto& [from, to] : kForPostgres) {
    for (size_t at = statement.find(from); at != std::string::npos; at = statement.find(from)) {
      statement.replace(at, from.size(), to);
    }
  }
  return statement;
}

std::string binary_literal(soci::session& sql, std::string_view bytes) {
  const std::string hex = to_hex(bytes);
  return is_sqlite_session(sql) ? "X'" + hex + "'" : "decode('" + hex + "', 'hex')";
}

std::string hex_column(soci::session& sql, const std::string& column) {
  return is_sqlite_session(sql) ? "lower(hex(" + column + "))" : "encode(" + column + ", 'hex')";
}

std::vector<TableColumn> table_columns(soci::session& sql, const std::string& table) {
  const char* query =
      is_sqlite_session(sql)
          ? "SELECT name, type FROM pragma_table_info(:name)"
          : "SELECT attname, format_type(atttypid, NULL) FROM pg_attribute WHERE attrelid = "
            "to_regclass(:name) AND attnum > 0 AND NOT attisdropped";
  std::string name, type;
  soci::statement statement =
      (sql.prepare << query, soci::use(table), soci::into(name), soci::into(type));
  statement.execute();
  std::vector<TableColumn> columns;
  while (statement.fetch()) columns.push_back({name, type == "BLOB" || type == "bytea"});
  return columns;
}

}  // namespace muster::io
