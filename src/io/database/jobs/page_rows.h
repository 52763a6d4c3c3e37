#pragma once

#include <soci/soci.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "wire/pb.h"
#include "wire/results/report.h"

namespace muster::io {

// Reads the tables `pages` and `reports` (schema.h) on any connection. These functions check no
// permission, and they throw what SOCI does. Digests are raw bytes.

// Small enough for one statement to hold SQLite's write lock only briefly.
constexpr size_t kPagesPerStatement = 32;

// "('ab..', 'cd..')". Hexadecimal digits are safe in a statement.
std::string sql_list_of(std::span<const std::string> digests);

// A compressed page of `owner` (wire::page_owner()). kNotFound: it is not stored.
Result<std::string> read_page(soci::session& sql, const std::string& owner,
                              const std::string& digest);

struct StoredReport {
  wire::Report report;
  std::string reporter;  // The researcher's name; empty for an operator.
  int64_t at_ms = 0;     // Unix time.
};

// Nothing if no metrics were reported for this run.
Result<std::optional<StoredReport>> read_report(soci::session& sql, const std::string& job,
                                                uint32_t run);

}  // namespace muster::io
