#include "io/database/jobs/answer_rows.h"

#include <gtest/gtest.h>

#include "base/digest.h"
#include "io/database/connection/connection.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/open_answers.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/open_vote_rows.h"
#include "io/database/schema/rows.h"
#include "roles/open_votes.h"
#include "roles/stored_answers.h"
#include "wire/results/item_marks.h"

namespace muster::io {
namespace {

pb::JobRow run_of(const std::string& job, const std::string& researcher) {
  pb::JobRow row;
  row.set_job(job);
  row.set_run(1);
  row.set_researcher(researcher);
  row.mutable_model()->set_name("lab/model");
  row.mutable_model()->set_commit(std::string(40, 'a'));
  return row;
}

std::string digest_of_question(int number) {
  return std::string(sha256(std::to_string(number)).view());
}

// With one vote for each answer, by m0, m1 and so on.
pb::OpenVotes open_votes(int question, const std::vector<double>& answers) {
  pb::OpenVotes part;
  part.set_request_digest(digest_of_question(question));
  part.set_segment_digest(part.request_digest());
  part.set_is_disputed(answers.front() != answers.back());
  for (const double answer : answers) {
    pb::StoredVote& vote = *part.add_votes();
    vote.set_machine("m" + std::to_string(part.votes_size() - 1));
    vote.add_responses()->set_loglikelihood(answer);
  }
  return part;
}

class AnswerRowsTest : public MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    connection_ = Connection::to(address());
    ASSERT_TRUE(connection_->open());
  }
  // Commits a chunk with one item per entry of `agreeing`, which is its number of agreeing votes.
  void settle(const pb::JobRow& row, const std::vector<int>& agreeing, double answer = -1,
              const std::string& text = "") {
    roles::SaveItems save{row.job(), row.run(), ++now_ms_, {}, wire::reuse_scope(row)};
    save.chunk.set_task("task");
    save.chunk.set_items(static_cast<uint32_t>(agreeing.size()));
    for (const int votes : agreeing) {
      const std::string digest = digest_of_question(save.chunk.results_size());
      pb::ItemResult& result = *save.chunk.add_results();
      result.set_marks(wire::item_mark::kSettled);
      result.set_request_digest(digest);
      result.add_responses()->set_loglikelihood(answer);
      result.mutable_responses(0)->set_text(text);
      for (int vote = 0; vote < 3; ++vote) {
        result.add_votes()->set_machine("m" + std::to_string(vote));
        result.mutable_votes(vote)->set_agrees(vote < votes);
      }
    }
    write_items(connection_->session(), save);
  }
  // Commits two open items, each with a vote of m0.
  void begin(pb::JobRow row, pb::JobState state = pb::JOB_STATE_RUNNING) {
    row.set_state(state);
    row.set_ended_at_ms(now_ms_++);
    write_row(connection_->session(), row);
    save_votes(row, {open_votes(0, {-1}), open_votes(1, {-1})});
  }
  void save_votes(const pb::JobRow& row, std::vector<pb::OpenVotes> parts) {
    write_votes(connection_->session(),
                {row.job(), row.run(), std::move(parts), wire::reuse_scope(row)});
  }
  long long rows_of(const std::string& table) {
    long long count = 0;
    connection_->session() << "SELECT COUNT(*) FROM " + table, soci::into(count);
    return count;
  }
  pb::FindAnswersReply find(const pb::JobRow& row, int questions = 3) {
    pb::FindAnswers asked;
    for (int i = 0; i < questions; ++i) asked.add_request_digests(digest_of_question(i));
    return *find_answers(connection_->session(), row, asked);
  }

  std::unique_ptr<Connection> connection_;
  int64_t now_ms_ = 1'800'000'000'000;
};

INSTANTIATE_TEST_SUITE_P(Both, AnswerRowsTest, ::testing::Values(Kind::kSqlite, Kind::kPostgres),
                         name_of_kind);

