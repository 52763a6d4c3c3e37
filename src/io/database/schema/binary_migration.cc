#include "io/database/schema/binary_migration.h"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/digest.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/packed_chunk.h"
#include "io/database/schema/table_rows.h"
#include "wire/pages/compression.h"

namespace muster::io {
namespace {

constexpr size_t kMaxHexChunkBytes = 2U << 20;  // After decompression.

// `data` comes last, so that SQLite reads the other columns without its overflow pages.
constexpr const char* kBinaryTables[] = {
    "ALTER TABLE pages RENAME TO old_pages",
    "ALTER TABLE item_marks RENAME TO old_item_marks",
    "ALTER TABLE item_blobs RENAME TO old_item_blobs",
    "ALTER TABLE answers RENAME TO old_answers",
    "CREATE INDEX old_answers_run ON old_answers (job, run, request_digest)",
    ("CREATE TABLE pages (owner TEXT NOT NULL, digest TEXT NOT NULL, bytes BIGINT NOT NULL, "
     "used_ms BIGINT NOT NULL, data BLOB NOT NULL, PRIMARY KEY (owner, digest))"),
    ("CREATE TABLE item_marks (job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
     "part BIGINT NOT NULL DEFAULT 0, task_digest TEXT NOT NULL, items BIGINT NOT NULL, "
     "marks TEXT NOT NULL, PRIMARY KEY (job, run, task, part))"),
    ("CREATE TABLE item_blobs (job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
     "chunk BIGINT NOT NULL, first BIGINT NOT NULL, count BIGINT NOT NULL, at_ms BIGINT NOT NULL, "
     "data BLOB NOT NULL, PRIMARY KEY (job, run, task, chunk))"),
    ("CREATE TABLE answers (model_key BLOB NOT NULL, request_digest BLOB NOT NULL, "
     "owner TEXT NOT NULL, job TEXT NOT NULL, run BIGINT NOT NULL, task TEXT NOT NULL, "
     "chunk BIGINT NOT NULL, at_ms BIGINT NOT NULL, "
     "PRIMARY KEY (model_key, request_digest, owner)) WITHOUT ROWID"),
    "CREATE TABLE texts (digest BLOB PRIMARY KEY, data BLOB NOT NULL)",
    ("CREATE TABLE run_texts (digest BLOB NOT NULL, job TEXT NOT NULL, run BIGINT NOT NULL, "
     "PRIMARY KEY (digest, job, run)) WITHOUT ROWID"),
};

constexpr const char* kBinaryTablesAreFilled[] = {
    "DROP TABLE old_answers",
    "CREATE INDEX pages_bytes ON pages (owner, bytes)",
    "CREATE INDEX pages_used ON pages (used_ms)",
    "CREATE INDEX item_blobs_first ON item_blobs (job, run, task, first)",
};

// Passes each row of an old table to `convert`, and then drops the table.
void convert_table(Connection& connection, const Table& table,
                   const std::function<Status(Json)>& convert) {
  const Status done = visit_rows(connection.session(), table, [&](const Json& row) {
    connection.got_on();
    return convert(row);
  });
  if (!done) throw std::runtime_error(done.error().message);
  connection.session() << "DROP TABLE " << table.name;
}

std::string old_data_of(const Json& row) {
  const auto& hex = row.at("data").get_ref<const std::string&>();
  return from_hex(hex).value_or(hex);
}

Status split_marks(RowInserter& inserter, Json row) {
  const auto marks = row.at("marks").get<std::string>();
  for (size_t part = 0; part * kMarksPerPart < marks.size(); ++part) {
    row["part"] = part;
    row["marks"] = marks.substr(part * kMarksPerPart, kMarksPerPart);
    MUSTER_TRY_STATUS(inserter.insert("item_marks", row));
  }
  return {};
}

// Each old answer is a copy of an item with two votes in the run that it names.
void point_answers_at(soci::session& sql, const std::string& job, uint32_t run,
                      const pb::ItemChunk& chunk) {
  const auto supports = [](const pb::ItemVote& vote) { return vote.agrees() && !vote.late(); };
  std::string digests;
  for (const pb::ItemResult& item : chunk.results()) {
    if (std::ranges::count_if(item.votes(), supports) < 2 || item.segment_votes() == 1) continue;
    digests += (digests.empty() ? "('" : ", ('") + to_hex(item.request_digest()) + "', " +
               binary_literal(sql, item.request_digest()) + ")";
  }
  if (digests.empty()) return;
  const std::string rows = " FROM (VALUES " + digests +
                           ") AS items CROSS JOIN old_answers WHERE request_digest = column1 AND "
                           "job = :job AND run = " +
                           std::to_string(run);
  // A run that continued across an upgrade can have answers of two scoring editions.
  const soci::rowset<std::string> found =
      (sql.prepare << "SELECT DISTINCT model_key" << rows, soci::use(job));
  for (const std::string& model : std::vector<std::string>(found.begin(), found.end())) {
    sql << "INSERT INTO answers (model_key, request_digest, owner, job, run, task, chunk, at_ms) "
           "SELECT "
        << binary_literal(sql, from_hex(model).value_or(model))
        << ", column2, owner, job, run, :task, " << chunk.chunk() << ", at_ms" << rows
        << " AND model_key = :model ON CONFLICT DO NOTHING",
        soci::use(chunk.task()), soci::use(job), soci::use(model);
  }
}

std::string repacked_chunk(soci::session& sql, const Json& row) {
  std::string old_data = old_data_of(row);
  const auto bytes = wire::decompress(old_data, kMaxHexChunkBytes);
  pb::ItemChunk chunk;
  if (!bytes || !chunk.ParseFromString(*bytes)) return old_data;
  const auto job = row.at("job").get<std::string>();
  const auto run = row.at("run").get<uint32_t>();
  point_answers_at(sql, job, run, chunk);
  return pack_chunk(sql, job, run, std::move(chunk));
}

}  // namespace

void migrate_to_binary(Connection& connection) {
  soci::session& sql = connection.session();
  for (const char* statement : kBinaryTables) sql << table_definition(sql, statement);
  RowInserter inserter(sql);
  convert_table(connection, {"old_pages", "owner, digest"}, [&](Json row) {
    row["data"] = to_hex(old_data_of(row));
    return inserter.insert("pages", row);
  });
  convert_table(connection, {"old_item_marks", "job, run, task"},
                [&](Json row) { return split_marks(inserter, std::move(row)); });
  convert_table(connection, {"old_item_blobs", "job, run, task, chunk"}, [&](Json row) {
    row["data"] = to_hex(repacked_chunk(sql, row));
    return inserter.insert("item_blobs", row);
  });
  for (const char* statement : kBinaryTablesAreFilled) sql << statement;
}

}  // namespace muster::io
