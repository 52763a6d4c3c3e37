#pragma once

#include <soci/soci.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "wire/pb.h"

// The column item_blobs.data, and the tables `texts` and `run_texts`. The functions throw what SOCI
// throws.
namespace muster::io {

// From this size on, token ids included, a text has a row in `texts` that all runs share. Shorter
// ones stay in their chunk, where they compress better together.
constexpr size_t kMinSharedTextBytes = 8U << 10;

// Stores the chunk's long texts unless they exist, notes that the run uses them, and returns the
// rest in compressed form.
std::string pack_chunk(soci::session& sql, const std::string& job, uint32_t run,
                       pb::ItemChunk chunk);

// The chunk as it was given to pack_chunk(). kDataLoss: it or one of its texts is damaged.
Result<pb::ItemChunk> unpack_chunk(soci::session& sql, const std::string& bytes);

}  // namespace muster::io
