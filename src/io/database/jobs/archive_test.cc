#include "io/database/jobs/archive.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "io/database/connection/databases_for_test.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"

namespace muster::io {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr size_t kAll = 100;

class ArchiveTest : public DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    archive_ = std::make_unique<Archive>(address());
  }
  // As a server would have begun it.
  void begin() {
    writer_ = open_connection(address());
    ASSERT_TRUE(bring_up_to_date(*writer_));
  }
  void save(const std::string& job, uint32_t run, pb::JobState state, int64_t accepted_ms,
            const std::string& model = "org/model", int64_t ended_ms = 0,
            const std::string& commit = "") {
    pb::JobRow row;
    row.set_job(job);
    row.set_run(run);
    row.set_state(state);
    row.set_accepted_at_ms(accepted_ms);
    row.set_ended_at_ms(ended_ms);
    row.mutable_model()->set_name(model);
    row.mutable_model()->set_commit(commit);
    row.mutable_request()->add_tasks("tinyMMLU");
    write_row(writer_->session(), row);
  }
  static std::vector<std::string> names(const Result<std::vector<pb::JobRow>>& rows) {
    EXPECT_TRUE(rows) << rows.error().message;
    std::vector<std::string> names;
    for (const pb::JobRow& row : rows.value_or(std::vector<pb::JobRow>())) {
      names.push_back(row.job() + "." + std::to_string(row.run()));
    }
    return names;
  }

  std::unique_ptr<Connection> writer_;
  std::unique_ptr<Archive> archive_;
};

TEST_P(ArchiveTest, WaitsForAServerToBegin) {
  EXPECT_EQ(archive_->pool().error().code, Code::kUnavailable);
  writer_ = open_connection(address());
  EXPECT_EQ(archive_->runs({}, {}, kAll).error().code, Code::kUnavailable);
  begin();
  EXPECT_THAT(names(archive_->runs({}, {}, kAll)), IsEmpty());
  EXPECT_EQ(archive_->pool().error().code, Code::kUnavailable);
}

TEST_P(ArchiveTest, DoesNotReadWhatIsNewer) {
  begin();
  run_sql("UPDATE schema_version SET version = version + 1");
  EXPECT_EQ(archive_->runs({}, {}, kAll).error().code, Code::kUnsupported);
}

TEST_P(ArchiveTest, ListsTheLatestFirstAPageAtATime) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 10);
  save("bb", 1, pb::JOB_STATE_DONE, 20);
  save("cc", 1, pb::JOB_STATE_RUNNING, 20);
  save("aa", 2, pb::JOB_STATE_FAILED, 30);
  EXPECT_THAT(names(archive_->runs({}, {}, kAll)), ElementsAre("aa.2", "cc.1", "bb.1", "aa.1"));
  EXPECT_THAT(names(archive_->runs({}, {}, 2)), ElementsAre("aa.2", "cc.1"));
  EXPECT_THAT(names(archive_->runs({}, Archive::Place{20, "cc", 1}, kAll)),
              ElementsAre("bb.1", "aa.1"));
  EXPECT_THAT(names(archive_->runs_of("aa", {})), ElementsAre("aa.2", "aa.1"));
}

TEST_P(ArchiveTest, FiltersByStateModelTaskAndText) {
  begin();
  save("abcd0123", 1, pb::JOB_STATE_DONE, 1, "EleutherAI/pythia-14m");
  save("abcf0123", 1, pb::JOB_STATE_RUNNING, 2, "org/100%_sure");
  save("0123abcd", 1, pb::JOB_STATE_FAILED, 3, "org/abcd-model");
  const auto find = [&](const Archive::Filter& filter) {
    return names(archive_->runs(filter, {}, kAll));
  };
  EXPECT_THAT(find({.states = {"done", "failed"}}), ElementsAre("0123abcd.1", "abcd0123.1"));
  EXPECT_THAT(find({.model = "org/100%_sure"}), ElementsAre("abcf0123.1"));
  EXPECT_THAT(find({.commit = "0"}), IsEmpty());
  EXPECT_THAT(find({.text = "PYTHIA"}), ElementsAre("abcd0123.1"));
  EXPECT_THAT(find({.text = "abcd"}), ElementsAre("0123abcd.1", "abcd0123.1"));
  EXPECT_THAT(find({.text = "%_"}), ElementsAre("abcf0123.1"));
  EXPECT_THAT(find({.text = "_"}), ElementsAre("abcf0123.1"));
  EXPECT_THAT(find({.text = "'; DROP TABLE jobs; --"}), IsEmpty());
  EXPECT_EQ(find({.task = "tinyMMLU"}).size(), 3);
  EXPECT_THAT(find({.task = "tiny"}), IsEmpty());
}

