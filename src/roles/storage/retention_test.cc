// What a former storage node deletes, through the whole role.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "roles/storage/storage.h"
#include "wire/records/no_keys.h"

namespace muster::roles::storage {
namespace {

class FormerStoreTest : public testing::Test {
 protected:
  Effects tell(std::optional<bool> lists_kept, const std::vector<std::string>& kept = {},
               const std::string& pool = "pool") {
    pb::Envelope envelope;
    pb::PoolState& state = *envelope.mutable_pool_state();
    state.set_revision(++revision_);
    state.set_pool(pool);
    state.mutable_view()->set_number(5);
    if (lists_kept) state.set_lists_kept(*lists_kept);
    for (const std::string& job : kept) {
      pb::LiveJob& run = *state.add_kept();
      run.set_job(job);
      run.set_run(1);
    }
    now += kRepeatEvery;
    return storage.step(now, Received{envelope});
  }
  void end(const Effects& effects, Outcome outcome) {
    ASSERT_EQ(effects.writes.size(), 1U);
    EXPECT_TRUE(storage.step(now, Stored{effects.writes[0].id, outcome, "full"}).writes.empty());
  }
  static bool asks(const Effects& effects) {
    return std::ranges::any_of(
        effects.send, [](const Send& send) { return send.envelope.store_state().holds_records(); });
  }

  NoKeys keys;
  Storage storage{"me", {.store_id = "store", .pool = "pool", .runs = {{"a", 1}, {"b", 1}}}, keys};
  Instant now{seconds(100)};

 private:
  uint64_t revision_ = 0;
};

TEST_F(FormerStoreTest, DeletesWhatIsNoLongerKeptAndThenStopsAsking) {
  const Effects without_list = tell(false);
  EXPECT_TRUE(asks(without_list));
  EXPECT_TRUE(without_list.writes.empty());
  const Effects with_list = tell(true, {"a", "b", "c"});
  EXPECT_FALSE(asks(with_list));
  EXPECT_TRUE(with_list.writes.empty());
  const Effects expired = tell(true, {"b"});
  end(expired, Outcome::kDone);
  EXPECT_THAT(std::get<KeepRuns>(expired.writes.at(0).change).runs,
              testing::ElementsAre(wire::RunKey{"b", 1}));
  EXPECT_TRUE(asks(tell(false)));
  end(tell(true), Outcome::kDone);
  EXPECT_FALSE(asks(tell(false)));
}

TEST_F(FormerStoreTest, AStateWithoutTheListOrAnotherPoolDeletesNothing) {
  for (const Effects& effects :
       {tell(std::nullopt), tell(false, {}, "other"), tell(true, {}, "other")}) {
    EXPECT_FALSE(asks(effects));
    EXPECT_TRUE(effects.writes.empty());
  }
}

TEST_F(FormerStoreTest, TriesAgainOnAFullDisk) {
  end(tell(true, {"b"}), Outcome::kFailed);
  end(tell(true, {"b"}), Outcome::kDone);
  EXPECT_TRUE(tell(true, {"b"}).writes.empty());
}

}  // namespace
}  // namespace muster::roles::storage