TEST_P(AnswerRowsTest, PublicAnswersWithTwoVotesServeEveryRun) {
  settle(run_of("a1", "first"), {2, 1, 3});
  const pb::FindAnswersReply reply = find(run_of("b2", "second"));
  EXPECT_EQ(reply.looked_up(), 3u);
  ASSERT_EQ(reply.found_size(), 2);
  EXPECT_EQ(reply.found(0).votes_size(), 2);
  EXPECT_EQ(reply.found(1).request_digest(), digest_of_question(2));
  EXPECT_EQ(reply.found(1).responses(0).loglikelihood(), -1);

  settle(run_of("c3", "third"), {2}, -2);
  EXPECT_EQ(find(run_of("b2", "second")).found(0).responses(0).loglikelihood(), -2);
}

TEST_P(AnswerRowsTest, ARunReusesItsOwnAnswersAfterEachTakeoverAndKeepsTheirVotes) {
  soci::session& sql = connection_->session();
  const pb::JobRow row = run_of("a1", "first");
  const auto stored = [&] { return read_chunk(sql, {"a1", 1, "task", 0}); };
  // The first item comes back as reused.
  const auto take_over = [&](pb::ItemChunk chunk) {
    chunk.mutable_results(0)->clear_votes();
    chunk.mutable_results(0)->mutable_reused_from()->set_votes(2);
    write_items(sql, {"a1", 1, ++now_ms_, std::move(chunk), wire::reuse_scope(row)});
  };
  settle(row, {2, 1});
  const pb::ItemChunk computed = stored();
  take_over(computed);
  EXPECT_EQ(stored().SerializeAsString(), computed.SerializeAsString());
  EXPECT_EQ(find(row).found_size(), 2);

  run_sql("UPDATE run_voters SET revoked = 1 WHERE machine = 'm1'");
  EXPECT_EQ(find(row).found_size(), 1);
  settle(run_of("b2", "first"), {2});
  take_over(computed);
  EXPECT_TRUE(stored().results(0).has_reused_from()) << "its answer is now that of b2";
}

TEST_P(AnswerRowsTest, AFirstVoteServesItsRunAndAfterThatOnlyItsResearcher) {
  const pb::JobRow row = run_of("a1", "first");
  pb::JobRow later = run_of("b2", "first");
  begin(row);
  ASSERT_EQ(find(row).found_size(), 2);
  EXPECT_EQ(find(row).found(0).open_votes(0).votes(0).machine(), "m0");
  EXPECT_TRUE(roles::is_own_answer(find(row).found(0)));
  EXPECT_EQ(find(later).found_size(), 0);
  EXPECT_TRUE(read_chunks(connection_->session(), "a1", 1, "task", 0, 2)->empty());
  EXPECT_TRUE(read_packed_chunks(connection_->session(), "a1", 1, "task", 0)->empty());

  begin(row, pb::JOB_STATE_CANCELLED);
  ASSERT_EQ(find(later).found_size(), 2);
  EXPECT_FALSE(roles::is_own_answer(find(later).found(0)));
  EXPECT_EQ(find(run_of("c3", "second")).found_size(), 0);
  later.mutable_request()->set_force(true);
  EXPECT_EQ(find(later).found_size(), 0);

  pb::JobRow hidden = row;
  hidden.mutable_request()->set_is_private(true);
  hidden.set_state(pb::JOB_STATE_CANCELLED);
  write_row(connection_->session(), hidden);
  restrict_answers(connection_->session(), hidden);
  EXPECT_EQ(find(run_of("b2", "first")).found_size(), 0);
  hidden.set_job("d4");
  EXPECT_EQ(find(hidden).found_size(), 2);
  run_sql("UPDATE run_voters SET revoked = 1");
  EXPECT_EQ(find(hidden).found_size(), 0);
}

