// The tables are brought up to date once, all or nothing, and never back.
#include "io/database/schema/schema.h"

#include <gtest/gtest.h>

#include <thread>

#include "io/database/connection/databases_for_test.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/open_vote_rows.h"
#include "io/database/schema/packed_chunk.h"
#include "io/database/schema/private_jobs.h"
#include "io/database/schema/rows.h"
#include "roles/open_votes.h"
#include "wire/pb.h"

namespace muster::io {
namespace {

class SchemaTest : public DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    connection = open_connection(address());
  }
  [[nodiscard]] long long number(const std::string& query) const {
    long long number = -1;
    connection->session() << query, soci::into(number);
    return number;
  }
  // As muster left them before schemas had numbers.
  void make_old_tables(const std::string& job_row) const {
    for (const std::string& statement : {
             std::string("CREATE TABLE pool (id INTEGER PRIMARY KEY, epoch BIGINT NOT NULL, "
                         "view_number BIGINT NOT NULL, view TEXT NOT NULL)"),
             std::string("INSERT INTO pool (id, epoch, view_number, view) VALUES (1, 41, 0, '')"),
             std::string("CREATE TABLE job (job TEXT NOT NULL, run BIGINT NOT NULL, epoch BIGINT "
                         "NOT NULL, state BIGINT NOT NULL, row TEXT NOT NULL, "
                         "PRIMARY KEY (job, run))"),
             "INSERT INTO job VALUES ('a', 2, 1, 1, '" + job_row + "')",
         }) {
      connection->session() << statement;
    }
  }
  static std::string job_row() {
    pb::JobRow row;
    row.set_job("a");
    row.set_run(2);
    row.set_state(pb::JOB_STATE_RUNNING);
    row.set_accepted_at_ms(1234);
    return to_text(row);
  }

  std::unique_ptr<Connection> connection;
};

INSTANTIATE_TEST_SUITE_P(Both, SchemaTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(SchemaTest, AnEmptyDatabaseGetsAllTablesAndTheNextTimeNothing) {
  for ([[maybe_unused]] int start : {1, 2}) {
    ASSERT_TRUE(bring_up_to_date(*connection));
    EXPECT_EQ(number("SELECT version FROM schema_version"), kSchema);
    EXPECT_EQ(number("SELECT pool_epoch FROM pool"), 0);
  }
}

TEST_P(SchemaTest, WhatWasThereBeforeIsThereStill) {
  make_old_tables(job_row());
  ASSERT_TRUE(bring_up_to_date(*connection));
  EXPECT_EQ(number("SELECT pool_epoch FROM pool"), 41);
  EXPECT_EQ(number("SELECT accepted_ms FROM jobs WHERE job = 'a' AND run = 2 AND "
                   "state = 'running'"),
            1234);
}

TEST_P(SchemaTest, AMigrationThatFailsHalfWayChangesNothing) {
  make_old_tables("zz");
  const Status failed = bring_up_to_date(*connection);
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().code, Code::kDisk);
  for (const char* words : {"the schema migration failed and was rolled back: a row cannot",
                            "DELETE FROM job WHERE job = 'a' AND run = 2"}) {
    EXPECT_NE(failed.error().message.find(words), std::string::npos) << failed.error().message;
  }
  EXPECT_EQ(number("SELECT epoch FROM pool"), 41);
  connection->session() << "UPDATE job SET row = '" + job_row() + "'";
  EXPECT_TRUE(bring_up_to_date(*connection)) << "and goes on when that is mended";
}

// As the release before wrote them.
TEST_P(SchemaTest, NamesThatWereThereBecomeKeys) {
  ASSERT_TRUE(migrate(*connection, 8));
  pb::JobRow run;
  ASSERT_TRUE(from_text(job_row(), run));
  write_row(connection->session(), run);
  connection->session() << "UPDATE jobs SET researcher = '\u00c9va'";
  connection->session() << "INSERT INTO machine_owners (machine, owner) VALUES ('m1', 'Ada'), "
                           "('m2', 'ADA'), ('m3', 'ada')";
  connection->session() << "INSERT INTO machine_sightings (machine, owner, numeric_class, "
                           "first_ms, last_ms, row) VALUES ('m1', 'Ada', '', 0, 0, '')";
  ASSERT_TRUE(bring_up_to_date(*connection));
  EXPECT_EQ(number("SELECT COUNT(*) FROM jobs WHERE researcher = '\u00e9va'"), 1);
  EXPECT_EQ(number("SELECT COUNT(*) FROM machine_owners WHERE owner = 'ada'"), 3);
  EXPECT_EQ(number("SELECT COUNT(*) FROM machine_sightings WHERE owner = 'ada'"), 1);
}

