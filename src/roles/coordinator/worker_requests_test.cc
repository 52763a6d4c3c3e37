#include "roles/coordinator/worker_requests.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/situation_stage.h"
#include "wire/records/no_keys.h"

namespace muster::roles::coordinator {
namespace {

class WorkerRequestsTest : public SituationStage {
 protected:
  NoKeys keys;
  Rng rng{1};
  Journal journal{key, keys};
  Leasing leasing{key, keys, items, leases, machines, rng};
  Settling settling{
      key, 2, LoneVoters::kNone, {items, leases, machines, owners, standings, journal, leasing}};
  QuorumWaits waits{2, seconds(10), situation(), settling};
  WorkerRequests requests{key, situation(), waits};
};

TEST_F(WorkerRequestsTest, AsksAgainOnlyAfterAChange) {
  ready({"a1"});
  requests.ask_if_changed(now, effects);
  requests.ask_if_changed(now, effects);
  ASSERT_EQ(effects.send.size(), 1U);
  EXPECT_EQ(effects.send[0].envelope.want_workers().count(), 8U) << "two votes on four items";
  give_back("a1");
  requests.ask_if_changed(now, effects);
  ASSERT_EQ(effects.send.size(), 2U);
  EXPECT_EQ(effects.send[1].envelope.want_workers().released_size(), 1);
}

TEST_F(WorkerRequestsTest, SaysHowSoonAFurtherMachineMustHaveTheSharedWeights) {
  WorkerRequests sharing{key, situation(), waits, /*shares_weights=*/true};
  const auto helps_within_s = [&](Duration later, std::optional<double> seconds_left = {}) {
    sharing.ask_for_workers(now += later, {}, effects, seconds_left);
    const pb::WantWorkers& want = effects.send.back().envelope.want_workers();
    return want.has_helps_within_s() ? static_cast<int>(want.helps_within_s()) : -1;
  };
  EXPECT_EQ(helps_within_s({}), 0);
  arrive({"a1", "b1"});
  EXPECT_EQ(helps_within_s({}), 0);
  EXPECT_EQ(helps_within_s(seconds(70)), 10) << "they may never load it";
  ready({"a1", "b1"});
  EXPECT_EQ(helps_within_s({}), 0);
  EXPECT_EQ(effects.send.back().envelope.want_workers().ready_size(), 2);
  EXPECT_EQ(helps_within_s(seconds(2)), 2);
  EXPECT_EQ(helps_within_s({}, 300), 300);
  for (uint32_t item = 0; item < 4; ++item) {
    vote(item, "a1", -3);
    vote(item, "b1", -4);
  }
  EXPECT_EQ(helps_within_s({}), -1) << "only a third machine can end the disputes";
}

TEST_F(WorkerRequestsTest, BoundsTheListOfReleasedMachines) {
  requests.ask_for_workers(now, std::vector<std::string>(5000, "a1"), effects);
  EXPECT_EQ(effects.send.at(0).envelope.want_workers().released_size(), 4096);
}

}  // namespace
}  // namespace muster::roles::coordinator