TEST_P(AnswerRowsTest, AFirstVoteGoesWhenItsItemSettlesOrItsRunIsNoLongerRetained) {
  begin(run_of("a1", "first"));
  settle(run_of("a1", "first"), {2, 2});
  EXPECT_EQ(rows_of("open_votes"), 0);

  begin(run_of("b2", "first"));
  begin(run_of("c3", "first"), pb::JOB_STATE_FAILED);
  erase_old_open_votes(connection_->session(), now_ms_ - 100);
  EXPECT_EQ(rows_of("open_votes"), 4);
  erase_old_open_votes(connection_->session(), now_ms_);
  EXPECT_EQ(rows_of("open_votes WHERE job = 'b2'"), 2);
  EXPECT_EQ(rows_of("open_votes"), 2);
}

TEST_P(AnswerRowsTest, ADisputeServesLaterRunsHoweverItsOwnHasEnded) {
  const pb::JobRow row = run_of("a1", "first"), later = run_of("b2", "first");
  for (const pb::JobState state : {pb::JOB_STATE_CANCELLED, pb::JOB_STATE_FAILED}) {
    begin(row, state);
    save_votes(row, {open_votes(0, {-1, -9})});
    EXPECT_EQ(find(row).found(0).open_votes(0).votes(1).responses(0).loglikelihood(), -9);
    EXPECT_EQ(find(row).found_size(), 2);
    ASSERT_EQ(find(later).found_size(), 1)
        << "only a machine of the dispute has answered the other";
    EXPECT_TRUE(find(later).found(0).open_votes(0).is_disputed());
  }
  run_sql("UPDATE run_voters SET revoked = 1 WHERE machine = 'm0'");
  ASSERT_EQ(find(row).found_size(), 1);
  EXPECT_EQ(find(row).found(0).open_votes(0).votes(0).machine(), "m1");
}

TEST_P(AnswerRowsTest, ADisputeComesBeforeASingleVoteUntilForceOrTwoVotesEndIt) {
  const auto run_at = [&](const std::string& job, bool force = false) {
    pb::JobRow row = run_of(job, "first");
    row.set_accepted_at_ms(++now_ms_);
    row.mutable_request()->set_force(force);
    row.mutable_result()->add_tasks()->set_least_votes(1);
    begin(row, pb::JOB_STATE_DONE);
    return row;
  };
  const auto is_disputed = [&](int question) {
    const pb::ItemResult found = find(run_of("ff", "first")).found(question);
    return found.open_votes_size() > 0 && found.open_votes(0).is_disputed();
  };
  const pb::JobRow alone = run_at("a1");
  settle(alone, {1, 1});
  EXPECT_FALSE(has_later_dispute(connection_->session(), alone));
  save_votes(run_at("a2"), {open_votes(0, {-1, -9}), open_votes(1, {-1, -9})});
  EXPECT_TRUE(has_later_dispute(connection_->session(), alone));
  EXPECT_TRUE(is_disputed(0));
  settle(run_at("a3"), {1, 2});
  EXPECT_TRUE(is_disputed(0));
  EXPECT_FALSE(is_disputed(1));
  const pb::JobRow forced = run_at("a4", /*force=*/true);
  settle(forced, {1});
  EXPECT_FALSE(is_disputed(0));
  EXPECT_FALSE(has_later_dispute(connection_->session(), forced));
}

TEST_P(AnswerRowsTest, ASingleVoteIsNotReusedOnceItsMachineWasInADispute) {
  const auto run_at = [&](const std::string& job, const std::string& researcher = "first") {
    pb::JobRow row = run_of(job, researcher);
    row.set_accepted_at_ms(++now_ms_);
    row.set_state(pb::JOB_STATE_FAILED);
    write_row(connection_->session(), row);
    return row;
  };
  const auto reused = [&] { return find(run_of("ff", "first")).found_size(); };
  const pb::JobRow alone = run_at("a1");
  settle(alone, {1, 2});
  save_votes(run_at("a2", "second"), {open_votes(99, {-1, -9})});
  EXPECT_EQ(reused(), 2) << "another researcher's dispute";
  save_votes(run_at("a3"), {open_votes(99, {-1, -9})});
  EXPECT_EQ(reused(), 1) << "two votes stay";
  settle(run_at("a4"), {1});
  EXPECT_EQ(reused(), 2) << "a later vote";
}

