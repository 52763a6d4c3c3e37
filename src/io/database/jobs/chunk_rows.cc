#include "io/database/jobs/chunk_rows.h"

#include "base/digest.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/packed_chunk.h"

namespace muster::io {
namespace {

constexpr int kPackedChunksPerQuery = 16;

// The first item of the last chunk that begins at `item` or before it; 0 if there is none.
long long chunk_start(soci::session& sql, const std::string& job, uint32_t run,
                      const std::string& task, uint32_t item) {
  long long first = 0;
  sql << "SELECT first FROM item_blobs WHERE job = :job AND run = " << run
      << " AND task = :task AND first <= " << item << " ORDER BY first DESC LIMIT 1",
      soci::use(job), soci::use(task), soci::into(first);
  return first;
}

}  // namespace

void write_chunk(soci::session& sql, const roles::SaveItems& save) {
  const pb::ItemChunk& chunk = save.chunk;
  const std::string data = binary_literal(sql, pack_chunk(sql, save.job, save.run, chunk));
  sql << "INSERT INTO item_blobs (job, run, task, chunk, first, count, at_ms, data) VALUES (:job, "
      << save.run << ", :task, " << chunk.chunk() << ", " << chunk.first() << ", "
      << chunk.results_size() << ", " << save.at_ms << ", " << data
      << ") ON CONFLICT (job, run, task, chunk) DO UPDATE SET first = excluded.first, "
         "count = excluded.count, data = excluded.data",
      soci::use(save.job), soci::use(chunk.task());
}

pb::ItemChunk read_chunk(soci::session& sql, const ChunkId& id) {
  std::string hex;
  sql << "SELECT " << hex_column(sql, "data")
      << " FROM item_blobs WHERE job = :job AND run = " << id.run
      << " AND task = :task AND chunk = " << id.number,
      soci::use(id.job), soci::use(id.task), soci::into(hex);
  return unpack_chunk(sql, from_hex(hex).value_or("")).value_or(pb::ItemChunk());
}

Result<std::vector<KeptChunk>> read_chunks(soci::session& sql, const std::string& job, uint32_t run,
                                           const std::string& task, uint32_t from, uint32_t to) {
  const long long first = chunk_start(sql, job, run, task, from);
  long long at_ms = 0;
  std::string hex;
  soci::statement rows =
      (sql.prepare << "SELECT at_ms, " << hex_column(sql, "data")
                   << " FROM item_blobs WHERE job = :job AND run = " << run
                   << " AND task = :task AND first >= " << first << " AND first < " << to
                   << " AND first + count > " << from << " ORDER BY first",
       soci::use(job), soci::use(task), soci::into(at_ms), soci::into(hex));
  rows.execute();
  std::vector<KeptChunk> chunks;
  while (rows.fetch()) {
    auto chunk = unpack_chunk(sql, from_hex(hex).value_or(""));
    if (!chunk) {
      return fail(Code::kDisk, "the results of items " + std::to_string(from) + " to " +
                                   std::to_string(to) + " of " + task + " in job " + job +
                                   " cannot be read: " + chunk.error().message);
    }
    chunks.push_back({std::move(*chunk), at_ms});
  }
  return chunks;
}

Result<std::vector<PackedItems>> read_packed_chunks(soci::session& sql, const std::string& job,
                                                    uint32_t run, const std::string& task,
                                                    uint32_t from) {
  const long long start = chunk_start(sql, job, run, task, from);
  long long first = 0, count = 0;
  // SQLite can return a blob as a string. Going through hex would take a third of a search's time.
  const bool is_raw = sql.get_backend_name() == "sqlite3";
  std::string data;
  soci::statement rows =
      (sql.prepare << "SELECT first, count, " << (is_raw ? "data" : hex_column(sql, "data"))
                   << " FROM item_blobs WHERE job = :job AND run = " << run
                   << " AND task = :task AND first >= " << start << " AND first + count > " << from
                   << " ORDER BY first LIMIT " << kPackedChunksPerQuery,
       soci::use(job), soci::use(task), soci::into(first), soci::into(count), soci::into(data));
  rows.execute();
  std::vector<PackedItems> chunks;
  while (rows.fetch()) {
    auto packed = is_raw ? parse_packed_chunk(data) : from_hex(data).and_then(parse_packed_chunk);
    if (!packed) {
      return fail(Code::kDisk, "the result of item " + std::to_string(first) + " of " + task +
                                   " in job " + job + " cannot be read: " + packed.error().message);
    }
    chunks.push_back(
        {static_cast<size_t>(first), static_cast<size_t>(first + count), *std::move(packed)});
  }
  return chunks;
}

}  // namespace muster::io
