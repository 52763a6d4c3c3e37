#pragma once

#include <sqlite3.h>

#include <cstdint>

#include "base/file.h"
#include "base/result.h"

// Returns the space of deleted rows to the file system, with SQLite's incremental vacuum.
namespace muster::io {

// Releases before 7 made files that cannot shrink. This rewrites such a file in place, unless its
// rows take more than `max_bytes` or the disk of `folder` lacks room for the copies.
Status make_shrinkable(sqlite3* database, const Path& folder, uint64_t max_bytes);

// Shrinks the file by up to 16 MiB, so that writes never wait long. Returns whether there is more.
Result<bool> shrink_a_little(sqlite3* database);

}  // namespace muster::io
