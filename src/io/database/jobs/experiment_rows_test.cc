#include "io/database/jobs/experiment_rows.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "io/database/jobs/revise_job.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/rows.h"
#include "wire/runs/experiment.h"

namespace muster::io {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::string id_of_job(char letter) {
  std::string id(16, letter);
  return id;
}

pb::Submitter submitter_named(const std::string& researcher, const std::string& name,
                              int64_t at_ms) {
  pb::Submitter submitter;
  submitter.set_researcher(researcher);
  submitter.set_name(name);
  submitter.set_named_at_ms(at_ms);
  return submitter;
}

pb::JobRow run_of_submitters(char job, const std::vector<pb::Submitter>& submitters,
                             uint32_t number = 1) {
  pb::JobRow row;
  row.set_job(id_of_job(job));
  row.set_run(number);
  row.set_state(pb::JOB_STATE_DONE);
  row.set_accepted_at_ms(5);
  row.set_researcher(submitters.front().researcher());
  row.mutable_model()->set_name("lab/model");
  row.mutable_submitters()->Assign(submitters.begin(), submitters.end());
  return row;
}

// Such as "x: a1 b1- ?", where - marks a removed run and ? one without a job.
std::vector<std::string> listed_experiments(soci::session& sql, const ExperimentFilter& filter,
                                            size_t most = 100) {
  const auto experiments = read_experiments(sql, filter, most).value();
  std::vector<std::string> lines;
  for (const pb::Experiment& experiment : experiments) {
    std::string& line = lines.emplace_back(experiment.name() + ":");
    for (const pb::ExperimentEntry& entry : experiment.entries()) {
      for (const pb::ExperimentRun& run : entry.runs()) {
        line += run.job().empty() ? " ?" : " " + run.job().substr(0, 1) + std::to_string(run.run());
        if (run.is_removed() && !run.job().empty()) line += '-';
      }
    }
  }
  return lines;
}

class ExperimentRowsTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    connection_ = open_connection(address());
  }
  [[nodiscard]] soci::session& sql() const { return connection_->session(); }

  // One model for each letter of `jobs`, of which ? is not submitted and . is left out.
  void keep(const std::string& researcher, const std::string& name, const std::string& jobs,
            bool restarts = true) {
    pb::PutExperiment asked;
    asked.set_key(name);
    asked.set_restarts(restarts);
    asked.mutable_experiment()->set_name(name);
    asked.mutable_experiment()->set_command("muster run --prompt 'Of " + name + "'");
    for (size_t i = 0; i < jobs.size(); ++i) {
      if (jobs[i] == '.') continue;
      pb::ExperimentEntry& entry = *asked.mutable_experiment()->add_entries();
      entry.set_model("Model" + std::to_string(i));
      entry.set_name(jobs.size() == 1 ? name : name + "/m" + std::to_string(i));
      pb::ExperimentRun& run = *entry.add_runs();
      run.set_name(entry.name());
      run.set_job(jobs[i] == '?' ? "" : id_of_job(jobs[i]));
      run.set_run(1);
    }
    ASSERT_TRUE(change_experiments(sql(), researcher, asked, ++now_ms_));
  }
  [[nodiscard]] std::vector<std::string> of(const std::string& researcher) const {
    return listed_experiments(sql(), {.viewer = {.name = researcher}});
  }

  std::unique_ptr<Connection> connection_;
  int64_t now_ms_ = 100;
};

INSTANTIATE_TEST_SUITE_P(Both, ExperimentRowsTest,
                         ::testing::Values(Kind::kSqlite, Kind::kPostgres), name_of_kind);

TEST_P(ExperimentRowsTest, ACommandFillsItsExperimentAndARepetitionReplacesIt) {
  keep("ada", "x", "a?");
  keep("ada", "y", "a");
  EXPECT_THAT(of("ada"), ElementsAre("y: a1", "x: a1 ?"));
  keep("ada", "x", ".b", false);
  EXPECT_THAT(of("ada"), ElementsAre("y: a1", "x: a1 b1"));
  keep("ada", "x", "..c", false);
  EXPECT_THAT(of("ada"), ElementsAre("x: a1 b1 c1", "y: a1"));
  keep("ada", "x", "d?");
  EXPECT_THAT(of("ada"), ElementsAre("x: d1 ?", "y: a1"));
}

TEST_P(ExperimentRowsTest, OnlyItsOwnerAndOperatorsFindAnExperiment) {
  keep("ada", "5%_x", "ab");
  keep("bob", "5%_x", "c");
  keep("", "500x", "a");
  const wire::JobViewer all = wire::JobViewer::all_seeing(), ada{.name = "Ada"};
  EXPECT_THAT(of(""), IsEmpty());
  EXPECT_THAT(of("Bob"), ElementsAre("5%_x: c1"));
  EXPECT_THAT(listed_experiments(sql(), {.viewer = all, .only_own = true}),
              ElementsAre("500x: a1"));
  EXPECT_THAT(listed_experiments(sql(), {.viewer = ada, .id = wire::experiment_id("bob", "5%_x")}),
              IsEmpty());
  EXPECT_THAT(listed_experiments(sql(), {.viewer = all, .text = "OF 5%_"}),
              ElementsAre("5%_x: c1", "5%_x: a1 b1"));
  EXPECT_THAT(listed_experiments(sql(), {.viewer = all, .text = "model1"}),
              ElementsAre("5%_x: a1 b1"));
  EXPECT_THAT(listed_experiments(sql(), {.viewer = ada, .name = "5%_x/m1"}),
              ElementsAre("5%_x: a1 b1"));
  EXPECT_THAT(listed_experiments(sql(), {.viewer = ada, .name = "5%"}), IsEmpty());
  EXPECT_THAT(listed_experiments(sql(), {.viewer = all, .job = id_of_job('a')}),
              ElementsAre("500x: a1", "5%_x: a1 b1"));
  const pb::Experiment latest = read_experiments(sql(), {.viewer = all}, 1).value().at(0);
  EXPECT_THAT(listed_experiments(sql(), {.viewer = all, .after = latest}, 1),
              ElementsAre("5%_x: c1"));
}

