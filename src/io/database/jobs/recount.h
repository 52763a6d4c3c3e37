#pragma once

#include "io/database/connection/connection.h"
#include "io/database/jobs/voter_rows.h"

namespace muster::io {

// Counts the votes of a finished run again without its revoked voters, and updates its result and
// the marks of its items. Scores do not change. Repeating the call changes nothing.
//
// Reads all items of the run. Call it in a transaction. Throws what SOCI throws.
void recount_run(Connection& connection, const RunId& id);

// Reads a run and locks it until the transaction ends, because a recount and a report both rewrite
// finished runs. Empty if its row cannot be read.
pb::JobRow lock_run(soci::session& sql, const RunId& id);

}  // namespace muster::io
