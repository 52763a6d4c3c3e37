// What a store takes for a copy, and when it finds its own disk wanting.
#include "roles/storage/storage.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "wire/records/no_keys.h"

namespace muster::roles::storage {
namespace {

// It joins the view of another store, which has a run.
class StorageTest : public testing::Test {
 protected:
  ~StorageTest() override { storage.check(); }

  Effects join(uint64_t view, const std::string& pool = "", int retained = 0) {
    pb::Envelope envelope;
    pb::PoolState& state = *envelope.mutable_pool_state();
    state.set_revision(++revision_);
    state.set_pool(pool);
    state.mutable_view()->set_number(view);
    state.mutable_view()->add_members()->set_machine("other");
    auto* joiner = state.mutable_view()->add_joiners();
    joiner->set_machine("me");
    joiner->set_store_id("store");
    joiner->set_since(view);
    for (int n = 0; n < retained; ++n) state.add_kept()->set_job(std::to_string(n));
    add_run(state);
    return storage.step(now, Received{envelope});
  }
  // It is a member, and so is the other one, or that joins; which may bring something along.
  Effects be_member(uint64_t view, bool other_joins) {
    pb::Envelope envelope;
    pb::PoolState& state = *envelope.mutable_pool_state();
    state.set_revision(++revision_);
    state.mutable_view()->set_number(view);
    pb::Member& me = *state.mutable_view()->add_members();
    me.set_machine("me");
    me.set_store_id("store");
    pb::Member& other =
        other_joins ? *state.mutable_view()->add_joiners() : *state.mutable_view()->add_members();
    other.set_machine("other");
    other.set_since(7);
    add_run(state);
    return storage.step(now, Received{envelope});
  }
  // The coordinator's seal of an epoch; `life`: of its process.
  [[nodiscard]] pb::SignedRecord seal(uint64_t life) const {
    pb::Record record;
    record.set_job("job");
    record.set_run(1);
    record.set_epoch(4);
    record.mutable_seal()->set_life(life);
    return sign_record(record, keys);
  }
  Effects put(const pb::SignedRecord& record) {
    pb::Envelope envelope;
    envelope.mutable_from()->set_role(pb::ROLE_COORDINATOR);
    envelope.mutable_from()->set_machine(machine_id(keys.public_key()));
    envelope.mutable_put()->set_view(7);
    *envelope.mutable_put()->add_records() = record;
    return storage.step(now, Received{envelope});
  }
  // What another store has of the run, as it is asked for to be copied.
  Effects copied(pb::Feed feed) {
    feed.set_job("job");
    feed.set_run(1);
    feed.set_copying(true);
    pb::Envelope envelope;
    envelope.mutable_from()->set_machine("other");
    *envelope.mutable_feed() = std::move(feed);
    return storage.step(now, Received{envelope});
  }
  // All of it, which is nothing; asked for under that view.
  Effects feed(uint64_t view) {
    pb::Feed nothing;
    nothing.set_at_end(true);
    nothing.set_view(view);
    return copied(std::move(nothing));
  }
  // One record more of many.
  Effects feed_next(uint64_t cursor) {
    pb::Feed one;
    one.set_from(cursor);
    one.set_next(cursor + 1);
    one.set_view(7);
    *one.add_records() = seal(cursor + 1);
    return copied(std::move(one));
  }
  // All that it asked for is on its disk: so many writes.
  size_t settle(const Effects& effects) {
    for (const RecordWrite& write : effects.writes) {
      (void)storage.step(now, Stored{write.id, Outcome::kDone, ""});
    }
    return effects.writes.size();
  }
  static bool says(const Effects& effects, pb::Envelope::BodyCase body) {
    return std::any_of(effects.send.begin(), effects.send.end(),
                       [body](const Send& send) { return send.envelope.body_case() == body; });
  }

  NoKeys keys;
  Storage storage{"me", {.store_id = "store"}, keys};
  Instant now{seconds(100)};

