#include "roles/coordinator/reuse_queue.h"

#include <gtest/gtest.h>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class ReuseQueueTest : public SituationStage {
 protected:
  ReusableAnswers answer_to(uint32_t item) const {
    pb::ItemResult result;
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

}  // namespace
}  // namespace muster::roles::coordinator
