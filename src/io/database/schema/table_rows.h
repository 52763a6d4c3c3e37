#pragma once

#include <soci/soci.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/schema.h"

namespace muster::io {

// Rows of any table as JSON: {"job": "ab12", "run": 1}. Binary columns are in hexadecimal.
// They throw what SOCI does.

// All of them, in the order of their keys.
Status visit_rows(soci::session& sql, const Table& table,
                  const std::function<Status(const Json&)>& take);

// Remembers each table's columns, so the schema must not change while it is in use.
class RowInserter {
 public:
  explicit RowInserter(soci::session& sql) : sql_(sql) {}

  // `table` is trusted. kDataLoss: it is no row.
  Status insert(const std::string& table, const Json& row);

 private:
  soci::session& sql_;
  std::map<std::string, std::vector<TableColumn>> columns_;
};

}  // namespace muster::io