 private:
  void add_run(pb::PoolState& state) const {
    pb::LiveJob& run = *state.add_live();
    run.set_job("job");
    run.set_run(1);
    run.add_assignments()->set_epoch(4);
    run.mutable_assignments(0)->set_coordinator(machine_id(keys.public_key()));
  }

  uint64_t revision_ = 0;
};

TEST_F(StorageTest, HasCopiedWhatItAskedForSinceItCame) {
  EXPECT_TRUE(says(join(7), pb::Envelope::kSubscribe));
  EXPECT_TRUE(says(feed(7), pb::Envelope::kCaughtUp));
}

// The work for each reply is bounded by the number of open requests.
TEST_F(StorageTest, CopiesManyRunsAFewAtATimeAndEachOnce) {
  constexpr int kRetained = 500;
  std::deque<pb::Subscribe> open;
  std::set<std::string> asked;
  Effects effects = join(7, "", kRetained);
  while (true) {
    for (const Send& send : effects.send) {
      if (!send.envelope.has_subscribe()) continue;
      open.push_back(send.envelope.subscribe());
      EXPECT_TRUE(asked.insert(open.back().job()).second);
    }
    ASSERT_LE(open.size(), RunCopies::kMaxActive);
    ASSERT_EQ(says(effects, pb::Envelope::kCaughtUp), open.empty());
    if (open.empty()) break;
    pb::Envelope reply;
    reply.mutable_from()->set_machine("other");
    pb::Feed& batch = *reply.mutable_feed();
    batch.set_job(open.front().job());
    batch.set_run(open.front().run());
    batch.set_copying(true);
    batch.set_at_end(true);
    batch.set_view(7);
    open.pop_front();
    effects = storage.step(now, Received{reply});
  }
  EXPECT_EQ(asked.size(), size_t{kRetained} + 1);
}

TEST_F(StorageTest, CopiesLiveRunsFirstAndSaysWhenItHasThem) {
  const auto reported = [&] {
    now += seconds(1);
    for (const Send& send : storage.step(now, Tick{}).send) {
      if (send.envelope.has_copy_progress()) return send.envelope.copy_progress();
    }
    return pb::CopyProgress();
  };
  for (const Send& send : join(7, "", 5).send) {
    if (send.envelope.has_subscribe()) {
      EXPECT_EQ(send.envelope.subscribe().job(), "job");
    }
  }
  EXPECT_EQ(reported().runs(), 6u);
  pb::Feed all;
  all.set_view(7);
  all.set_next(1);
  all.set_at_end(true);
  *all.add_records() = seal(1);
  const Effects written = copied(all);
  EXPECT_TRUE(says(written, pb::Envelope::kSubscribe));
  EXPECT_FALSE(reported().has_live_runs()) << "they are not on disk yet";
  settle(written);
  const pb::CopyProgress progress = reported();
  EXPECT_TRUE(progress.has_live_runs());
  EXPECT_EQ(progress.copied_runs(), 1u);
  EXPECT_EQ(progress.bytes(), seal(1).ByteSizeLong());
}

TEST(RunCopies, ALargeRecordDoesNotWaitForAnEmptyWindow) {
  RunCopies copies(0, {{.key = {"small", 1}}, {.key = {"large", 1}}});
  Effects first, second;
  copies.ask_due(Instant(), "other", 1, first);
  pb::Feed feed;
  feed.set_job("large");
  feed.set_run(1);
  feed.set_copying(true);
  feed.set_next_bytes(2 * LinkWindow::kMinBytes);
  ASSERT_TRUE(copies.expects(Instant(), feed));
  copies.take(Instant(), feed, {}, false, false);
  copies.ask_due(Instant(), "other", 1, second);
  ASSERT_EQ(second.send.size(), 1u);
  EXPECT_EQ(second.send[0].envelope.subscribe().max_bytes(), feed.next_bytes());
}

TEST(SentCopy, CountsTheSameRecordsTwiceAtMost) {
  pb::Feed feed;
  feed.set_next(1);
  feed.add_records()->set_body(std::string(100, 'r'));
  SentCopy sent;
  for (const uint64_t bytes : {100u, 200u, 200u}) {
    sent.note(feed);
    EXPECT_EQ(sent.bytes(), bytes);
  }
}

TEST_F(StorageTest, SendsAsManyBatchesAsTheRequestHasRoomFor) {
  settle(be_member(8, true));
  pb::Feed read;
  read.set_job("job");
  read.set_run(1);
  read.set_copying(true);
  read.set_next(4);
  *read.add_records() = seal(1);
  read.set_next_bytes(1000);
  const auto room = static_cast<uint32_t>(seal(1).ByteSizeLong() + 1000);
  const pb::Address reader = address(pb::ROLE_COORDINATOR, machine_id(keys.public_key()));
  read.set_max_bytes(room - 1);
  EXPECT_TRUE(storage.step(now, RecordsRead{reader, read, {}}).run.empty());
  read.set_max_bytes(room);
  const Effects effects = storage.step(now, RecordsRead{reader, read, {}});
  ASSERT_EQ(effects.run.size(), 1u);
  EXPECT_EQ(std::get<ReadRecords>(effects.run[0]).request.cursor(), 4u);
  EXPECT_EQ(std::get<ReadRecords>(effects.run[0]).request.max_bytes(), 1000u);
  EXPECT_TRUE(effects.send.at(0).envelope.feed().continues());
}

TEST_F(StorageTest, ARequestFollowsTheEndOfALongReplyOnce) {
  using Cursors = std::vector<uint64_t>;
  settle(be_member(8, true));
  const pb::Address reader = address(pb::ROLE_COORDINATOR, machine_id(keys.public_key()));
  const auto reads_after = [&](const Event& event) {
    Cursors cursors;
    for (const Command& command : storage.step(now, event).run)
      cursors.push_back(std::get<ReadRecords>(command).request.cursor());
    return cursors;
  };
  const auto follow = [&](uint64_t arrived) {
    pb::Envelope envelope;
    *envelope.mutable_from() = reader;
    pb::Subscribe& request = *envelope.mutable_subscribe();
    request.set_job("job");
    request.set_run(1);
    request.set_copying(true);
    request.set_cursor(arrived);
    request.set_follows(true);
    return reads_after(Received{envelope});
  };
  const auto read_up_to = [&](uint64_t next, bool has_room) {
    pb::Feed read;
    read.set_job("job");
    read.set_run(1);
    read.set_copying(true);
    read.set_next(next);
    *read.add_records() = seal(next);
    read.set_next_bytes(1000);
    read.set_max_bytes(has_room ? 100'000 : 1000);
    return reads_after(RecordsRead{reader, read, {}});
  };
  EXPECT_EQ(follow(1), Cursors{}) << "there is no reply to follow";
  EXPECT_EQ(read_up_to(4, true), Cursors{4});
  EXPECT_EQ(follow(4), Cursors{}) << "that reply is still being read";
  EXPECT_EQ(read_up_to(9, false), Cursors{9});
  EXPECT_EQ(read_up_to(12, false), Cursors{});
  EXPECT_EQ(follow(4), Cursors{}) << "a duplicate";
  EXPECT_EQ(follow(9), Cursors{12});
}

TEST_F(StorageTest, ACopyOfAnEarlierStayIsNone) {
  (void)join(7);
  (void)join(9);  // It was out of the view in between.
  EXPECT_FALSE(says(feed(7), pb::Envelope::kCaughtUp)) << "that comes late";
  EXPECT_TRUE(says(feed(9), pb::Envelope::kCaughtUp));
}

TEST_F(StorageTest, ADiskThatHangsWhileItEntersAPoolCannotBeWritten) {
  const Effects entering = join(7, "pool");
  ASSERT_EQ(entering.writes.size(), 1u);
  now += seconds(9);
  EXPECT_FALSE(says(storage.step(now, Tick{}), pb::Envelope::kStoreState));
  now += seconds(2);
  EXPECT_TRUE(says(storage.step(now, Tick{}), pb::Envelope::kStoreState));
}

TEST_F(StorageTest, NamesAMemberThatLetsItCopyNothing) {
  (void)join(7);
  now += seconds(19);
  EXPECT_FALSE(says(storage.step(now, Tick{}), pb::Envelope::kSilentStore));
  now += seconds(1);
  EXPECT_TRUE(says(storage.step(now, Tick{}), pb::Envelope::kSilentStore));
  now += seconds(2);
  EXPECT_TRUE(says(feed(7), pb::Envelope::kCaughtUp)) << "late, but it did";
  now += seconds(30);
  EXPECT_FALSE(says(storage.step(now, Tick{}), pb::Envelope::kSilentStore));
}

TEST_F(StorageTest, LooksForWhatIsOverOnlyWhenARunHasGone) {
  Storage node{"me", {.store_id = "store", .runs = {{"b", 0}}}, keys};
  uint64_t revision = 0;
  const auto drops = [&](const std::vector<std::string>& jobs) {
    pb::Envelope envelope;
    pb::PoolState& state = *envelope.mutable_pool_state();
    state.set_revision(++revision);
    state.mutable_view()->set_number(1);
    pb::Member& member = *state.mutable_view()->add_members();
    member.set_machine("me");
    member.set_store_id("store");
    for (const std::string& job : jobs) state.add_live()->set_job(job);
    const Effects effects = node.step(now, Received{envelope});
    for (const RecordWrite& write : effects.writes)
      (void)node.step(now, Stored{write.id, Outcome::kDone, ""});
    return effects.writes.size();
  };
  EXPECT_EQ(drops({"b"}), 1u) << "a new member sweeps once";
  EXPECT_EQ(drops({"b", "a"}), 0u);
  EXPECT_EQ(drops({"a"}), 1u);
  EXPECT_EQ(drops({"a"}), 0u);
  EXPECT_EQ(drops({}), 0u) << "it has no records of that run";
}

TEST_F(StorageTest, CopiesNoFasterThanItsDiskWrites) {
  (void)join(7);
  const Effects first = feed_next(0);
  ASSERT_EQ(first.writes.size(), 1u);
  uint64_t cursor = 1;
  while (cursor < 10'000 && says(feed_next(cursor), pb::Envelope::kSubscribe)) ++cursor;
  EXPECT_LT(cursor, 10'000u) << "it asks on and on";
  const Effects written = storage.step(now, Stored{first.writes[0].id, Outcome::kDone, ""});
  EXPECT_TRUE(says(written, pb::Envelope::kSubscribe));
}

TEST_F(StorageTest, AMemberCopiesWhatAJoinerBroughtToTheEnd) {
  settle(be_member(7, true));
  EXPECT_EQ(settle(feed_next(0)), 1u);
  settle(be_member(8, false));
  EXPECT_EQ(settle(feed_next(1)), 1u) << "that is a member by now";
  now += seconds(19);
  EXPECT_TRUE(says(storage.step(now, Tick{}), pb::Envelope::kSubscribe));
  now += seconds(2);
  EXPECT_FALSE(says(storage.step(now, Tick{}), pb::Envelope::kSubscribe)) << "it feeds no more";
}

TEST_F(StorageTest, AsksAtOnceForWhatAFullBatchHadNoRoomFor) {
  settle(be_member(8, false));
  pb::Envelope named;
  named.mutable_from()->set_machine("other");
  pb::MissingDigests& missing = *named.mutable_missing_digests();
  missing.set_job("job");
  missing.set_run(1);
  for (const uint64_t life : {1, 2, 3})
    missing.add_digests(std::string(record_digest(seal(life)).view()));
  (void)storage.step(now, DigestsRead{named, std::vector<Digest>()});
  const auto asked_after = [&](uint64_t life, size_t bytes) {
    pb::Feed batch;
    batch.set_picked(true);
    *batch.add_records() = seal(life);
    batch.GetReflection()->MutableUnknownFields(&batch)->AddLengthDelimited(
        99, std::string(bytes, 'x'));
    const Effects effects = copied(std::move(batch));
    EXPECT_EQ(settle(effects), 1u);
    return effects.send.empty() ? 0 : effects.send[0].envelope.subscribe().digests_size();
  };
  EXPECT_EQ(asked_after(1, kMaxPutBytes), 2);
  EXPECT_EQ(asked_after(2, 0), 0) << "there was room: it does not have the third";
}

TEST_F(StorageTest, AsksAtOnceForWhatFollowsRefusedRecords) {
  settle(be_member(8, false));
  pb::SignedRecord refused = seal(1);
  refused.set_body("no record");
  pb::Envelope named;
  named.mutable_from()->set_machine("other");
  pb::MissingDigests& missing = *named.mutable_missing_digests();
  missing.set_job("job");
  missing.set_run(1);
  const std::string next(record_digest(seal(2)).view());
  missing.add_digests(std::string(record_digest(refused).view()));
  missing.add_digests(next);
  (void)storage.step(now, DigestsRead{named, std::vector<Digest>()});
  const auto asked_after_refusal = [&] {
    pb::Feed batch;
    batch.set_picked(true);
    *batch.add_records() = refused;
    const Effects effects = copied(std::move(batch));
    EXPECT_TRUE(effects.writes.empty());
    std::vector<std::string> asked;
    for (const auto& sent : effects.send)
      std::ranges::copy(sent.envelope.subscribe().digests(), std::back_inserter(asked));
    return asked;
  };
  EXPECT_EQ(asked_after_refusal(), std::vector{next});
  EXPECT_TRUE(asked_after_refusal().empty()) << "a repeated record brings no further request";
}

TEST_F(StorageTest, OfOneEpochTheFirstSealCounts) {
  (void)join(7);
  EXPECT_TRUE(says(put(seal(1)), pb::Envelope::kPutDone));
  EXPECT_TRUE(says(put(seal(1)), pb::Envelope::kPutDone)) << "repeated";
  const Effects another = put(seal(2));
  EXPECT_TRUE(says(another, pb::Envelope::kPutRefused));
  EXPECT_TRUE(another.writes.empty());
}

TEST_F(StorageTest, KeepsOfARecordWhatIsSigned) {
  (void)join(7);
  pb::SignedRecord more = seal(1);
  more.GetReflection()->MutableUnknownFields(&more)->AddLengthDelimited(99, "unsigned");
  const Effects effects = put(more);
  ASSERT_EQ(effects.writes.size(), 1u);
  const auto& records = std::get<PutRecords>(effects.writes[0].change).records;
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].bytes, seal(1).SerializeAsString());
}

TEST_F(StorageTest, AnotherStoreHasItsReadsInTurn) {
  (void)join(7);
  pb::Envelope ask;
  ask.mutable_from()->set_role(pb::ROLE_STORAGE);
  ask.mutable_from()->set_machine("other");
  ask.mutable_compare_ranges()->set_job("job");
  ask.mutable_compare_ranges()->set_run(1);
  size_t reads = 0;
  for (int n = 0; n < 1000; ++n) reads += storage.step(now, Received{ask}).run.size();
  EXPECT_EQ(reads, 1U);
  for (int n = 0; n < 1000; ++n)
    reads += storage.step(now, DigestsRead{ask, std::vector<Digest>()}).run.size();
  EXPECT_EQ(reads, 1 + PeerReplies::kMaxWaiting);
}

}  // namespace
}  // namespace muster::roles::storage