TEST_P(AnswerRowsTest, ALaterDisputeComesBeforeTwoVotesAlsoFromAPrivateRun) {
  settle(run_of("a1", "first"), {2});
  pb::JobRow hidden = run_of("a2", "first");
  hidden.mutable_request()->set_is_private(true);
  begin(hidden, pb::JOB_STATE_FAILED);
  save_votes(hidden, {open_votes(0, {-1, -9})});
  const pb::FindAnswersReply own = find(run_of("b3", "first"));
  ASSERT_EQ(own.found_size(), 1) << "its other votes stay private";
  EXPECT_TRUE(has_dispute(own.found(0)));
  EXPECT_FALSE(has_dispute(find(run_of("b3", "second")).found(0)));
  settle(run_of("a4", "first"), {2});
  EXPECT_FALSE(has_dispute(find(run_of("b3", "first")).found(0)));
}

TEST_P(AnswerRowsTest, AFurtherVoteKeepsTheStoredText) {
  const pb::JobRow row = run_of("a1", "first");
  pb::Response text;
  text.set_text("a text");
  text.add_token_ids(7);
  pb::OpenVotes part = open_votes(0, {-1, -1});
  for (pb::StoredVote& vote : *part.mutable_votes()) {
    vote.clear_responses();
    roles::set_responses({text}, vote, part);
  }
  ASSERT_EQ(part.texts_size(), 1);
  pb::OpenVotes first = part;
  first.mutable_votes()->RemoveLast();
  part.clear_texts();
  save_votes(row, {first});
  save_votes(row, {part});
  const pb::OpenVotes found = find(row).found(0).open_votes(0);
  EXPECT_EQ(roles::responses_of(found.votes(1), found).at(0).text(), "a text");
}

TEST_P(AnswerRowsTest, ARunWithForceFindsOnlyItsOwnAnswers) {
  settle(run_of("a1", "first"), {2, 2, 2});
  pb::JobRow forced = run_of("a1", "first");
  forced.set_run(2);
  forced.mutable_request()->set_force(true);
  settle(forced, {2});
  EXPECT_EQ(find(forced).found_size(), 1);
  pb::FindAnswers asked;
  asked.add_request_digests(digest_of_question(0));
  EXPECT_EQ(find_answers(connection_->session(), forced, asked, AnswerSource::kOtherDatabase)
                ->found_size(),
            0);
}

TEST_P(AnswerRowsTest, ASingleVoteServesOnlyItsResearcher) {
  settle(run_of("a1", "first"), {1, 0});
  pb::JobRow later = run_of("b2", "first");
  EXPECT_EQ(find(later).found_size(), 1);
  EXPECT_EQ(find(run_of("b2", "second")).found_size(), 0);

  later.mutable_request()->set_is_private(true);
  settle(later, {0, 1});
  EXPECT_EQ(find(run_of("c3", "first")).found_size(), 1) << "a public run would reveal it";
}

TEST_P(AnswerRowsTest, ASingleVoteReplacesOnlyASingleVoteOrAnOlderRevokedAnswer) {
  const auto value = [&] {
    const pb::FindAnswersReply reply = find(run_of("ff", "first"));
    return reply.found().empty() ? 0 : reply.found(0).responses(0).loglikelihood();
  };
  const auto revoke = [&](const std::string& job) {
    run_sql("UPDATE run_voters SET revoked = 1 WHERE job = '" + job + "'");
  };
  settle(run_of("a1", "first"), {1}, -1);
  settle(run_of("a2", "first"), {1}, -2);
  EXPECT_EQ(value(), -2);
  settle(run_of("a3", "first"), {2}, -3);
  revoke("a3");
  EXPECT_EQ(value(), 0);
  settle(run_of("a4", "first"), {2}, -4);
  settle(run_of("a5", "first"), {1}, -5);
  EXPECT_EQ(value(), -4);
  revoke("a4");
  EXPECT_EQ(value(), -5);
  revoke("a5");
  EXPECT_EQ(value(), 0);
}

