#include "roles/server/open_jobs.h"

#include <gtest/gtest.h>

#include <utility>

#include "roles/server/appended_pages.h"
#include "roles/server/state/pool_for_test.h"
#include "wire/failure.h"
#include "wire/job_limits.h"
#include "wire/pool_role.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {
namespace {

constexpr Instant kStart = PoolForTest::kStart;

pb::Append page_at(uint32_t first, uint32_t items, char digest = 'a') {
  pb::Append append;
  append.set_job("j");
  append.set_run(1);
  append.set_first(first);
  append.mutable_page()->set_digest(std::string(32, digest));
  append.mutable_page()->set_items(items);
  return append;
}

TEST(AppendedPages, FollowEachOtherAndMayBeRepeated) {
  pb::JobRow row;
  EXPECT_FALSE(after_append(row, page_at(0, 2))) << "not an open job";
  row.mutable_request()->set_is_open(true);
  row = after_append(row, page_at(0, 2)).value().value();
  pb::Append last = page_at(2, 3, 'b');
  last.set_close(true);
  for (const pb::Append& bad :
       {page_at(0, 2, 'c'), page_at(1, 1), page_at(3, 1), page_at(2, 0), page_at(2, 257)})
    EXPECT_EQ(after_append(row, bad).error().code, Code::kInvalidArgument);
  row = after_append(row, last).value().value();
  EXPECT_EQ(row.total_items(), 5);
  EXPECT_TRUE(row.is_closed());
  for (const pb::Append& repeated : {page_at(0, 2), last, pb::Append()})
    EXPECT_FALSE(after_append(row, repeated).value().has_value());
  EXPECT_EQ(after_append(row, page_at(5, 1)).error().cause, Cause::kJobClosed);
}

TEST(AppendedPages, AreLimitedByTheirItemsAndTheirParts) {
  for (const bool has_large_pages : {false, true}) {
    pb::JobRow row;
    row.mutable_request()->set_is_open(true);
    pb::Append next = page_at(0, has_large_pages ? 1 : 256);
    for (int i = 0; has_large_pages && i < 31; ++i)
      next.mutable_page()->add_more_parts(std::string(32, 'p'));
    for (auto grown = after_append(row, next); grown; grown = after_append(row, next)) {
      row = grown->value();
      next.set_first(static_cast<uint32_t>(row.total_items()));
    }
    EXPECT_EQ(row.appended_size(), 64);
    EXPECT_EQ(after_append(row, next).error().cause, Cause::kJobClosed);
  }
}

// Ada's open job "j", which "coord" has.
class OpenJobsTest : public testing::Test {
 protected:
  OpenJobsTest() {
    pool_.commit("j", [](pb::JobRow& row) {
      row.set_researcher("ada");
      row.mutable_request()->set_is_open(true);
    });
    open_.keep(kStart, effects_);
  }
  void call(const pb::Append& append, const std::string& name = "ada", Instant now = kStart) {
    pb::Envelope envelope;
    *envelope.mutable_holder() = wire::make_holder(pb::POOL_ROLE_RESEARCHER, name);
    *envelope.mutable_append() = append;
    open_.on_append(now, envelope, effects_);
    open_.keep(now, effects_);
  }
  void commit(Instant now = kStart) {
    ASSERT_EQ(effects_.commits.size(), 1U);
    const WriteId id = std::exchange(effects_.commits, {}).front().id;
    const auto settled = pool_.jobs.settle(now, {id, Outcome::kDone, ""});
    for (const pb::Envelope& reply : settled->change.replies) effects_.send.push_back({reply});
  }
  // What was sent since the last call.
  std::string sent(Instant now = kStart) {
    open_.keep(now, effects_);
    std::string text;
    for (const Send& send : std::exchange(effects_.send, {})) {
      const pb::Appended& appended = send.envelope.appended();
      const pb::Failure& failure = send.envelope.append_reply().failure();
      if (send.envelope.has_appended()) {
        text += std::to_string(appended.pages_size()) + " from " +
                std::to_string(appended.first_page()) + (appended.is_closed() ? " closed; " : "; ");
      } else {
        text += failure.code().empty() ? "ok; " : failure.code() + "/" + failure.cause() + "; ";
      }
    }
    return text;
  }
  void see(uint32_t pages, bool is_closed = false) {
    pb::AppendedSeen seen;
    *seen.mutable_key() = wire::key_of(pool_.jobs.at("j").row);
    seen.set_pages(pages);
    seen.set_is_closed(is_closed);
    open_.on_seen("coord", seen);
  }

