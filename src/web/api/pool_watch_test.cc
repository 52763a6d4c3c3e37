#include "web/api/pool_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "io/database/connection/databases_for_test.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "web/live/private_topics.h"
#include "wire/pages/run_items.h"
#include "wire/results/item_marks.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// One look after the other, without a thread.
class PoolWatchTest : public io::DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    archive_ = std::make_unique<io::Archive>(address());
    watch_ = std::make_unique<PoolWatch>(
        PoolWatch::Sources{.status = [this] { return status_; },
                           .archive = *archive_,
                           .boards = boards_,
                           .events = events_,
                           .on_news = [this](const std::string& news) { news_.push_back(news); }});
  }
  void begin() {
    writer_ = open_connection(address());
    ASSERT_TRUE(io::bring_up_to_date(*writer_));
  }
  void save(pb::JobState state) {
    pb::JobRow row;
    row.set_job("aa");
    row.set_run(1);
    row.set_state(state);
    row.mutable_request()->add_tasks("tinyMMLU");
    row.set_ended_at_ms(state == pb::JOB_STATE_RUNNING ? 0 : 5000);
    row.set_settled_items(state == pb::JOB_STATE_RUNNING ? 1 : 9);
    if (state == pb::JOB_STATE_DONE) row.mutable_result()->add_tasks()->add_metrics();
    io::write_row(writer_->session(), row);
    status_->Clear();
    if (state == pb::JOB_STATE_RUNNING) *status_->add_jobs() = row;
  }

  // The first forty of its hundred items.
  void save_items(int choices = 4) {
    roles::SaveItems save{.job = "aa", .run = 1, .at_ms = 900};
    save.chunk.set_task("tinyMMLU");
    save.chunk.set_items(100);
    save.chunk.set_task_digest(
        std::string(wire::rebuild_task("tinyMMLU").value()->digest_of_first(100).view()));
    for (int item = 0; item < 40; ++item) {
      pb::ItemResult& result = *save.chunk.add_results();
      result.set_marks(wire::item_mark::kSettled);
      for (int i = 0; i < choices; ++i) result.add_responses()->set_loglikelihood(-1);
      result.add_votes()->set_machine("4be09a1752c3d8f0");
    }
    io::write_items(writer_->session(), save);
  }

  // From now on.
  std::shared_ptr<EventQueue> follow(const std::vector<std::string>& topics) {
    auto reader = events_.follow(topics_to_follow(topics, {}), "");
    (void)reader->take();
    return reader;
  }

  Result<pb::PoolStatus> status_;
  Boards boards_;
  EventLog events_{"b"};
  std::unique_ptr<io::Connection> writer_;
  std::unique_ptr<io::Archive> archive_;
  std::unique_ptr<PoolWatch> watch_;
  std::vector<std::string> news_;
};

TEST_P(PoolWatchTest, SaysOnceWhatItDoesNotHear) {
  begin();
  status_ = fail(Code::kUnavailable, "no server");
  watch_->look(1000);
  watch_->look(2000);
  EXPECT_EQ(watch_->silence(), "no server");
  EXPECT_EQ(watch_->now(), nullptr);
  status_ = pb::PoolStatus();
  watch_->look(3000);
  EXPECT_EQ(watch_->silence(), "");
  EXPECT_EQ(watch_->now()->at_ms, 3000);
  EXPECT_THAT(news_, ElementsAre("no server", "the connection to the pool is restored"));
}

TEST_P(PoolWatchTest, LooksAtThePoolThoughTheDatabaseIsAway) {
  watch_->look(1000);
  watch_->look(2000);
  EXPECT_EQ(watch_->now()->at_ms, 2000);
  EXPECT_THAT(watch_->silence(), HasSubstr("no server of this version has created a pool"));
  EXPECT_EQ(news_.size(), 1);
}

