#pragma once

#include <cstdint>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "io/database/connection/connection.h"
#include "wire/pages/page_parts.h"
#include "wire/pb.h"

// Moves a run between two SQLite databases of the current schema. A run consists of its rows in
// every table that has the columns `job` and `run`, and of the pages and texts that these use. The
// functions throw what SOCI throws.
namespace muster::io {

// Copies the run `row` from the database `source` in one transaction, and returns its number in
// `store`. That is its own number, unless another run of the job has taken it or a later one. A
// second copy changes nothing. kUnsupported: a newer release has migrated the store.
//
// It replaces an earlier snapshot of the run. A snapshot's answers are reusable once its command
// has ended.
Result<uint32_t> copy_run(const Path& source, pb::JobRow row, Connection& store);

// Stores a finished run that no server has computed, in one transaction, and returns its number.
// `chunks` has those of each task. kUnsupported is as above.
Result<uint32_t> insert_run(pb::JobRow row, const wire::PackedJob& pages,
                            const std::vector<std::vector<pb::ItemChunk>>& chunks,
                            Connection& store);

// Deletes what copy_run() copies, except for the pages and texts, which other runs may use.
void delete_copied_run(Connection& source, const pb::JobRow& row);

}  // namespace muster::io
