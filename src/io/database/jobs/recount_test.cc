#include "io/database/jobs/recount.h"

#include <gtest/gtest.h>

#include "base/digest.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/archive.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

class RecountTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    connection_ = open_connection(address());
  }
  soci::session& sql() { return connection_->session(); }
  static std::string question(int number) {
    return std::string(sha256(std::to_string(number)).view());
  }
  // Each entry is an item, with one letter per voter. An item without voters is reused.
  void finish(const std::string& job, const std::vector<std::string>& items) {
    pb::JobRow row;
    row.set_job(job);
    row.set_run(1);
    row.set_state(pb::JOB_STATE_DONE);
    pb::TaskResult& task = *row.mutable_result()->add_tasks();
    task.set_task("task");
    task.set_note("own note");
    task.set_items(std::ssize(items));
    task.set_wanted_votes(2);
    task.set_least_votes(2);
    for (uint32_t i = 0; i < items.size(); ++i) {
      roles::SaveItems save{job, 1, 1, {}, wire::reuse_scope(row)};
      save.chunk.set_task("task");
      save.chunk.set_items(static_cast<uint32_t>(items.size()));
      save.chunk.set_chunk(i);
      save.chunk.set_first(i);
      pb::ItemResult& item = *save.chunk.add_results();
      item.set_marks(wire::item_mark::kSettled);
      item.set_request_digest(question(static_cast<int>(i)));
      if (items[i].empty()) item.mutable_reused_from()->set_votes(2);
      for (const char machine : items[i]) {
        pb::ItemVote& vote = *item.add_votes();
        vote.set_machine(std::string(1, machine));
        vote.set_agrees(true);
      }
      write_items(sql(), save);
    }
    write_row(sql(), row);
  }
  void set_quarantined(const std::string& id, bool is_quarantined) {
    pb::MachineRow machine;
    machine.set_machine(id);
    machine.set_quarantined(is_quarantined);
    write_row(sql(), machine);
    write_trust(sql(), machine);
  }
  pb::TaskResult recounted(const std::string& job) {
    while (const auto run = next_run_to_recount(sql())) recount_run(*connection_, *run);
    return Archive(address()).run(job, 1)->value().result().tasks(0);
  }
  int reusable() {
    pb::FindAnswers asked;
    for (int i = 0; i < 4; ++i) asked.add_request_digests(question(i));
    return find_answers(sql(), pb::JobRow(), asked)->found_size();
  }

  std::unique_ptr<Connection> connection_;
};

INSTANTIATE_TEST_SUITE_P(Both, RecountTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(RecountTest, AFailedRunsScoresLoseTheVotesToo) {
  finish("first", {"ab", "bc"});
  pb::JobRow row = lock_run(sql(), {"first", 1});
  row.set_state(pb::JOB_STATE_FAILED);
  row.set_allocated_partial(row.release_result());
  write_row(sql(), row);
  set_quarantined("a", true);
  while (const auto run = next_run_to_recount(sql())) recount_run(*connection_, *run);
  EXPECT_EQ(lock_run(sql(), {"first", 1}).partial().tasks(0).items_revoked(), 1);
}

TEST_P(RecountTest, ARunAndThoseThatReusedItLoseTheVotesForGood) {
  finish("first", {"ab", "bc", "cd", "acd"});
  finish("second", {"", "", "", ""});
  set_quarantined("a", true);
  EXPECT_EQ(recounted("first").least_votes(), 1u);
  EXPECT_EQ(recounted("first").items_below(), 1);
  set_quarantined("a", false);
  set_quarantined("b", true);
  for (const char* job : {"first", "second"}) {
    const pb::TaskResult task = recounted(job);
    EXPECT_EQ(task.least_votes(), 0u);
    EXPECT_EQ(task.items_below(), 2);
    EXPECT_EQ(task.note(),
              "2 of 4 items relied on a machine that was later quarantined or removed, so repeat "
              "the command to check them; own note");
    EXPECT_EQ(read_marks(sql(), job, 1).at(0).marks(), "TTPP");
  }
  EXPECT_EQ(reusable(), 1);

  finish("third", {"ac", "bc"});
  EXPECT_EQ(recounted("third").items_revoked(), 1) << "a is pardoned, and b is not";
  EXPECT_EQ(reusable(), 2);
}

TEST_P(RecountTest, OnlyAnOperatorsRemovalRevokesVotes) {
  finish("first", {"ab"});
  const auto reusable_after_removal = [&](bool by_owner, int64_t drained_at_ms) {
    pb::MachineRow machine;
    machine.set_machine("a");
    machine.set_removed_at_ms(2);
    machine.set_removed_by_owner(by_owner);
    machine.set_drained_at_ms(drained_at_ms);
    write_trust(sql(), machine);
    return reusable();
  };
  EXPECT_EQ(reusable_after_removal(true, 0), 1);
  EXPECT_EQ(reusable_after_removal(false, 1), 1);
  EXPECT_EQ(reusable_after_removal(false, 0), 0);
}

TEST_P(RecountTest, TheMigrationRevokesTheVotesOfQuarantinedMachines) {
  finish("first", {"ab", "bc"});
  set_quarantined("a", true);
  sql() << "DROP TABLE run_voters";
  sql() << "DROP TABLE distrusted_machines";
  sql() << "UPDATE schema_version SET version = 11";
  ASSERT_TRUE(migrate(*connection_, 12));
  sql() << "UPDATE schema_version SET version = " << kSchema;
  EXPECT_EQ(recounted("first").items_revoked(), 1);
}

}  // namespace
}  // namespace muster::io
