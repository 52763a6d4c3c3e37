#pragma once

#include "io/database/connection/connection.h"

namespace muster::io {

// Migrates schema 12 to 13: chunks and pages become binary, `answers` points into the chunks
// instead of holding copies, and a task's marks are split into parts. It holds a few rows in memory
// at a time. A damaged chunk or page keeps its bytes and stays unreadable. Throws on failure.
void migrate_to_binary(Connection& connection);

}  // namespace muster::io
