#include "roles/coordinator/reuse_queue.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class ReuseQueueTest : public SituationStage {
 protected:
  ReusableAnswers answer_to(uint32_t item, bool is_own = false) const {
    pb::ItemResult result;
    result.set_at_ms(is_own ? 1 : 0);
    result.set_request_digest(items[item].digest());
    result.add_responses()->set_loglikelihood(-3);
    for (const char* machine : {"a1", "b1"}) result.add_votes()->set_machine(machine);
    return ReusableAnswers(std::vector<ReusableAnswer>{{item, result}});
  }

  ReuseQueue queue{key.job(), standings, items};
};

TEST_F(ReuseQueueTest, AppliesOneBatchPerStepAndLogsTheTotal) {
  queue.add({});
  EXPECT_TRUE(queue.empty());
  queue.add(answer_to(0));
  queue.add(answer_to(2));
  queue.reuse(now, {}, effects);
  EXPECT_EQ(items.progress().settled(), 1U);
  EXPECT_TRUE(effects.notes.empty());
  queue.reuse(now, {}, effects);
  EXPECT_TRUE(queue.empty());
  EXPECT_EQ(effects.notes.at(0).text, "job job: reusing the answers to 2 of 4 items");
}

// After a server's restart, the coordinator cannot tell yet that the pool has only one owner.
TEST_F(ReuseQueueTest, AsksForDistinctOwnersOnlyOfAnotherRunsAnswers) {
  queue.add(answer_to(0));
  queue.add(answer_to(1, /*is_own=*/true));
  while (!queue.empty()) queue.reuse(now, {.distinct_owners = true}, effects);
  EXPECT_TRUE(items[0].is_open());
  EXPECT_FALSE(items[1].is_open());
}

}  // namespace
}  // namespace muster::roles::coordinator
