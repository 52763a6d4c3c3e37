#include "roles/coordinator/record_intake.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/situation_stage.h"
#include "wire/records/named_keys.h"
#include "wire/records/record_batch.h"

namespace muster::roles::coordinator {
namespace {

class RecordIntakeTest : public SituationStage {
 protected:
  RecordIntakeTest() {
    pb::Assignment& assignment = *row.add_assignments();
    assignment.set_epoch(key.epoch());
    assignment.set_coordinator(machine_id("me"));
    state.mutable_view()->set_number(1);
    state.mutable_view()->add_members()->set_machine("s");
    journal.set_view(now, state);
    journal.begin_reading(now, items.size());
  }

  // The storage node "s" feeds an answer to item 0.
  void feed_answer(const std::string& request_digest, const std::string& token_lists = "") {
    pb::GrantTerms terms;
    terms.set_machine(machine_id("worker"));
    terms.set_owner("lab");
    terms.add_items(0);
    pb::Record record;
    record.set_job(key.job());
    record.set_run(key.run());
    record.set_epoch(key.epoch());
    pb::Answer& answer = *record.mutable_answer();
    *answer.mutable_grant() = sign_grant(key, terms, keys);
    answer.set_request_digest(request_digest);
    answer.set_numeric_class("A");
    pb::Response& response = *answer.add_responses();
    response.set_loglikelihood(-3);
    response.set_margin(1);
    response.set_tokens(4);
    response.set_token_lists(token_lists);
    pb::Feed feed;
    feed.set_view(1);
    feed.set_run(key.run());
    feed.set_epoch(key.epoch());
    feed.set_next(1);
    feed.set_at_end(true);
    if (encrypts) record = pack_records({record}, workers_key).at(0).record;
    *feed.add_records() = sign_record(record, NamedKeys("worker"));
    intake.on_feed(now, "s", feed, effects);
  }

  pb::JobRow row;
  pb::PoolState state;
  NamedKeys keys{"me"};
  Rng rng{1};
  Journal journal{key, keys, "secret"};
  std::string workers_key = batch_key("secret", machine_id("worker"));
  bool encrypts = true;
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{
      key, 2, LoneVoters::kNone, {items, leases, machines, owners, standings, journal, leasing}};
  Grants grants{keys};
  Report report;
  RecordIntake intake{{row, items, journal, grants, settling, report}};
};

TEST_F(RecordIntakeTest, AnEncryptedAnswerIsAVote) {
  feed_answer(items[0].digest());
  EXPECT_TRUE(items[0].votes.has(machine_id("worker")));
}

TEST_F(RecordIntakeTest, AnAnswerThatStorageNodesCanReadIsNoVote) {
  encrypts = false;
  feed_answer(items[0].digest());
  EXPECT_EQ(items[0].votes.size(), 0U);
  pb::JobProgress progress;
  report.add_events(now, progress);
  ASSERT_EQ(progress.events_size(), 1);
  EXPECT_EQ(progress.events(0).text(), "a record is ignored: its answer is not encrypted");
}

TEST_F(RecordIntakeTest, TokenListsThatNobodyAskedForAreNoVote) {
  feed_answer(items[0].digest(), "lists");
  EXPECT_EQ(items[0].votes.size(), 0U);
}

TEST_F(RecordIntakeTest, ReportsAnAnswerToOtherRequests) {
  feed_answer(std::string(sha256("other requests").view()));
  EXPECT_EQ(items[0].votes.size(), 0U);
  pb::JobProgress progress;
  report.add_events(now, progress);
  ASSERT_EQ(progress.events_size(), 1);
  EXPECT_TRUE(progress.events(0).text().ends_with("does not match its requests and is ignored"));
}

}  // namespace
}  // namespace muster::roles::coordinator
