#include "roles/coordinator/state/machine_supply.h"

#include <gtest/gtest.h>

namespace muster::roles::coordinator {
namespace {

class MachineSupplyTest : public testing::Test {
 protected:
  static pb::Lend lend(uint64_t revision) {
    pb::Lend lend;
    lend.set_revision(revision);
    return lend;
  }

  Instant now = Instant() + seconds(100);
  MachineSupply supply;
};

TEST_F(MachineSupplyTest, HearsTheLatestOfALine) {
  EXPECT_FALSE(supply.has_heard());
  EXPECT_TRUE(supply.hear(lend(5)));
  EXPECT_FALSE(supply.hear(lend(4)));
  supply.on_line(now, false);
  supply.on_line(now, true);
  EXPECT_TRUE(supply.hear(lend(1))) << "another server counts from another number";
}

TEST_F(MachineSupplyTest, OthersMayComeWhileTheyAreBusyOrOnTheirWayBack) {
  EXPECT_FALSE(supply.others_may_come(now));
  pb::Lend said = lend(1);
  said.set_elsewhere(1);
  supply.hear(said);
  EXPECT_TRUE(supply.others_may_come(now));
  EXPECT_FALSE(supply.may_return(now));
  supply.hear(lend(1));
  supply.on_line(now, false);
  EXPECT_TRUE(supply.may_return(now));
  supply.on_line(now, true);
  EXPECT_TRUE(supply.may_return(now));
  EXPECT_FALSE(supply.may_return(now + kServerGrace));
}

}  // namespace
}  // namespace muster::roles::coordinator
