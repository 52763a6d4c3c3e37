#pragma once

#include "base/file.h"
#include "base/result.h"

namespace muster::io {

// Locks the file `lock` beside the store until the descriptor is closed. Every write and checkpoint
// of the store needs it: up to version 3.51.2, SQLite can damage a WAL database if one connection
// makes a checkpoint while another writes. The lock also excludes other threads, and is not
// recursive.
//
// If the folder is read-only or its file system refuses flock(), it succeeds without a lock.
// kTryLater: another command has held the lock for 60 s.
Result<Descriptor> lock_store(const Path& store);

}  // namespace muster::io