TEST_P(PoolWatchTest, TellsHowARunEndedAndWhatItScored) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  watch_->look(1000);
  const auto reader = follow({"job:aa", "board"});
  save(pb::JOB_STATE_DONE);
  watch_->look(3000);
  const std::string told = reader->take().text;
  EXPECT_THAT(told,
              AllOf(HasSubstr("event: job\ndata: {\"job\":\"aa\",\"run\":1,\"state\":\"done\""),
                    HasSubstr("event: result")));
  watch_->look(5000);
  EXPECT_EQ(watch_->now()->items_per_s, 2) << "eight items in four seconds";
}

TEST_P(PoolWatchTest, ReportsARunThatStartedAndFinishedBetweenTwoPolls) {
  begin();
  watch_->look(1000);
  const auto reader = follow({"pool"});
  save(pb::JOB_STATE_DONE);
  save_items();
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, AllOf(HasSubstr(R"("run":1,"state":"done")"),
                                         HasSubstr("event: settled"), HasSubstr("event: pool")));
  watch_->look(5000);
  EXPECT_THAT(reader->take().text, IsEmpty());
}

TEST_P(PoolWatchTest, ReportsARunThatStartedAndFailedBetweenTwoPolls) {
  begin();
  watch_->look(1000);
  const auto reader = follow({"job:aa"});
  save(pb::JOB_STATE_FAILED);
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, HasSubstr(R"("run":1,"state":"failed")"));
}

TEST_P(PoolWatchTest, TellsOnceThatNothingSettlesAnyMore) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  watch_->look(1000);
  save(pb::JOB_STATE_DONE);
  for (const int64_t ms : {3000, 5000, 64'000}) watch_->look(ms);
  EXPECT_GT(watch_->now()->items_per_s, 0);
  const auto reader = follow({"pool"});
  watch_->look(66'000);
  EXPECT_THAT(reader->take().text, HasSubstr("\"items_per_s\":0.0,"));
  watch_->look(68'000);
  EXPECT_THAT(reader->take().text, IsEmpty());
}

TEST_P(PoolWatchTest, TellsOfAnEndThatCouldNotBeReadAtOnce) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  watch_->look(1000);
  const auto reader = follow({"job:aa"});
  save(pb::JOB_STATE_DONE);
  run_sql("ALTER TABLE jobs RENAME TO away");
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, IsEmpty());
  run_sql("ALTER TABLE away RENAME TO jobs");
  watch_->look(5000);
  EXPECT_THAT(reader->take().text, HasSubstr("\"state\":\"done\""));
}

// Of a very large pool the server names some jobs alone.
TEST_P(PoolWatchTest, TellsHowARunEndedThatWasLeftOut) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  watch_->look(1000);
  const auto reader = follow({"job:aa"});
  status_->Clear();
  status_->set_left_out(7);
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, IsEmpty());
  EXPECT_TRUE(watch_->now()->jobs.contains("aa"));
  save(pb::JOB_STATE_DONE);
  status_->set_left_out(7);
  watch_->look(5000);
  EXPECT_THAT(reader->take().text, HasSubstr("\"state\":\"done\""));
  EXPECT_FALSE(watch_->now()->jobs.contains("aa"));
}

TEST_P(PoolWatchTest, TellsEverybodyThatTheServerIsNotHeardAndThatItIsAgain) {
  begin();
  watch_->look(1000);
  const auto reader = follow({"board"});
  status_ = fail(Code::kUnavailable, "no server");
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, IsEmpty()) << "it may be started anew";
  EXPECT_EQ(watch_->now()->silence, "");
  watch_->look(8000);
  EXPECT_THAT(reader->take().text,
              HasSubstr("event: silence\ndata: {\"since_ms\":1000,\"why\":\"no server\"}"));
  EXPECT_EQ(watch_->now()->silence, "no server");
  EXPECT_EQ(watch_->now()->at_ms, 1000);
  watch_->look(15'000);
  EXPECT_THAT(reader->take().text, IsEmpty()) << "it is told once";
  status_ = pb::PoolStatus();
  watch_->look(17'000);
  EXPECT_THAT(reader->take().text, HasSubstr("event: resync\ndata: {\"topics\":[]}"));
  EXPECT_EQ(watch_->now()->silence, "");
}

TEST_P(PoolWatchTest, WhatWasDoneBeforeIsNoNews) {
  begin();
  save(pb::JOB_STATE_DONE);
  const auto reader = follow({"board"});
  watch_->look(1000);
  EXPECT_THAT(reader->take().text,
              AllOf(HasSubstr("event: resync"), Not(HasSubstr("event: result"))))
      << "what he had read was of a board that was not read yet";
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, IsEmpty());
}

