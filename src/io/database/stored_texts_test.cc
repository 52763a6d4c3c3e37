// Generated texts in the database: their size, and their way from earlier schemas and backups.
#include <gtest/gtest.h>

#include <cmath>

#include "base/digest.h"
#include "base/rng.h"
#include "io/database/backup.h"
#include "io/database/backup_file.h"
#include "io/database/connection/databases_for_test.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/page_rows.h"
#include "io/database/schema/table_rows.h"
#include "wire/pages/compression.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

// Words of about 4.2 bytes with Zipf's frequencies, whose ids spread over a large vocabulary.
pb::ItemResult generated_item(int tokens, Rng& rng) {
  pb::ItemResult item;
  item.set_marks(wire::item_mark::kSettled);
  item.set_request_digest(std::string(sha256(std::to_string(rng.next())).view()));
  for (const char* machine : {"m1", "m2"}) {
    pb::ItemVote& vote = *item.add_votes();
    vote.set_machine(sha256(machine).hex().substr(0, 32));
    vote.set_agrees(true);
  }
  pb::Response& response = *item.add_responses();
  response.set_loglikelihood(-1.0 / static_cast<double>(rng.next()));
  for (int i = 0; i < tokens; ++i) {
    // With 900 words the text compresses 2.6 times, as the test of the stored size requires.
    Rng word(
        static_cast<uint64_t>(std::pow(900, static_cast<double>(rng.below(1 << 20)) / (1 << 20))));
    response.add_token_ids(static_cast<uint32_t>(word.below(150'000)));
    *response.mutable_text() += ' ';
    for (int letters = word.below(5) == 0 ? 4 : 3; letters > 0; --letters) {
      *response.mutable_text() += static_cast<char>('a' + word.below(26));
    }
  }
  return item;
}

class StoredTextsTest : public DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    connection_ = open_connection(address());
    chunk_.set_task("task");
    chunk_.set_chunk(7);
    for (const int tokens : {5, 3000, 0}) *chunk_.add_results() = generated_item(tokens, rng_);
    chunk_.add_results();
  }
  soci::session& sql() { return connection_->session(); }

  // What a pool of that schema has. Chunk 8 is damaged, and the third item's answer is private.
  [[nodiscard]] std::vector<BackupRow> old_rows(long long schema) const {
    std::vector<BackupRow> rows;
    const auto add = [&](const char* table, Json row) {
      row.update({{"job", "ab"}, {"run", 1}});
      rows.push_back({table, std::move(row)});
    };
    if (schema < 4) return rows;
    add("item_marks",
        {{"task", "task"}, {"task_digest", "0f"}, {"items", marks_.size()}, {"marks", marks_}});
    Json blob = {{"task", "task"}, {"chunk", 7},
                 {"first", 0},     {"count", 4},
                 {"at_ms", 5},     {"data", to_hex(wire::compress(chunk_.SerializeAsString(), 6))}};
    add("item_blobs", blob);
    blob.update({{"chunk", 8}, {"first", 4}, {"data", "damaged"}});
    add("item_blobs", blob);
    if (schema < 10) return rows;
    for (int i = 0; i < 3; ++i) {
      add("answers", {{"model_key", wire::reuse_scope({}).model},
                      {"request_digest", to_hex(chunk_.results(i).request_digest())},
                      {"owner", i < 2 ? "everyone" : "user:other"},
                      {"result", to_hex(chunk_.results(i).SerializeAsString())},
                      {"at_ms", 5}});
    }
    for (int i = 0; i < kPages; ++i) {
      rows.push_back({"pages",
                      {{"owner", ""},
                       {"digest", to_hex(std::to_string(i))},
                       {"bytes", 2},
                       {"used_ms", 5},
                       {"data", "00ff"}}});
    }
    return rows;
  }

  void expect_whole(long long schema) {
    SCOPED_TRACE(schema);
    EXPECT_EQ(stored_schema(*connection_), kSchema);
    if (schema < 4) return;
    EXPECT_EQ(read_marks(sql(), "ab", 1).at(0).marks(), marks_);
    const KeptChunk kept = read_chunks(sql(), "ab", 1, "task", 0, 4).value().at(0);
    EXPECT_TRUE(kept.chunk.SerializeAsString() == chunk_.SerializeAsString());
    EXPECT_EQ(kept.at_ms, 5);
    EXPECT_FALSE(read_chunks(sql(), "ab", 1, "task", 4, 5));
    if (schema < 10) return;
    for (int i = 0; i < kPages; ++i) {
      EXPECT_EQ(to_hex(read_page(sql(), "", std::to_string(i)).value()), "00ff");
    }
    pb::FindAnswers asked;
    for (int i = 0; i < 3; ++i) asked.add_request_digests(chunk_.results(i).request_digest());
    const pb::FindAnswersReply reply = find_answers(sql(), {}, asked).value();
    ASSERT_EQ(reply.found_size(), 2);
    EXPECT_TRUE(reply.found(1).responses(0).text() == chunk_.results(1).responses(0).text());
  }

  void restore() {
    const auto restored = restore_backup(folder / "backup", address(), folder, {.replace = true});
    ASSERT_TRUE(restored) << restored.error().message;
  }

  long long database_bytes() {
    long long bytes = 0;
    sql() << (is_postgres()
                  ? "SELECT pg_database_size(current_database())"
                  : "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size"),
        soci::into(bytes);
    return bytes;
  }

  // Stores a run of 500,000 tokens, and returns the database's growth per token, indexes included.
  double bytes_per_token(char job, int tokens, int chunk_items) {
    constexpr int kTokens = 500'000;
    const long long before = database_bytes();
    Rng rng(static_cast<uint64_t>(tokens));
    Transaction transaction(*connection_);
    for (int first = 0; first < kTokens / tokens; first += chunk_items) {
      roles::SaveItems save{std::string(16, job), 1, 1'800'000'000'000, {}, wire::reuse_scope({})};
      save.chunk.set_task("task");
      save.chunk.set_items(kTokens / tokens);
      save.chunk.set_first(first);
      save.chunk.set_chunk(first / chunk_items);
      for (int i = 0; i < chunk_items; ++i) *save.chunk.add_results() = generated_item(tokens, rng);
      write_items(sql(), save);
    }
    transaction.commit();
    const double growth = static_cast<double>(database_bytes() - before) / kTokens;
    RecordProperty(job + std::to_string(tokens), std::to_string(growth));
    return growth;
  }

  static constexpr int kPages = 20;
  const std::string marks_ = "PPP0" + std::string(2500, 'Q');
  Rng rng_{1};
  pb::ItemChunk chunk_;
  std::unique_ptr<Connection> connection_;
};

INSTANTIATE_TEST_SUITE_P(Both, StoredTextsTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(StoredTextsTest, AHexadecimalDatabaseOpensWholeAndSoDoesItsNextBackup) {
  ASSERT_TRUE(migrate(*connection_, 12));
  RowInserter inserter(sql());
  for (const auto& [table, row] : old_rows(12)) ASSERT_TRUE(inserter.insert(table, row));
  const Status migrated = bring_up_to_date(*connection_);
  ASSERT_TRUE(migrated) << migrated.error().message;
  expect_whole(12);
  ASSERT_TRUE(write_backup(address(), folder, folder / "backup", 1));
  restore();
  expect_whole(12);
}

TEST_P(StoredTextsTest, ABackupOfEveryEarlierSchemaOpensWhole) {
  for (long long schema = 2; schema <= 12; ++schema) {
    ASSERT_TRUE(write_file_atomically(folder / "backup", [&](const Sink& sink) -> Status {
      BackupWriter writer(sink);
      MUSTER_TRY_STATUS(writer.begin(schema, 1));
      for (const BackupRow& row : old_rows(schema)) MUSTER_TRY_STATUS(writer.write(row));
      return writer.end();
    }));
    restore();
    expect_whole(schema);
  }
}

TEST_P(StoredTextsTest, ATokenTakesAtMostFiveBytesUnlessTextsAreShort) {
  const std::string text = generated_item(20'000, rng_).responses(0).text();
  EXPECT_NEAR(
      static_cast<double>(text.size()) / static_cast<double>(wire::compress(text, 6).size()), 2.6,
      0.15);
  ASSERT_TRUE(bring_up_to_date(*connection_));
  EXPECT_LT(bytes_per_token('a', 20'000, 1), 5);
  EXPECT_LT(bytes_per_token('b', 20'000, 1), 0.3) << "a second run with the same texts";
  EXPECT_LT(bytes_per_token('c', 2000, 5), 5);
  // Each item also has votes, a reuse key and index entries, which weigh more beside a short text.
  // PostgreSQL has larger row headers than SQLite, and takes 5.3 and 8.3 bytes per token here.
  EXPECT_LT(bytes_per_token('d', 400, 10), is_postgres() ? 5.5 : 5);
  EXPECT_LT(bytes_per_token('e', 100, 25), is_postgres() ? 8.5 : 6.5);
}

}  // namespace
}  // namespace muster::io
