#include "roles/storage/peer_replies.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "roles/feed_batch.h"
#include "wire/envelope.h"

namespace muster::roles::storage {
namespace {

class PeerRepliesTest : public testing::Test {
 protected:
  bool ask(const std::string& peer, uint32_t max_bytes) {
    pb::Subscribe request;
    request.set_max_bytes(max_bytes);
    return replies_.add(peer, ReadRecords{address(pb::ROLE_STORAGE, peer), request});
  }
  // The read that begins now, if any.
  std::optional<ReadRecords> advance() {
    Effects effects;
    replies_.advance(now_, effects);
    for (const Send& send : effects.send) echoes_.push_back(send.envelope.subscribe());
    if (effects.run.empty()) return std::nullopt;
    return std::get<ReadRecords>(effects.run.front());
  }
  // The store has records of this size without end. Returns the bytes that were sent.
  size_t serve(const ReadRecords& read, size_t record_bytes = 1000) {
    pb::Feed feed = empty_batch(read.request);
    for (size_t bytes = 0; !ends_before(bytes, record_bytes, feed); bytes += record_bytes) {
      feed.add_records()->set_body(std::string(record_bytes, 'x'));
      feed.set_next(feed.next() + 1);
    }
    const auto batch = replies_.on_records({read.reader, feed, {}});
    if (!batch) return 0;
    pb::Envelope reply;
    *reply.mutable_feed() = last_ = *batch;
    Effects effects;
    replies_.send(reply, effects);
    return reply.ByteSizeLong();
  }

  PeerReplies replies_{"me"};
  Instant now_{seconds(100)};
  std::vector<pb::Subscribe> echoes_;
  pb::Feed last_;
};

TEST_F(PeerRepliesTest, AGreedyPeerQueuesOnlySecondsOnASlowLinkAndGetsAllOfAFastOne) {
  for (const size_t rate : {kFloorBytesPerSecond, size_t{10} << 20}) {
    replies_ = PeerReplies("me");
    const Instant end = now_ + seconds(10);
    Instant link_free = now_, echo_back = now_;
    size_t sent = 0;
    for (; now_ < end; now_ += milliseconds(5)) {
      ask("greedy", UINT32_MAX);
      if (!echoes_.empty() && now_ >= echo_back)
        replies_.on_echo(now_, std::exchange(echoes_, {}).front());
      const bool had_echo = !echoes_.empty();
      const auto read = advance();
      if (!had_echo) echo_back = std::max(now_, link_free) + milliseconds(100);
      const size_t bytes = read ? serve(*read) : 0;
      sent += bytes;
      link_free = std::max(link_free, now_) + milliseconds(1000 * bytes / rate);
      ASSERT_LT(link_free - now_, LinkWindow::kMaxDelay + seconds(2)) << rate;
    }
    EXPECT_GT(sent, 8 * rate);
  }
}

TEST_F(PeerRepliesTest, ALargeRecordIsSentAloneIfThePeerHasRoomForIt) {
  for (const uint32_t max_bytes : {0U, 100'000U}) {
    replies_.on_line_up();
    ask("peer", max_bytes);
    EXPECT_EQ(serve(advance().value(), 60'000), 0U);
    serve(advance().value(), 60'000);
    EXPECT_EQ(last_.records_size(), 1);
    EXPECT_EQ(last_.max_bytes(), max_bytes);
  }
  replies_.on_line_up();
  ask("peer", 2000);
  serve(advance().value(), 60'000);
  EXPECT_TRUE(FeedReader::is_too_small(last_));
}

TEST_F(PeerRepliesTest, PeersTakeTurnsAndOneThatHasLeftIsForgotten) {
  for (size_t i = 0; i < PeerReplies::kMaxWaiting; ++i) EXPECT_TRUE(ask("a", 1000));
  EXPECT_FALSE(ask("a", 1000));
  EXPECT_TRUE(ask("b", 1000));
  for (const char* peer : {"a", "b", "a"}) {
    const ReadRecords read = advance().value();
    EXPECT_EQ(read.reader.machine(), peer);
    EXPECT_FALSE(advance());
    serve(read);
  }
  replies_.keep_only([](const std::string& peer) { return peer != "a"; });
  EXPECT_EQ(replies_.pending(), 0U);
}

}  // namespace
}  // namespace muster::roles::storage
