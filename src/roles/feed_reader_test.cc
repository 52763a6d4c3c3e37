#include "roles/feed_reader.h"

#include <gtest/gtest.h>

namespace muster::roles {
namespace {

constexpr size_t kBytes = 100'000;

pb::Feed batch(uint64_t from, uint64_t next, uint64_t view, bool at_end = false) {
  pb::Feed feed;
  feed.set_from(from);
  feed.set_next(next);
  feed.set_view(view);
  feed.set_at_end(at_end);
  return feed;
}

TEST(FeedReader, AsksAgainUntilTheNextBatchComes) {
  LinkWindow window(FeedReader::kMaxBytes);
  FeedReader reader;
  Effects effects;
  const pb::Subscribe* asked = reader.ask(Instant(), "s1", {"job", 2}, kBytes, window, effects);
  ASSERT_NE(asked, nullptr);
  EXPECT_EQ(asked->job(), "job");
  EXPECT_EQ(asked->run(), 2u);
  EXPECT_EQ(asked->cursor(), 0u);
  EXPECT_EQ(effects.send[0].envelope.to().machine(), "s1");
  EXPECT_EQ(effects.wake_at, Instant() + kRepeatEvery);
  EXPECT_EQ(reader.ask(Instant(), "s1", {"job", 2}, kBytes, window, effects), nullptr);
  EXPECT_NE(reader.ask(Instant() + kRepeatEvery, "s1", {"job", 2}, kBytes, window, effects),
            nullptr);

  reader.advance(Instant(), batch(0, 7, 0), window);
  asked = reader.ask(Instant() + kRepeatEvery, "s1", {"job", 2}, kBytes, window, effects);
  ASSERT_NE(asked, nullptr) << "the next one at once";
  EXPECT_EQ(asked->cursor(), 7u);
}

TEST(FeedReader, IsInNoHurryWhereThereIsNothing) {
  LinkWindow window(FeedReader::kMaxBytes);
  FeedReader reader;
  Effects effects;
  for (int i = 0; i < 3; ++i) reader.advance(Instant(), batch(0, 0, 0), window);
  EXPECT_EQ(reader.ask(Instant(), "s1", {"job", 2}, kBytes, window, effects), nullptr);
  EXPECT_EQ(effects.wake_at, Instant() + FeedReader::kPause);
  EXPECT_NE(reader.ask(Instant() + FeedReader::kPause, "s1", {"job", 2}, kBytes, window, effects),
            nullptr);
}

TEST(FeedReader, TakesABatchOnceInOrderAndOfThisStay) {
  LinkWindow window(FeedReader::kMaxBytes);
  FeedReader reader(3);
  EXPECT_TRUE(reader.is_next(batch(0, 7, 3)));
  EXPECT_FALSE(reader.is_next(batch(0, 7, 2))) << "of an earlier stay";
  reader.advance(Instant(), batch(0, 7, 3), window);
  EXPECT_FALSE(reader.is_next(batch(0, 7, 3))) << "repeated";
  EXPECT_TRUE(reader.is_next(batch(7, 9, 4)));
}

TEST(FeedReader, IsCaughtUpOnceItWas) {
  LinkWindow window(FeedReader::kMaxBytes);
  FeedReader reader;
  reader.advance(Instant(), batch(0, 7, 0, true), window);
  reader.advance(Instant(), batch(7, 9, 0), window);
  EXPECT_TRUE(reader.caught_up());
}

// A reader that has asked for kBytes.
class OpenRequest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(asked(), kBytes); }
  // The bytes that it asks for now; 0: it does not ask.
  size_t asked() {
    Effects effects;
    const pb::Subscribe* request = reader.ask(now, "s1", {"job", 2}, kBytes, window, effects);
    return request == nullptr ? 0 : request->max_bytes();
  }
  static pb::Feed too_small(uint32_t next_bytes) {
    pb::Feed feed = batch(0, 0, 0);
    feed.set_next_bytes(next_bytes);
    return feed;
  }

  Instant now{seconds(100)};
  LinkWindow window{FeedReader::kMaxBytes};
  FeedReader reader;
};

