#include "io/database/schema/packed_chunk.h"

#include "base/digest.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/message_text.h"
#include "muster/v1/pages.pb.h"
#include "wire/pages/compression.h"

namespace muster::io {
namespace {

constexpr int kChunkCompressionLevel = 6;
constexpr size_t kMaxUnpackedChunkBytes = 16U << 20;  // Bounds what a damaged size can allocate.

tl::unexpected<Error> corrupt_chunk() { return fail(Code::kDataLoss, "the data is corrupt"); }

template <typename Message>
Result<Message> unpack_message(const pb::PackedMessage& packed) {
  Message message;
  if (!io::unpack_message(packed, message)) return corrupt_chunk();
  return message;
}

void swap_generated(pb::Response& a, pb::Response& b) {
  a.mutable_text()->swap(*b.mutable_text());
  a.mutable_token_ids()->Swap(b.mutable_token_ids());
}

pb::PackedTexts pack_texts(pb::ItemResult texts) {
  pb::ItemResult ids;
  for (pb::Response& text : *texts.mutable_responses()) {
    ids.add_responses()->mutable_token_ids()->Swap(text.mutable_token_ids());
  }
  pb::PackedTexts packed;
  *packed.mutable_texts() = pack_message(texts);
  *packed.mutable_token_ids() = pack_message(ids);
  return packed;
}

Result<pb::ItemResult> unpack_texts(const pb::PackedTexts& packed, int count) {
  MUSTER_TRY(auto texts, unpack_message<pb::ItemResult>(packed.texts()));
  MUSTER_TRY(const auto ids, unpack_message<pb::ItemResult>(packed.token_ids()));
  if (texts.responses_size() != count || ids.responses_size() != count) return corrupt_chunk();
  for (int i = 0; i < count; ++i) texts.mutable_responses(i)->MergeFrom(ids.responses(i));
  return texts;
}

Result<pb::Response> read_long_text(soci::session& sql, const std::string& digest) {
  MUSTER_TRY(const pb::PackedTexts packed, read_packed_text(sql, digest));
  MUSTER_TRY(pb::ItemResult texts, unpack_texts(packed, 1));
  return std::move(*texts.mutable_responses(0));
}

// Returns its digest. A damaged row is replaced, or it would spoil every later run with this text.
std::string write_long_text(soci::session& sql, const std::string& job, uint32_t run,
                            const pb::Response& text) {
  std::string digest(sha256(text.SerializeAsString()).view());
  const std::string key = binary_literal(sql, digest);
  sql << "INSERT INTO run_texts (digest, job, run) VALUES (" << key << ", :job, " << run
      << ") ON CONFLICT DO NOTHING",
      soci::use(job);
  if (read_long_text(sql, digest)) return digest;
  pb::ItemResult alone;
  *alone.add_responses() = text;
  sql << "INSERT INTO texts (digest, data) VALUES (" << key << ", "
      << binary_literal(sql, pack_texts(std::move(alone)).SerializeAsString())
      << ") ON CONFLICT (digest) DO UPDATE SET data = excluded.data";
  return digest;
}

// An item that generates has one response. Null if there is no such item or response.
pb::Response* generated_response(pb::ItemChunk& chunk, int64_t index) {
  if (index >= chunk.results_size()) return nullptr;
  pb::ItemResult& item = *chunk.mutable_results(static_cast<int>(index));
  return item.responses().empty() ? nullptr : item.mutable_responses(0);
}

}  // namespace

pb::PackedMessage pack_message(const google::protobuf::MessageLite& message) {
  const std::string bytes = message.SerializeAsString();
  pb::PackedMessage packed;
  packed.set_size(static_cast<uint32_t>(bytes.size()));
  packed.set_zlib(wire::compress(bytes, kChunkCompressionLevel));
  return packed;
}

bool unpack_message(const pb::PackedMessage& packed, google::protobuf::MessageLite& message) {
  if (packed.size() > kMaxUnpackedChunkBytes) return false;
  const auto bytes = wire::decompress(packed.zlib(), packed.size());
  return bytes && message.ParseFromString(*bytes);
}

std::string pack_chunk(soci::session& sql, const std::string& job, uint32_t run,
                       pb::ItemChunk chunk) {
  pb::PackedChunk packed;
  pb::ItemResult short_texts;
  bool has_short_text = false;
  for (int i = 0; i < chunk.results_size(); ++i) {
    pb::Response& text = *short_texts.add_responses();
    if (pb::Response* response = generated_response(chunk, i)) swap_generated(*response, text);
    const size_t bytes = text.ByteSizeLong();
    if (bytes < kMinSharedTextBytes) {
      has_short_text |= bytes > 0;
      continue;
    }
    pb::PackedChunk::LongText& reference = *packed.add_long_texts();
    reference.set_item(static_cast<uint32_t>(i));
    reference.set_digest(write_long_text(sql, job, run, text));
    text.Clear();
  }
  if (has_short_text) *packed.mutable_short_texts() = pack_texts(std::move(short_texts));
  *packed.mutable_chunk() = pack_message(chunk);
  return packed.SerializeAsString();
}

Result<pb::PackedChunk> parse_packed_chunk(const std::string& bytes) {
  pb::PackedChunk packed;
  if (!packed.ParseFromString(bytes) || !packed.has_chunk()) return corrupt_chunk();
  // A damaged tag would otherwise drop the texts without an error.
  if (!pb::PackedChunk::GetReflection()->GetUnknownFields(packed).empty()) return corrupt_chunk();
  return packed;
}

Result<pb::ItemChunk> unpack_without_texts(const pb::PackedChunk& packed) {
  return unpack_message<pb::ItemChunk>(packed.chunk());
}

Result<pb::PackedTexts> read_packed_text(soci::session& sql, const std::string& digest) {
  std::string hex;
  sql << "SELECT " << hex_column(sql, "data")
      << " FROM texts WHERE digest = " << binary_literal(sql, digest),
      soci::into(hex);
  if (!sql.got_data()) return fail(Code::kDataLoss, "a generated text is missing");
  pb::PackedTexts packed;
  if (!from_text(hex, packed)) return corrupt_chunk();
  return packed;
}

Result<pb::ItemResult> unpack_without_token_ids(const pb::PackedTexts& packed) {
  return unpack_message<pb::ItemResult>(packed.texts());
}

Result<pb::ItemChunk> unpack_chunk(soci::session& sql, const std::string& bytes) {
  MUSTER_TRY(const pb::PackedChunk packed, parse_packed_chunk(bytes));
  MUSTER_TRY(auto chunk, unpack_without_texts(packed));
  if (packed.has_short_texts()) {
    MUSTER_TRY(pb::ItemResult texts, unpack_texts(packed.short_texts(), chunk.results_size()));
    for (int i = 0; i < chunk.results_size(); ++i) {
      pb::Response* response = generated_response(chunk, i);
      if (response != nullptr) swap_generated(*response, *texts.mutable_responses(i));
    }
  }
  for (const pb::PackedChunk::LongText& reference : packed.long_texts()) {
    pb::Response* response = generated_response(chunk, reference.item());
    if (response == nullptr) return corrupt_chunk();
    MUSTER_TRY(pb::Response text, read_long_text(sql, reference.digest()));
    swap_generated(*response, text);
  }
  return chunk;
}

}  // namespace muster::io
