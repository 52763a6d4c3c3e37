#pragma once

#include <soci/soci.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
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

// A chunk as it is stored. schema/packed_chunk.h unpacks its parts.
struct PackedItems {
  size_t first = 0, end = 0;  // Its items.
  pb::PackedChunk packed;
};
// The task's next few chunks, in order, that have item `from` or later ones. Empty: there is none.
// kDisk: one cannot be read.
Result<std::vector<PackedItems>> read_packed_chunks(soci::session& sql, const std::string& job,
                                                    uint32_t run, const std::string& task,
                                                    uint32_t from);

}  // namespace muster::io
