#include "io/database/jobs/grading_rows.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "io/database/connection/databases_for_test.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"

namespace muster::io {
namespace {

class GradingRowsTest : public DatabaseTest {
 protected:
  static constexpr int kItems = 300;

  // Ada and Bob share a run that was stored before there were gradings.
  void SetUp() override {
    DatabaseTest::SetUp();
    connection_ = open_connection(address());
    ASSERT_TRUE(migrate(*connection_, 14));
    run_.set_job("aa");
    run_.set_run(1);
    run_.set_state(pb::JOB_STATE_DONE);
    run_.set_researcher("ada");
    for (const char* name : {"ada", "bob"}) run_.add_submitters()->set_researcher(name);
    pb::TaskResult& task = *run_.mutable_result()->add_tasks();
    task.set_task("quiz");
    task.set_items(kItems);
    write_row(sql(), run_);
    ASSERT_TRUE(bring_up_to_date(*connection_));
  }
  soci::session& sql() { return connection_->session(); }
  long long count(const std::string& table) {
    long long number = 0;
    sql() << "SELECT COUNT(*) FROM " + table, soci::into(number);
    return number;
  }

  // All gradings have one scorer. Each item's value is its number.
  Result<std::string> keep(const std::string& author, const std::string& version, bool leads,
                           int sent_items = kItems) {
    pb::PutGrading part;
    part.set_digest(version);
    for (int first = 0; first < sent_items; first += wire::kGradesPerPart) {
      part.clear_grades();
      part.mutable_grades()->set_task("quiz");
      part.mutable_grades()->set_first(static_cast<uint32_t>(first));
      for (int i = first; i < std::min(sent_items, first + wire::kGradesPerPart); ++i)
        part.mutable_grades()->add_items()->add_values(i);
      MUSTER_TRY_STATUS(write_grading_part(sql(), {.name = author}, run_, part, 0));
    }
    pb::Grading& grading = *part.mutable_grading();
    grading.mutable_info()->set_scorer("it's.py:check");
    grading.mutable_info()->set_version(version);
    grading.set_leads(leads);
    grading.mutable_scores()->add_tasks()->set_task("quiz");
    return write_grading_part(sql(), {.name = author}, run_, part, ++now_ms_);
  }
  std::string seen_by(const wire::JobViewer& viewer) {
    const wire::Gradings gradings = read_gradings(sql(), run_, viewer).value();
    std::string text;
    for (const pb::Grading& one : gradings)
      text += one.info().version() + (one.leads() ? "* " : " ");
    return text;
  }

  std::unique_ptr<Connection> connection_;
  pb::JobRow run_;
  int64_t now_ms_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Both, GradingRowsTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(GradingRowsTest, OnlyWholeGradingsAreShownAndOnlyToTheirAudience) {
  const std::string id = keep("ada", "first", true).value();
  ASSERT_TRUE(keep("ada", "second", false));
  ASSERT_TRUE(keep("ada", "third", false));
  ASSERT_TRUE(keep("bob", "bobs", true));
  EXPECT_FALSE(keep("ada", "half", true, wire::kGradesPerPart));
  EXPECT_FALSE(keep("ada", "long", true, kItems + 1));
  EXPECT_EQ(keep("eve", "eves", true).error().code, Code::kPermission);
  EXPECT_EQ(seen_by({.name = "Ada"}), "third first* ");
  EXPECT_EQ(seen_by({.name = "bob"}), "bobs* ");
  EXPECT_EQ(seen_by(wire::JobViewer::all_seeing()), "bobs third first* ");
  EXPECT_EQ(seen_by({.name = "eve"}) + seen_by({}), "");
  run_.set_is_published(true);
  EXPECT_EQ(seen_by({}), "third first* ");

  pb::ItemChunk chunk;
  chunk.set_first(255);
  for (int i = 0; i < 2; ++i) chunk.add_results();
  wire::apply_grades(read_grades(sql(), "aa", 1, id, "quiz", 255, 257).value(), chunk);
  EXPECT_THAT(chunk.results(0).values(), testing::ElementsAre(255));
  EXPECT_THAT(chunk.results(1).values(), testing::ElementsAre(256));
}

TEST_P(GradingRowsTest, ARemovalErasesTheGradingsAndTheJudgesJob) {
  pb::JobRow judging = run_;
  judging.set_job("bb");
  judging.clear_submitters();
  judging.mutable_request()->set_is_private(true);
  write_row(sql(), judging);
  pb::PutGrading link;
  link.set_judge_job("bb");
  EXPECT_FALSE(write_grading_part(sql(), {.name = "bob"}, run_, link, 0));
  ASSERT_TRUE(write_grading_part(sql(), {.name = "ada"}, run_, link, 0));
  ASSERT_TRUE(keep("ada", "adas", true));
  ASSERT_TRUE(keep("bob", "bobs", true));

  roles::ReviseJob bob_leaves{.job = "aa"};
  bob_leaves.owners.push_back({1, "ada", {run_.submitters(0)}});
  revise_job(*connection_, bob_leaves);
  EXPECT_EQ(seen_by(wire::JobViewer::all_seeing()), "adas* ");
  EXPECT_EQ(count("jobs"), 2);
  revise_job(*connection_, {.job = "aa", .removed = {1}});
  for (const char* table : {"jobs", "gradings", "grades", "judge_jobs"})
    EXPECT_EQ(count(table), 0) << table;
}

}  // namespace
}  // namespace muster::io
