#pragma once

#include <soci/soci.h>

#include <map>
#include <string>
#include <utility>

#include "wire/pb.h"

namespace muster::io {

// Rows of the tables (schema.h), as they are written: in the place of the one before, with what
// people ask for in columns of its own. They throw what SOCI does.
void write_row(soci::session& sql, const pb::JobRow& row);  // And its results, once it has some.
void write_row(soci::session& sql, const pb::MachineRow& row);
void write_owner(soci::session& sql, const pb::MachineRow& row);  // If it says whose it is.
// Only the latest of a job are kept: roles::kMostReasons, of its latest run.
void write_row(soci::session& sql, const pb::Reason& reason);
void write_row(soci::session& sql, const pb::TokenRow& row);
void write_row(soci::session& sql, const pb::PoolRow& row);
// An empty row if there is no readable one.
pb::PoolRow read_pool_row(soci::session& sql);

// Rows of jobs, many in a statement: to PostgreSQL a statement is more work than its row, and a
// round trip. Once flushed it is as if each had been written when it was added. Inside a
// transaction; throws what SOCI does.
class JobRows {
 public:
  explicit JobRows(soci::session& sql) : sql_(sql) {}  // Which outlives it.

  void add(const pb::JobRow& row);
  void flush();

 private:
  struct Columns {
    std::string state, researcher, model, commit, tasks, reason, text;
    long long epoch, settled, total, accepted, ended;
  };

  soci::session& sql_;
  // By job and run, the latest: a statement may not change a row twice. With so many, or of so many
  // bytes, they are flushed.
  static constexpr size_t kMostRows = 16, kMostBytes = 64 << 10;
  std::map<std::pair<std::string, long long>, Columns> waiting_;
  size_t bytes_ = 0;  // Added since.
};

// An SQL expression for the column `row` of the table jobs, which the query calls `jobs_table`. For
// a job with many tasks, it yields the stored wire::abridged() row instead.
std::string abridged_row_of(const std::string& jobs_table);

// "('done', 'failed', 'cancelled')": nothing comes after them but another run.
std::string list_of_what_is_over();

}  // namespace muster::io
