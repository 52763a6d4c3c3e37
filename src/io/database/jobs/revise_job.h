#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "io/database/connection/connection.h"
#include "roles/database.h"
#include "roles/server/limits.h"

// Renames, hides and removes stored runs (docs/internals/managing-runs.md). These functions check
// no permission, and throw what SOCI does.
namespace muster::io {

// Applies the revision inside the caller's transaction, and ignores runs that are not stored.
// Returns the storage keys of the shared weights that no run uses any more.
std::set<std::string> revise_job(Connection& connection, const roles::ReviseJob& revision);

// Call it outside a transaction, after one that removed runs. It shrinks an SQLite file and empties
// its WAL, which still has the erased rows. It does not throw: if another connection is in the way,
// the free pages are reused, and later writes overwrite the WAL. PostgreSQL does this by itself.
void reclaim_space(Connection& connection);

roles::JobHistory read_history(soci::session& sql, const std::string& job);

// The runs that were accepted after `since_ms`, and still count towards the quota of a researcher
// who has removed them.
std::vector<roles::server::CountedRun> read_removed_runs(soci::session& sql, int64_t since_ms);

// A number that rises whenever a run is removed or hidden, or loses its researcher.
int64_t withdrawal_count(soci::session& sql);
// Raises that count, so that the website drops what it has cached of ended runs.
void count_withdrawal(soci::session& sql);

}  // namespace muster::io