  PoolForTest pool_;
  Limits limits_{{.items_a_day = 10}};
  OpenJobs open_{pool_.jobs, limits_, pool_.tokens};
  Effects effects_;
};

TEST_F(OpenJobsTest, APageIsAnnouncedAfterItsCommitUntilItIsSeen) {
  call(page_at(0, 2));
  call(page_at(0, 2));
  EXPECT_EQ(sent(), "");
  commit();
  EXPECT_EQ(sent(), "ok; ok; 1 from 0; ");
  EXPECT_EQ(sent(), "");
  EXPECT_EQ(sent(kStart + kRepeatEvery), "1 from 0; ");
  see(1);
  call(page_at(2, 1));
  commit();
  EXPECT_EQ(sent(kStart + kRepeatEvery), "ok; 1 from 1; ");
  see(2);
  EXPECT_EQ(sent(kStart + seconds(60)), "");
  pool_.jobs.write({assigned(pool_.jobs.at("j").row, "coord", 1), {}, {}, {}}, effects_);
  commit();
  EXPECT_EQ(sent(kStart + seconds(60)), "2 from 0; ");
}

TEST_F(OpenJobsTest, OnlyTheSubmitterAppendsAndOnlyWithinTheQuota) {
  call(page_at(0, 1), "eve");
  EXPECT_EQ(sent(), std::string(to_string(Code::kPermission)) + "/none; ");
  call(page_at(0, 11));
  EXPECT_EQ(sent(), std::string(to_string(Code::kTryLater)) + "/usage quota; ");
  EXPECT_TRUE(effects_.commits.empty());
  call(page_at(0, 10));
  EXPECT_EQ(effects_.commits.size(), 1U);
}

TEST_F(OpenJobsTest, AJobIsClosedAfterTenMinutesWithoutItsClient) {
  pb::Append alive = page_at(0, 1);
  alive.clear_page();
  call(alive, "ada", kStart + seconds(500));
  EXPECT_EQ(sent(kStart + seconds(1099)), "ok; ");
  EXPECT_TRUE(effects_.commits.empty());
  const Instant late = kStart + seconds(1100);
  EXPECT_EQ(sent(late), "");
  commit(late);
  EXPECT_EQ(sent(late), "0 from 0 closed; ");
  see(0, true);
  EXPECT_EQ(sent(late + seconds(700)), "");
  EXPECT_TRUE(effects_.commits.empty());
}

TEST_F(OpenJobsTest, ACoordinatorsCommitWaitsForTheRowButItsItemsDoNot) {
  pb::Envelope finish, items;
  *finish.mutable_from() = *items.mutable_from() = address(pb::ROLE_COORDINATOR, "coord");
  *finish.mutable_finish()->mutable_key() = *items.mutable_commit_items()->mutable_key() =
      wire::key_of(pool_.jobs.at("j").row);
  EXPECT_FALSE(open_.defer(finish));
  call(page_at(0, 1));
  EXPECT_TRUE(open_.defer(finish));
  EXPECT_FALSE(open_.defer(items));
  EXPECT_TRUE(open_.take_deferred().empty());
  commit();
  EXPECT_EQ(open_.take_deferred().size(), 1U);
  EXPECT_EQ(open_.waiting(), 0U);
}

}  // namespace
}  // namespace muster::roles::server
