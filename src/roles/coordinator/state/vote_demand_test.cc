#include "roles/coordinator/state/vote_demand.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/digest.h"

namespace muster::roles::coordinator {
namespace {

class VoteDemandTest : public testing::Test {
 protected:
  VoteDemandTest() { recount(); }
  ~VoteDemandTest() override { demand.check({item}); }
  void vote(const std::string& machine, double loglikelihood) {
    pb::Response response;
    response.set_loglikelihood(loglikelihood);
    (void)item.votes.add({machine, machine, sha256(machine), "A", {response}});
    recount();
  }
  void recount() {
    item.votes.recount({.stands_alone = [this](const Vote&) { return is_trusted; }});
    demand.refresh(item);
  }

  bool is_trusted = false;
  VoteDemand demand{2};
  Item item{.position = 6};
};

TEST_F(VoteDemandTest, FollowsAnItemThroughADispute) {
  EXPECT_EQ(demand.votes_wanted(), 2u);
  vote("a", -3);
  EXPECT_TRUE(demand.by_lot().empty());
  vote("b", -9);
  EXPECT_EQ(demand.votes_wanted(), 1u);
  EXPECT_EQ(demand.by_lot(), ItemIndices{0});
  vote("c", -3);
  EXPECT_TRUE(demand.wanting().empty() && demand.by_lot().empty());
  EXPECT_EQ(demand.changes(), 4u);
}

TEST_F(VoteDemandTest, AProvisionalItemReopensWhenOneVoteIsNoLongerEnough) {
  is_trusted = true;
  vote("a", -3);
  EXPECT_EQ(demand.provisional(), 1u);
  EXPECT_TRUE(demand.scoring_positions().empty());
  is_trusted = false;
  recount();
  EXPECT_EQ(demand.provisional(), 0u);
  EXPECT_TRUE(demand.scoring_positions().contains(6));
}

TEST_F(VoteDemandTest, ASettledSegmentLeavesThePositionToTheOpenOne) {
  Item settled = item;
  settled.votes_at_settling = 2;
  demand.refresh(settled);
  item = {.position = 6, .segment = 1};
  item.job_index = 10;
  recount();
  demand.refresh(settled);
  EXPECT_EQ(demand.continued(), ItemIndices{10});
  EXPECT_TRUE(demand.scoring_positions().contains(6));
}

TEST_F(VoteDemandTest, TheCheckFindsAMissingRefresh) {
  Item changed = item;
  changed.failures["a"] = 1;
  EXPECT_DEATH(demand.check({changed}), "by_lot");
}

}  // namespace
}  // namespace muster::roles::coordinator
