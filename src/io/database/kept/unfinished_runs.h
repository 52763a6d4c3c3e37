#pragma once

#include <map>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "io/database/connection/connection.h"

// Shows the runs of other local commands in the store, as snapshots (wire/runs/unfinished_run.h).
// The commands that read runs do the copying, so a run that nobody looks at pays nothing. All
// functions require lock_store().
namespace muster::io {

// Records that `database` has a running job. The command counts as running until the descriptor is
// closed, however its process ends. `resume_command` may be empty. kDisk.
Result<Descriptor> register_command(const Path& store, const Path& database,
                                    const std::string& resume_command);

// Brings the snapshots of all registered commands up to date. It skips a command whose database is
// busy, damaged or of another schema. It throws what SOCI throws for the store.
void refresh_snapshots(const Path& store_file, Connection& store);

// The same for the interrupted commands other than that of `own_database`, so that a new command
// can reuse their answers. Returns the jobs whose ended runs the store has not taken, each with the
// database that has it.
using WaitingRuns = std::map<std::string, Path>;
WaitingRuns adopt_interrupted_runs(const Path& store_file, const Path& own_database,
                                   Connection& store);

}  // namespace muster::io