TEST_P(ArchiveTest, FindsAResearchersRunsHoweverHeWasSpelt) {
  begin();
  pb::JobRow row;
  row.set_state(pb::JOB_STATE_DONE);
  for (const char* name : {"\u00c9va", "\u00e9va", "Eva"}) {
    row.set_run(row.run() + 1);
    row.set_job("aa");
    row.set_accepted_at_ms(row.run());
    row.set_researcher(name);
    write_row(writer_->session(), row);
  }
  const auto runs = archive_->runs({.researcher = "\u00c9VA"}, {}, kAll);
  ASSERT_THAT(names(runs), ElementsAre("aa.2", "aa.1"));
  EXPECT_EQ(runs->back().researcher(), "\u00c9va") << "as it was said";
}

TEST_P(ArchiveTest, ListsModelsByName) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 10, "org/b");
  save("aa", 2, pb::JOB_STATE_FAILED, 30, "org/b");
  save("bb", 1, pb::JOB_STATE_DONE, 20, "org/a");
  save("cc", 1, pb::JOB_STATE_DONE, 25, "other/100%");
  const auto find = [&](const std::string& text, const std::string& after, size_t most) {
    const auto models = archive_->models(text, {after, ""}, most);
    EXPECT_TRUE(models) << models.error().message;
    std::vector<std::string> found;
    for (const auto& model : *models) {
      found.push_back(model.place.name + " " + std::to_string(model.runs) + " " +
                      std::to_string(model.latest.accepted_at_ms()));
    }
    return found;
  };
  EXPECT_THAT(find("", "", kAll), ElementsAre("org/a 1 20", "org/b 2 30", "other/100% 1 25"));
  EXPECT_THAT(find("", "org/a", 1), ElementsAre("org/b 2 30"));
  EXPECT_THAT(find("%", "", kAll), ElementsAre("other/100% 1 25"));
  EXPECT_THAT(find("ORG/", "", kAll), ElementsAre("org/a 1 20", "org/b 2 30"));
  EXPECT_THAT(find("", "z", kAll), IsEmpty());
}

TEST_P(ArchiveTest, DirectoriesThatAreCalledAlikeAreDifferentModels) {
  begin();
  const std::string one(64, 'a'), other(64, 'b');
  save("aa", 1, pb::JOB_STATE_DONE, 10, "checkpoint-100", 0, other);
  save("bb", 1, pb::JOB_STATE_DONE, 20, "checkpoint-100", 0, one);
  save("bb", 2, pb::JOB_STATE_DONE, 30, "checkpoint-100", 0, one);
  save("cc", 1, pb::JOB_STATE_DONE, 40, "org/model", 0, std::string(40, 'a'));
  save("cc", 2, pb::JOB_STATE_DONE, 50, "org/model", 0, std::string(40, 'b'));
  const auto find = [&](const Archive::ModelPlace& after) {
    const auto models = archive_->models("", after, kAll);
    EXPECT_TRUE(models) << models.error().message;
    std::vector<std::string> found;
    for (const auto& model : *models) {
      EXPECT_EQ(model.latest.model().name(), model.place.name);
      found.push_back(model.place.directory.substr(0, 1) + " " + std::to_string(model.runs) + " " +
                      std::to_string(model.latest.accepted_at_ms()));
    }
    return found;
  };
  EXPECT_THAT(find({}), ElementsAre("a 2 30", "b 1 10", " 2 50"));
  EXPECT_THAT(find({"checkpoint-100", one}), ElementsAre("b 1 10", " 2 50"));
}

// PostgreSQL's own LOWER() would change this one's first letter.
TEST_P(ArchiveTest, FindsLettersBeyondAsciiAsTheyAreWritten) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 10, "Übung-A");
  for (const char* text : {"Übung-A", "ÜBUNG-a"}) {
    EXPECT_THAT(names(archive_->runs({.text = text}, {}, kAll)), ElementsAre("aa.1")) << text;
    EXPECT_EQ(archive_->models(text, {}, kAll)->size(), 1) << text;
  }
  // A SQLite with ICU, such as conda-forge's, also finds the other case.
  std::string lowered;
  if (!is_postgres()) writer_->session() << "SELECT LOWER('Ü')", soci::into(lowered);
  const size_t matches = lowered == "ü" ? 1 : 0;
  EXPECT_EQ(names(archive_->runs({.text = "übung"}, {}, kAll)).size(), matches);
  EXPECT_EQ(archive_->models("übung", {}, kAll)->size(), matches);
  EXPECT_THAT(names(archive_->runs({.text = "ubung"}, {}, kAll)), IsEmpty());
}

