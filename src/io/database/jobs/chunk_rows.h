#pragma once

#include <soci/soci.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "roles/database.h"

// The table item_blobs. The functions throw what SOCI throws. Their cost does not grow with the
// task.
namespace muster::io {

// Replaces the chunk's row, which keeps the time of its first version.
void write_chunk(soci::session& sql, const roles::SaveItems& save);

struct ChunkId {
  std::string job;
  uint32_t run = 0;
  std::string task;
  uint32_t number = 0;
  auto operator<=>(const ChunkId&) const = default;
};
// Empty if there is none, or if it is damaged.
pb::ItemChunk read_chunk(soci::session& sql, const ChunkId& id);

struct KeptChunk {
  pb::ItemChunk chunk;
  // When the server had the first of its items, in Unix time. Older items have no other time.
  int64_t at_ms = 0;
};
// The task's chunks that have items in [from, to), in order. kDisk: one cannot be read.
Result<std::vector<KeptChunk>> read_chunks(soci::session& sql, const std::string& job, uint32_t run,
                                           const std::string& task, uint32_t from, uint32_t to);

}  // namespace muster::io
