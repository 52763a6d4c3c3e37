#include "io/records/free_space.h"

#include <filesystem>
#include <system_error>

#include "io/records/sqlite.h"

namespace muster::io {
namespace {

constexpr char kTruncateLog[] = "PRAGMA wal_checkpoint(TRUNCATE)";

Result<uint64_t> number_from(sqlite3* database, const char* sql) {
  MUSTER_TRY(auto query, Statement::prepare(database, sql));
  MUSTER_TRY(const bool has_row, query.step());
  return has_row ? static_cast<uint64_t>(query.integer(0)) : uint64_t{0};
}

}  // namespace

Status make_shrinkable(sqlite3* database, const Path& folder, uint64_t max_bytes) {
  MUSTER_TRY(const uint64_t mode, number_from(database, "PRAGMA auto_vacuum"));
  if (mode != 0) return {};
  MUSTER_TRY(const uint64_t bytes,
             number_from(database,
                         "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, "
                         "pragma_freelist_count, pragma_page_size"));
  // VACUUM makes one copy in a temporary file and one in the log. A third is left for the lender.
  std::error_code error;
  const uint64_t available = std::filesystem::space(folder, error).available;
  if (bytes > max_bytes || error || available < 3 * bytes) return {};
  Status rewritten = execute(database, "PRAGMA auto_vacuum = INCREMENTAL; VACUUM");
  MUSTER_TRY_STATUS(execute(database, kTruncateLog));
  return rewritten;
}

Result<bool> shrink_a_little(sqlite3* database) {
  MUSTER_TRY(const uint64_t before, number_from(database, "PRAGMA freelist_count"));
  if (before == 0) return false;
  // Emptying the log first makes room on a full disk.
  MUSTER_TRY_STATUS(execute(database, kTruncateLog));
  MUSTER_TRY_STATUS(execute(database, "PRAGMA incremental_vacuum(4096)"));
  MUSTER_TRY_STATUS(execute(database, kTruncateLog));
  MUSTER_TRY(const uint64_t after, number_from(database, "PRAGMA freelist_count"));
  return after > 0 && after < before;
}

}  // namespace muster::io