TEST_F(OpenRequest, IsRepeatedOnlyWhenAProbeShowsThatItWasLost) {
  for (int n = 0; n < 3; ++n) {
    now += kRepeatEvery;
    EXPECT_EQ(asked(), FeedReader::kProbeBytes);
  }
  reader.advance(now, too_small(5000), window);
  EXPECT_EQ(asked(), kBytes);
  reader.advance(now, too_small(5000), window);
  now += FeedReader::kPause;
  EXPECT_EQ(asked(), 0u) << "that answered the second probe";
}

TEST_F(OpenRequest, DoesNotTakeALateReplyForAFastOne) {
  now += LinkWindow::kMaxDelay;
  ASSERT_EQ(asked(), FeedReader::kProbeBytes);
  reader.advance(now, too_small(5000), window);
  ASSERT_EQ(asked(), kBytes);
  pb::Feed late = batch(0, 1, 0);
  late.add_records()->set_body(std::string(kBytes / 2, 'r'));
  now += milliseconds(10);
  reader.advance(now, late, window);
  EXPECT_LE(window.bytes(), kBytes / 2);
}

TEST_F(OpenRequest, MakesRoomForALargeRecord) {
  reader.advance(now, too_small(2 * kBytes), window);
  EXPECT_EQ(asked(), 2 * kBytes);
  reader.advance(now, too_small(2 * kBytes + 1), window);
  EXPECT_EQ(asked(), 0u) << "a store that always says so is not asked at once";
}

TEST_F(OpenRequest, WaitsForFurtherBatchesUnlessOneIsMissing) {
  pb::Feed first = batch(0, 1, 0);
  first.add_records()->set_body(std::string(1000, 'r'));
  first.set_continues(true);
  reader.advance(now, first, window);
  EXPECT_EQ(reader.in_flight(), kBytes - 1000);
  EXPECT_EQ(asked(), 0u);
  reader.skip(now, batch(2, 3, 0), window);
  now += FeedReader::kPause;
  EXPECT_EQ(asked(), kBytes);
}

// More than half of the reply has arrived, so a second request is open.
class FollowedRequest : public OpenRequest {
 protected:
  static constexpr size_t kPart = 30'000;

  void SetUp() override {
    OpenRequest::SetUp();
    reader.advance(now, part(0, true), window);
    ASSERT_EQ(asked(), 0u);
    reader.advance(now, part(1, true), window);
    Effects effects;
    const pb::Subscribe* request = reader.ask(now, "s1", {"job", 2}, kBytes, window, effects);
    ASSERT_NE(request, nullptr);
    ASSERT_TRUE(request->follows());
    ASSERT_EQ(request->max_bytes(), 2 * kPart);
    ASSERT_EQ(reader.in_flight(), kBytes);
  }
  static pb::Feed part(uint64_t from, bool continues) {
    pb::Feed feed = batch(from, from + 1, 0);
    feed.add_records()->set_body(std::string(kPart, 'r'));
    feed.set_continues(continues);
    return feed;
  }
};

TEST_F(FollowedRequest, IsNotRepeatedWhenTheFirstReplyEnds) {
  reader.advance(now, part(2, false), window);
  EXPECT_EQ(reader.in_flight(), 2 * kPart);
  EXPECT_EQ(asked(), 0u);
  reader.advance(now, part(3, false), window);
  EXPECT_EQ(asked(), kBytes);
}

TEST_F(FollowedRequest, EndsWithTheRun) {
  pb::Feed last = part(2, false);
  last.set_at_end(true);
  reader.advance(now, last, window);
  EXPECT_EQ(reader.in_flight(), 0u);
}

TEST_F(FollowedRequest, AsksOnceForAMissingBatchAfterBothReplies) {
  reader.skip(now, part(3, false), window);
  now += FeedReader::kPause;
  EXPECT_EQ(asked(), 0u);
  reader.skip(now, part(4, false), window);
  now += FeedReader::kPause;
  EXPECT_EQ(asked(), kBytes);
}

TEST_F(FollowedRequest, AsksAgainIfAProbeShowsThatBothWereLost) {
  now += kRepeatEvery;
  ASSERT_EQ(asked(), FeedReader::kProbeBytes);
  pb::Feed probed = batch(2, 3, 0);
  probed.add_records()->set_body("r");
  probed.set_max_bytes(FeedReader::kProbeBytes);
  reader.advance(now, probed, window);
  EXPECT_EQ(asked(), kBytes);
}

}  // namespace
}  // namespace muster::roles
