// An open job's pages and records, in orders that a pool without faults does not produce.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eval/task_data.h"
#include "roles/coordinator/coordinator.h"
#include "wire/records/no_keys.h"
#include "wire/records/record.h"
#include "wire/records/run_key.h"

namespace muster::roles::coordinator {
namespace {

eval::Item asking(const std::string& context) { return {.requests = {{context, " yes"}}}; }

// The second coordinator of an open job whose row has one page with one item. It has sealed the
// run.
class OpenSuccessor : public testing::Test {
 protected:
  OpenSuccessor() {
    pb::Envelope state, assign, committed, lend;
    state.mutable_pool_state()->set_revision(1);
    state.mutable_pool_state()->mutable_view()->set_number(1);
    state.mutable_pool_state()->mutable_view()->add_members()->set_machine("store");
    step(Received{state});
    assign.mutable_assign()->set_revision(2);
    pb::JobRow& row = *assign.mutable_assign()->mutable_row();
    row.set_job("job");
    row.set_run(1);
    row.set_epoch(2);
    row.add_appended()->set_items(1);
    row.mutable_request()->set_is_open(true);
    row.mutable_request()->set_redundancy(2);
    row.mutable_request()->set_quorum_wait_ms(10'000);
    for (const uint64_t epoch : {1U, 2U}) {
      pb::Assignment& assignment = *row.add_assignments();
      assignment.set_epoch(epoch);
      assignment.set_coordinator(machine_id(keys.public_key()));
    }
    key = key_of(row);
    step(Received{assign});
    auto tasks = std::make_shared<FrozenTasks>(1);
    tasks->front().scoring.output = eval::Output::kUnscored;
    step(RequestsFrozen{{"job", 1}, {tasks}});
    *committed.mutable_frozen_committed()->mutable_key() = key;
    step(Received{committed});
    *lend.mutable_lend()->mutable_key() = key;
    step(Received{lend});
  }

  // The store acknowledges every record at once.
  void step(const Event& event) {
    const Effects effects = coordinator.step(now, event);
    coordinator.check();
    for (const Command& command : effects.run) {
      if (const auto* read = std::get_if<ReadAppended>(&command)) reads.push_back(*read);
    }
    pb::Envelope done;
    done.mutable_from()->set_machine("store");
    done.mutable_put_done()->set_view(1);
    for (const Send& send : effects.send) {
      const pb::Envelope& sent = send.envelope;
      if (sent.has_commit_items()) chunks.push_back(sent.commit_items().chunk());
      if (sent.has_appended_seen()) seen = sent.appended_seen();
      if (sent.has_finish()) failure = sent.finish().failure().message();
      EXPECT_FALSE(sent.has_silent_store());
      for (const pb::SignedRecord& record : sent.put().records())
        done.mutable_put_done()->add_digests(std::string(record_digest(record).view()));
    }
    if (done.put_done().digests_size() > 0) step(Received{done});
  }
  // All that the store has: the predecessor has settled these items, from the first on.
  void feed_settled(const std::vector<eval::Item>& items) {
    pb::Envelope envelope;
    envelope.mutable_from()->set_machine("store");
    pb::Feed& feed = *envelope.mutable_feed();
    feed.set_job("job");
    feed.set_run(1);
    feed.set_epoch(2);
    feed.set_at_end(true);
    feed.set_next(items.size());
    for (const eval::Item& item : items) {
      pb::Record record;
      record.set_job("job");
      record.set_run(1);
      record.set_epoch(1);
      pb::Settled& settled = *record.mutable_settled();
      settled.set_item(static_cast<uint32_t>(feed.records_size()));
      settled.set_request_digest(std::string(eval::request_digest(item.requests).view()));
      settled.set_numeric_class("a");
      settled.add_responses()->set_loglikelihood(-1);
      *feed.add_records() = sign_record(record, keys);
    }
    step(Received{envelope});
  }
  void announce(uint32_t first_page, const std::vector<uint32_t>& sizes, bool is_closed = false) {
    pb::Envelope envelope;
    pb::Appended& appended = *envelope.mutable_appended();
    *appended.mutable_key() = key;
    appended.set_first_page(first_page);
    for (const uint32_t size : sizes) appended.add_pages()->set_items(size);
    appended.set_is_closed(is_closed);
    step(Received{envelope});
  }
  [[nodiscard]] AppendedRead result_with(std::vector<eval::Item> items) const {
    return {.run = key,
            .items = std::make_shared<const eval::ItemList>(std::move(items)),
            .call = reads.back().call};
  }

  NoKeys keys;
  Coordinator coordinator{keys, Rng(1)};
  Instant now;
  pb::JobKey key;
  std::vector<ReadAppended> reads;
  std::vector<pb::ItemChunk> chunks;
  pb::AppendedSeen seen;
  std::string failure;
};

TEST_F(OpenSuccessor, KeepsRecordsUntilTheirPagesAreRead) {
  feed_settled({asking("a"), asking("b")});
  EXPECT_TRUE(chunks.empty());
  step(result_with({asking("a")}));
  ASSERT_EQ(chunks.size(), 1U);
  announce(1, {1});
  EXPECT_EQ(reads.back().earlier->at(0).requests, asking("a").requests);
  step(result_with({asking("b")}));
  ASSERT_EQ(chunks.size(), 2U);
  EXPECT_EQ(chunks[1].first(), 1U);
  EXPECT_EQ(chunks[1].results(0).responses(0).loglikelihood(), -1);
}

TEST_F(OpenSuccessor, AdoptsNoAnswerToAnotherRequestWithTheSameIndex) {
  feed_settled({asking("lost with the database"), asking("b")});
  step(result_with({asking("a")}));
  announce(1, {1});
  step(result_with({asking("b")}));
  ASSERT_EQ(chunks.size(), 1U);
  EXPECT_EQ(chunks[0].first(), 1U);
}

TEST_F(OpenSuccessor, TakesEachPageOnceAndInOrder) {
  announce(2, {3}, true);
  EXPECT_EQ(seen.pages(), 1U);
  EXPECT_FALSE(seen.is_closed());
  announce(0, {1, 2});
  announce(1, {2, 3}, true);
  EXPECT_EQ(seen.pages(), 3U);
  EXPECT_TRUE(seen.is_closed());
  ASSERT_EQ(reads.size(), 1U);
  const AppendedRead first = result_with({asking("a")});
  step(first);
  step(first);
  ASSERT_EQ(reads.size(), 2U);
  EXPECT_EQ(reads[1].pages.size(), 2U);
  EXPECT_EQ(failure, "");
}

TEST_F(OpenSuccessor, RepeatsAReadAfterAnOutageButNotAfterALoss) {
  AppendedRead result = result_with({});
  result.items = fail(Code::kTryLater, "the server is unreachable");
  step(result);
  EXPECT_EQ(reads.size(), 1U);
  now += Retry::kFirstDelay;
  step(Tick{});
  ASSERT_EQ(reads.size(), 2U);
  result.call = reads.back().call;
  result.items = fail(Code::kDataLoss, "a page is damaged");
  step(result);
  EXPECT_EQ(failure, "a page is damaged");
}

TEST_F(OpenSuccessor, CommitsTheLatestItemsFirstAndManyAtOnce) {
  const std::vector<eval::Item> items(100, asking("a"));
  step(result_with({items.front()}));
  announce(1, {99});
  step(result_with({items.begin() + 1, items.end()}));
  feed_settled(items);
  ASSERT_EQ(chunks.size(), ItemChunks::kMaxInFlightOfOpenJob);
  EXPECT_EQ(chunks.back().first(), 99U);
}

}  // namespace
}  // namespace muster::roles::coordinator
