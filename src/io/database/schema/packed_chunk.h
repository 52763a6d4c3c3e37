#pragma once

#include <soci/soci.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// The column item_blobs.data, and the tables `texts` and `run_texts`. The functions throw what SOCI
// throws.
namespace muster::io {

// A row of `texts` has one generated text with its token ids, under their SHA-256. A row of
// `run_texts` is one run's use of it, and a text without such a row is used by no chunk.
// Texts, token ids and the rest of a chunk are compressed separately with zlib. A run that reuses a
// short text stores it again.

// From this size on, token ids included, a text has a row in `texts` that all runs share. Shorter
// ones stay in their chunk, where they compress better together.
constexpr size_t kMinSharedTextBytes = 8U << 10;

pb::PackedMessage pack_message(const google::protobuf::MessageLite& message);
// False: it is damaged.
[[nodiscard]] bool unpack_message(const pb::PackedMessage& packed,
                                  google::protobuf::MessageLite& message);

// Stores the chunk's long texts unless they exist, notes that the run uses them, and returns the
// rest in compressed form.
std::string pack_chunk(soci::session& sql, const std::string& job, uint32_t run,
                       pb::ItemChunk chunk);

// The chunk as it was given to pack_chunk(). kDataLoss: it or one of its texts is damaged.
Result<pb::ItemChunk> unpack_chunk(soci::session& sql, const std::string& bytes);

// The functions below read only a part of a chunk, which is several times faster. kDataLoss: that
// part is damaged.

Result<pb::PackedChunk> parse_packed_chunk(const std::string& bytes);
// The chunk without its generated texts and their token ids.
Result<pb::ItemChunk> unpack_without_texts(const pb::PackedChunk& packed);
// One of PackedChunk.long_texts.
Result<pb::PackedTexts> read_packed_text(soci::session& sql, const std::string& digest);
// A response for each text, which has nothing else.
Result<pb::ItemResult> unpack_without_token_ids(const pb::PackedTexts& packed);

}  // namespace muster::io