TEST_P(ArchiveTest, FindsARun) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 10);
  save("aa", 2, pb::JOB_STATE_RUNNING, 20);
  EXPECT_EQ((*archive_->run("aa", 1))->accepted_at_ms(), 10);
  EXPECT_EQ((*archive_->run("aa", {}))->run(), 2);
  EXPECT_FALSE(*archive_->run("aa", 3));
  EXPECT_FALSE(*archive_->run("bb", {}));
}

TEST_P(ArchiveTest, CountsRunsByState) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 10);
  save("aa", 2, pb::JOB_STATE_DONE, 20);
  save("bb", 1, pb::JOB_STATE_RUNNING, 30);
  const auto counted = archive_->count_runs();
  ASSERT_TRUE(counted) << counted.error().message;
  const auto& counts = *counted;
  ASSERT_EQ(counts.size(), 2);
  EXPECT_EQ(counts[0].state, "done");
  EXPECT_EQ(counts[0].runs, 2);
  EXPECT_EQ(counts[1].state, "running");
}

TEST_P(ArchiveTest, TellsWhatIsDoneInOrderOfItsEnd) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 1, "org/model", 30);
  save("bb", 1, pb::JOB_STATE_DONE, 2, "org/model", 20);
  save("cc", 1, pb::JOB_STATE_FAILED, 3, "org/model", 25);
  EXPECT_THAT(names(archive_->done_runs({}, kAll)), ElementsAre("bb.1", "aa.1"));
  EXPECT_THAT(names(archive_->done_runs({20, "bb", 1}, kAll)), ElementsAre("aa.1"));
}

TEST_P(ArchiveTest, TellsReasonsTheLatestFirst) {
  begin();
  for (uint64_t number = 1; number <= 3; ++number) {
    pb::Reason reason;
    reason.set_job("aa");
    reason.set_run(1);
    reason.set_number(number);
    write_row(writer_->session(), reason);
  }
  const auto reasons = *archive_->reasons("aa", 1, 3, kAll);
  ASSERT_EQ(reasons.size(), 2);
  EXPECT_EQ(reasons.front().number(), 2);
}

TEST_P(ArchiveTest, TellsWhatWasAboutAMachine) {
  begin();
  for (const char* job : {"aa", "bb"}) {
    for (uint64_t number = 1; number <= 2; ++number) {
      pb::Reason reason;
      reason.set_job(job);
      reason.set_run(1);
      reason.set_number(number);
      reason.set_machine(number == 1 ? "m" : "n");
      reason.set_at_ms(5);
      write_row(writer_->session(), reason);
    }
  }
  const auto all = *archive_->reasons_about("m", {}, kAll);
  ASSERT_EQ(all.size(), 2);
  EXPECT_EQ(all[0].job(), "bb");
  const auto rest = *archive_->reasons_about("m", Archive::Place{5, "bb", 1}, kAll);
  ASSERT_EQ(rest.size(), 1);
  EXPECT_EQ(rest[0].job(), "aa");
}

TEST_P(ArchiveTest, ARowThatCannotBeReadIsNamed) {
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 1);
  run_sql("UPDATE jobs SET row = 'zz'");
  const auto failed = archive_->runs({}, {}, kAll);
  EXPECT_EQ(failed.error().code, Code::kDisk);
  EXPECT_THAT(failed.error().message, testing::HasSubstr("table jobs"));
}

TEST_P(ArchiveTest, AsksAgainOnceTheDatabaseIsBack) {
  if (!is_postgres()) GTEST_SKIP() << "a file does not go away";
  begin();
  save("aa", 1, pb::JOB_STATE_DONE, 1);
  EXPECT_THAT(names(archive_->runs({}, {}, kAll)), ElementsAre("aa.1"));
  ASSERT_TRUE(PostgresForTest::get().run("kill"));
  EXPECT_EQ(archive_->runs({}, {}, kAll).error().code, Code::kUnavailable);
  ASSERT_TRUE(PostgresForTest::get().run("start"));
  EXPECT_THAT(names(archive_->runs({}, {}, kAll)), ElementsAre("aa.1"));
}

INSTANTIATE_TEST_SUITE_P(Databases, ArchiveTest, testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

}  // namespace
}  // namespace muster::io
