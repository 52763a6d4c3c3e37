#include "roles/server/lending/trust.h"

#include <gtest/gtest.h>

#include "roles/server/state/pool_for_test.h"

namespace muster::roles::server {
namespace {

TEST(VotingOwner, AHostCountsOnlyForTrustedWorkersOfAPoolThatStartsThem) {
  PoolForTest pool;
  const auto owner_of_one_on = [&](const std::string& machine, const std::string& owner,
                                   bool votes_by_host) {
    pb::Hello hello;
    hello.set_owner(owner);
    hello.mutable_hardware()->set_host("gpu1");
    pb::Holder holder;
    holder.set_role(pb::POOL_ROLE_WORKER);
    holder.set_owner(owner);
    pool.nodes.join(PoolForTest::kStart, machine, hello, holder);
    Situation situation = pool.situation();
    situation.votes_by_host = votes_by_host;
    return voting_owner(situation, machine, *pool.nodes.find(machine));
  };
  EXPECT_EQ(owner_of_one_on("m1", "", true), "gpu1");
  EXPECT_EQ(owner_of_one_on("m2", "", false), "m2");
  EXPECT_EQ(owner_of_one_on("m3", "stranger", true), "stranger");
}

}  // namespace
}  // namespace muster::roles::server