TEST_P(ExperimentRowsTest, ARemovedRunIsMarkedAndTheLastTakesTheExperimentWithIt) {
  const pb::Submitter ada = submitter_named("Ada", "", 0), bob = submitter_named("Bob", "", 0);
  write_row(sql(), run_of_submitters('a', {ada, bob}));
  write_row(sql(), run_of_submitters('b', {ada}));
  keep("ada", "x", "ab?");
  keep("bob", "his", "a");
  revise_job(*connection_, {.job = id_of_job('a'), .owners = {{1, "", {bob}}}});
  EXPECT_THAT(of("ada"), ElementsAre("x: a1- b1 ?"));
  revise_job(*connection_, {.job = id_of_job('b'), .removed = {1}});
  EXPECT_THAT(of("ada"), IsEmpty());
  EXPECT_THAT(of("bob"), ElementsAre("his: a1"));
  long long rows = 0;
  sql() << "SELECT COUNT(*) FROM experiment_runs", soci::into(rows);
  EXPECT_EQ(rows, 1);
}

TEST_P(ExperimentRowsTest, AnExperimentFollowsARenamingButNotAReuse) {
  write_row(sql(), run_of_submitters('a', {submitter_named("Ada", "first", 1)}));
  keep("ada", "first", "a");
  const auto name_it = [&](const std::string& name, bool renames) {
    revise_job(*connection_, {.job = id_of_job('a'),
                              .owners = {{1, "Ada", {submitter_named("Ada", name, ++now_ms_)}}},
                              .renames = renames});
  };
  name_it("second", false);
  keep("ada", "second", "a");
  name_it("third", true);
  EXPECT_THAT(of("ada"), ElementsAre("third: a1", "first: a1"));
}

TEST_P(ExperimentRowsTest, ARunThatInheritsTheNameStandsForTheRecordedOne) {
  for (const uint32_t number : {1U, 2U})
    write_row(sql(), run_of_submitters('a', {submitter_named("Ada", "x", 1)}, number));
  write_row(sql(), run_of_submitters('a', {submitter_named("Ada", "y", 2)}, 3));
  keep("ada", "x", "a");
  EXPECT_THAT(of("ada"), ElementsAre("x: a2"));
}

using ExperimentMigrationTest = DatabaseTest;
INSTANTIATE_TEST_SUITE_P(Both, ExperimentMigrationTest,
                         ::testing::Values(Kind::kSqlite, Kind::kPostgres), name_of_kind);

TEST_P(ExperimentMigrationTest, NamesOfEveryFormGetExperimentsAndTheRunsStay) {
  const auto connection = open_connection(address());
  soci::session& sql = connection->session();
  ASSERT_TRUE(migrate(*connection, 15));
  const auto name = [&](char job, const std::string& text, int64_t at_ms) {
    write_row(sql, run_of_submitters(job, {submitter_named("Ada", text, at_ms)}));
  };
  name('1', "untimed", 0);
  name('2', "", 0);
  name('3', "night", 11);
  name('4', "night", 12);
  name('5', "tone/v1", 21);
  name('6', "tone/v2", 22);
  name('7', "lr3/checkpoint-5/part-1", 31);
  name('8', "lr3/checkpoint-5/part-2", 32);
  name('9', "robbed/part-2", 41);
  write_row(sql, run_of_submitters(
                     'a', {submitter_named("Ada", "hers", 51), submitter_named("Bob", "his", 52),
                           submitter_named("", "theirs", 53)}));
  name('b', "damaged", 61);
  sql << "UPDATE jobs SET row = 'zz' WHERE job = '" + id_of_job('b') + "'";
  const auto stored_rows = [&] {
    const soci::rowset<std::string> rows = (sql.prepare << "SELECT row FROM jobs ORDER BY job");
    return std::vector<std::string>(rows.begin(), rows.end());
  };
  const std::vector<std::string> before = stored_rows();

  ASSERT_TRUE(bring_up_to_date(*connection));
  EXPECT_EQ(stored_rows(), before);
  EXPECT_THAT(listed_experiments(sql, {.viewer = {.name = "ada"}}),
              ElementsAre("hers: a1", "robbed: ? 91", "lr3/checkpoint-5: 71 81", "tone: 51 61",
                          "night: 41", "night: 31", "untimed: 11"));
  EXPECT_THAT(listed_experiments(sql, {.viewer = {.name = "bob"}}), ElementsAre("his: a1"));
  EXPECT_THAT(listed_experiments(sql, {.viewer = wire::JobViewer::all_seeing(), .only_own = true}),
              ElementsAre("theirs: a1"));
}

}  // namespace
}  // namespace muster::io