TEST_P(SchemaTest, UnfinishedAnswersOfSchema16BecomeOpenVotes) {
  ASSERT_TRUE(migrate(*connection, 16));
  soci::session& sql = connection->session();
  const std::string model(64, 'c'), digest(32, 'd');
  pb::ItemChunk chunk;
  pb::ItemResult& item = *chunk.add_results();
  item.set_request_digest(digest);
  item.add_votes()->set_machine("m");
  for (const uint32_t token : {5U, 6U}) {
    item.add_first_votes()->mutable_segment()->add_token_ids(token);
    item.add_first_votes()->set_machine("m");
  }
  const std::string packed = pack_chunk(sql, "a", 2, chunk);
  sql << "INSERT INTO item_blobs (job, run, task, chunk, first, count, at_ms, data) VALUES "
         "('a', 2, 't', -1, -1, 1, 1, "
      << binary_literal(sql, packed) << ")";
  sql << "INSERT INTO answers (model_key, request_digest, owner, job, run, task, chunk, at_ms) "
         "VALUES ("
      << binary_literal(sql, std::string(32, '\xcc')) << ", " << binary_literal(sql, digest)
      << ", '0:a:2', 'a', 2, 't', -1, 1)";
  ASSERT_TRUE(bring_up_to_date(*connection));
  EXPECT_EQ(number("SELECT COUNT(*) FROM answers") + number("SELECT COUNT(*) FROM item_blobs"), 0);
  auto parts = read_open_votes(sql, model, {digest})[digest][{"a", 2}];
  ASSERT_EQ(parts.size(), 2U);
  read_open_texts(sql, model, {"a", 2}, parts[1]);
  EXPECT_EQ(roles::responses_of(parts[1].votes(0), parts[1]).at(0).token_ids(0), 6U);
}

TEST_P(SchemaTest, CheckpointsOfSchema17AreHiddenFromVisitorsUnlessPublished) {
  ASSERT_TRUE(bring_up_to_date(*connection));
  soci::session& sql = connection->session();
  for (uint32_t run = 1; run <= 300; ++run) {
    pb::JobRow row;
    row.set_job("a");
    row.set_run(run);
    if (run % 3 > 0) row.mutable_model()->set_path("/models/tuned");
    row.set_is_published(run % 3 == 2);
    write_row(sql, row);
  }
  sql << "DROP TABLE lab_runs";
  migrate_to_lab_runs(sql);
  EXPECT_EQ(number("SELECT COUNT(*) FROM lab_runs"), 100);
  EXPECT_EQ(number("SELECT COUNT(*) FROM lab_runs WHERE lab_run % 3 = 1"), 100);
}

TEST_P(SchemaTest, ANewerOneIsLeftAlone) {
  ASSERT_TRUE(bring_up_to_date(*connection));
  connection->session() << "UPDATE schema_version SET version = version + 1";
  const Status newer = bring_up_to_date(*connection);
  ASSERT_FALSE(newer);
  EXPECT_EQ(newer.error().code, Code::kUnsupported);
  EXPECT_NE(newer.error().message.find("was written by a newer muster"), std::string::npos);
}

TEST_P(SchemaTest, OfTwoServersOneMigrates) {
  make_old_tables(job_row());
  const auto other = open_connection(address());
  Status of_other;
  std::thread beside([&] { of_other = bring_up_to_date(*other); });
  const Status here = bring_up_to_date(*connection);
  beside.join();
  EXPECT_TRUE(here);
  EXPECT_TRUE(of_other) << of_other.error().message;
  EXPECT_EQ(number("SELECT COUNT(*) FROM jobs"), 1);
}

}  // namespace
}  // namespace muster::io
