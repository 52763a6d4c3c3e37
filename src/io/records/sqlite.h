#pragma once

#include <sqlite3.h>

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace muster::io {

// A prepared statement that finalises itself, or only resets itself if a StatementCache owns it.
// Errors are kDisk, or kDataLoss where the file is damaged. Columns and parameters count from 0 and
// 1, as SQLite's do.
class Statement {
 public:
  static Result<Statement> prepare(sqlite3* database, const char* sql);
  Statement(Statement&& other) noexcept;
  Statement& operator=(Statement&&) = delete;
  ~Statement();

  void bind(int index, std::string_view blob);
  void bind_text(int index, std::string_view text);
  void bind(int index, int64_t value);
  // true: a row is there. false: done.
  Result<bool> step();
  // Makes it ready to be bound and run again.
  void reset() { sqlite3_reset(statement_); }
  [[nodiscard]] std::string blob(int column) const;
  [[nodiscard]] int64_t integer(int column) const;

 private:
  friend class StatementCache;
  Statement(sqlite3* database, sqlite3_stmt* statement, bool is_cached = false)
      : database_(database), statement_(statement), is_cached_(is_cached) {}
  sqlite3* database_;
  sqlite3_stmt* statement_;
  bool is_cached_;
};

// Parses each statement of one connection once. Clear it before the connection is closed.
class StatementCache {
 public:
  // `sql` is a string literal. Its previous Statement must have been destroyed.
  Result<Statement> prepare(sqlite3* database, const char* sql);
  void clear() { statements_.clear(); }

 private:
  std::map<const char*, Statement> statements_;
};

Status execute(sqlite3* database, const char* sql);

}  // namespace muster::io