TEST_P(PoolWatchTest, ABoardThatCouldNotBeReadAtFirstIsAskedForAgain) {
  watch_->look(1000);
  const auto reader = follow({"board"});
  begin();
  save(pb::JOB_STATE_DONE);
  watch_->look(3000);
  EXPECT_THAT(reader->take().text,
              AllOf(HasSubstr("event: resync"), Not(HasSubstr("event: result"))));
  watch_->look(5000);
  EXPECT_THAT(reader->take().text, IsEmpty());
}

TEST_P(PoolWatchTest, TellsWhoListensOfTheItemThatSettledLast) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  save_items();
  watch_->look(1000);
  EXPECT_EQ(watch_->settled(), nullptr) << "nobody listens";
  const auto reader = follow({"pool"});
  watch_->look(3000);
  EXPECT_THAT(reader->take().text, HasSubstr("event: settled\ndata: {\"job\":\"aa\",\"run\":1,"));
  EXPECT_EQ(watch_->settled()["number"], 39);
  watch_->look(5000);
  EXPECT_THAT(reader->take().text, Not(HasSubstr("event: settled"))) << "it is told once";
}

TEST_P(PoolWatchTest, ForgetsARemovedRun) {
  begin();
  save(pb::JOB_STATE_DONE);
  save_items();
  const std::string before = events_.last();
  const auto reader = follow({"pool"});
  watch_->look(1000);
  ASSERT_THAT(reader->take().text, HasSubstr("event: settled"));
  const uint64_t revision = boards_.of_members.revision();

  io::revise_job(*writer_, {.job = "aa", .removed = {1}});
  watch_->look(3000);
  EXPECT_EQ(watch_->settled(), nullptr);
  EXPECT_GT(boards_.of_members.revision(), revision) << "cached replies are named by it";
  EXPECT_THAT(reader->take().text, HasSubstr("event: resync"));
  EXPECT_THAT(events_.follow({"pool"}, before)->take().text, Not(HasSubstr("event: settled")));
}

TEST_P(PoolWatchTest, TellsWhatSettledThoughItIsInTheDatabaseLongAfter) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  const auto reader = follow({"job:aa"});
  for (const int64_t ms : {1000, 3000, 5000}) watch_->look(ms);
  EXPECT_THAT(reader->take().text, Not(HasSubstr("event: marks")));
  save_items();
  watch_->look(7000);
  EXPECT_THAT(reader->take().text, HasSubstr("event: marks"));
}

TEST_P(PoolWatchTest, BeginsWithAnItemOfTheLastRun) {
  begin();
  save(pb::JOB_STATE_DONE);
  save_items();
  const auto reader = follow({"pool"});
  watch_->look(1000);
  EXPECT_THAT(reader->take().text, HasSubstr("event: settled"));
  EXPECT_EQ(watch_->settled()["at_ms"], 900);
}

TEST_P(PoolWatchTest, AnItemThatAnotherReleaseAskedIsPassedOver) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  save_items();
  run_sql("UPDATE item_marks SET task_digest = 'ab'");
  const auto reader = follow({"pool"});
  watch_->look(1000);
  EXPECT_THAT(reader->take().text, Not(HasSubstr("event: settled")));
  EXPECT_EQ(watch_->settled(), nullptr);
}

TEST_P(PoolWatchTest, AnswersThatDoNotFitTheQuestionArePassedOver) {
  begin();
  save(pb::JOB_STATE_RUNNING);
  save_items(5);
  const auto reader = follow({"pool"});
  watch_->look(1000);
  EXPECT_EQ(watch_->settled(), nullptr);
}

INSTANTIATE_TEST_SUITE_P(Databases, PoolWatchTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
