#include "io/records/sqlite.h"

#include <utility>

namespace muster::io {
namespace {

Error error_of(sqlite3* database) {
  const int code = sqlite3_errcode(database) & 0xff;
  const bool damaged = code == SQLITE_CORRUPT || code == SQLITE_NOTADB;
  return {damaged ? Code::kDataLoss : Code::kDisk,
          std::string("SQLite: ") + sqlite3_errmsg(database)};
}

}  // namespace

Result<Statement> Statement::prepare(sqlite3* database, const char* sql) {
  sqlite3_stmt* statement = nullptr;
  if (sqlite3_prepare_v2(database, sql, -1, &statement, nullptr) != SQLITE_OK) {
    return fail(error_of(database));
  }
  return Statement(database, statement);
}

Statement::Statement(Statement&& other) noexcept
    : database_(other.database_),
      statement_(std::exchange(other.statement_, nullptr)),
      is_cached_(other.is_cached_) {}

Statement::~Statement() {
  if (is_cached_) {
    reset();  // An unfinished query would keep its read transaction open.
  } else {
    sqlite3_finalize(statement_);
  }
}

void Statement::bind(int index, std::string_view blob) {
  sqlite3_bind_blob64(statement_, index, blob.data(), blob.size(), SQLITE_TRANSIENT);
}

void Statement::bind_text(int index, std::string_view text) {
  sqlite3_bind_text64(statement_, index, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

void Statement::bind(int index, int64_t value) { sqlite3_bind_int64(statement_, index, value); }

Result<bool> Statement::step() {
  const int outcome = sqlite3_step(statement_);
  if (outcome == SQLITE_ROW) return true;
  if (outcome == SQLITE_DONE) return false;
  return fail(error_of(database_));
}

std::string Statement::blob(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  return {data, static_cast<size_t>(sqlite3_column_bytes(statement_, column))};
}

int64_t Statement::integer(int column) const { return sqlite3_column_int64(statement_, column); }

Result<Statement> StatementCache::prepare(sqlite3* database, const char* sql) {
  if (!statements_.contains(sql)) {
    MUSTER_TRY(auto prepared, Statement::prepare(database, sql));
    statements_.emplace(sql, std::move(prepared));
  }
  return Statement(database, statements_.at(sql).statement_, true);
}

Status execute(sqlite3* database, const char* sql) {
  if (sqlite3_exec(database, sql, nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return fail(error_of(database));
}

}  // namespace muster::io
