#pragma once

#include <soci/soci.h>

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/database/jobs/chunk_rows.h"
#include "roles/database.h"

namespace muster::io {

// A row of item_marks has one character for each of up to 1,024 items of a task. Maps and
// comparisons read only these. A missing part has only open items.
// A row of item_blobs is a PackedChunk (schema/packed_chunk.h).

// What became of the items of a run: tables item_marks and item_blobs (schema.h). They throw what
// SOCI does.

// A chunk, added to what its task's row of marks and its own row have (roles/kept_items.h). Reads
// that one first.
void write_items(soci::session& sql, const roles::SaveItems& said);
void write_votes(soci::session& sql, const roles::SaveVotes& save);

// Of each task of which some items are settled, in order of their names.
std::vector<pb::TaskMarks> read_marks(soci::session& sql, const std::string& job, uint32_t run);

}  // namespace muster::io