TEST_P(AnswerRowsTest, RunsShareALongTextAndKeepItWhenAnotherReplacesTheAnswer) {
  soci::session& sql = connection_->session();
  const auto text_of = [&](const std::string& job) {
    const auto chunks = read_chunks(sql, job, 1, "task", 0, 1);
    return chunks ? chunks->at(0).chunk.results(0).responses(0).text() : "unreadable";
  };
  const std::string text(20'000, 'x'), other(20'000, 'y');
  settle(run_of("a1", "first"), {2}, -1, text);
  sql << "UPDATE texts SET data = SUBSTR(data, 1, 20)";
  EXPECT_EQ(text_of("a1"), "unreadable");
  EXPECT_EQ(find(run_of("a2", "first")).found_size(), 0);
  settle(run_of("a2", "first"), {2}, -2, text);
  settle(run_of("a3", "first"), {2}, -3, other);
  EXPECT_TRUE(text_of("a1") == text && text_of("a2") == text && text_of("a3") == other);
  long long texts = 0, uses = 0;
  sql << "SELECT (SELECT COUNT(*) FROM texts), COUNT(*) FROM run_texts", soci::into(texts),
      soci::into(uses);
  EXPECT_EQ(texts, 2);
  EXPECT_EQ(uses, 3);
}

TEST_P(AnswerRowsTest, AnotherModelOrSettingFindsNothing) {
  settle(run_of("a1", "first"), {2});
  using Change = void (*)(pb::ModelPin&);
  const std::vector<Change> changes = {
      [](pb::ModelPin& model) { model.set_name("lab/other"); },
      [](pb::ModelPin& model) { model.set_commit(std::string(40, 'b')); },
      [](pb::ModelPin& model) { model.set_dtype("bfloat16"); },
      [](pb::ModelPin& model) { model.mutable_options()->set_max_length(16); },
      [](pb::ModelPin& model) { model.mutable_shared()->add_owners("lab"); }};
  for (const Change change : changes) {
    pb::JobRow row = run_of("b2", "first");
    change(*row.mutable_model());
    EXPECT_EQ(find(row).found_size(), 0) << row.model().ShortDebugString();
  }
}

TEST_P(AnswerRowsTest, PrivateAnswersServeOnlyTheirOwner) {
  using Change = void (*)(pb::JobRow&);
  const std::vector<Change> changes = {
      [](pb::JobRow& row) { row.mutable_request()->set_manifest("uploaded"); },
      [](pb::JobRow& row) { row.mutable_model()->set_path("/models/mine"); },
      [](pb::JobRow& row) { row.mutable_model()->mutable_shared(); },
      [](pb::JobRow& row) {
        row.mutable_model()->mutable_options()->mutable_adapter()->set_path("/adapter");
      }};
  for (const Change change : changes) {
    pb::JobRow row = run_of("a" + std::to_string(now_ms_), "first");
    change(row);
    settle(row, {2});
    row.set_job("b2");
    EXPECT_EQ(find(row).found_size(), 1) << row.ShortDebugString();
    for (const char* other : {"second", "", "everyone"}) {
      row.set_researcher(other);
      EXPECT_EQ(find(row).found_size(), 0) << row.ShortDebugString();
    }
  }
}

TEST_P(AnswerRowsTest, AFullReplySaysWhereToContinue) {
  settle(run_of("a1", "first"), std::vector<int>(20, 2), -1, std::string(45'000, 'x'));
  const pb::FindAnswersReply reply = find(run_of("b2", "second"), 20);
  EXPECT_LT(reply.looked_up(), 20u);
  EXPECT_EQ(reply.looked_up(), static_cast<uint32_t>(reply.found_size()));
}

}  // namespace
}  // namespace muster::io
