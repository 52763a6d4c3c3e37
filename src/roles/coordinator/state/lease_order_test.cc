#include "roles/coordinator/state/lease_order.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "roles/coordinator/state/frozen_requests.h"

namespace muster::roles::coordinator {
namespace {

class LeaseOrderTest : public testing::Test {
 protected:
  void add(const std::string& context, int64_t doc_id) {
    sources.push_back(
        {.doc_id = doc_id, .requests = {{context, "", eval::Kind::kGenerate, {.max_tokens = 8}}}});
    frozen = {};
    items = frozen.freeze(std::make_shared<FrozenTasks>(FrozenTasks{{.items = sources}}));
  }

  std::vector<eval::Item> sources;
  FrozenRequests frozen;
  std::vector<Item> items;
};

TEST_F(LeaseOrderTest, GroupsContextsThatShare256Bytes) {
  add(std::string(256, 'x') + "a", 0);
  add(std::string(255, 'x') + "b", 1);
  add(std::string(256, 'x') + "c", 2);
  EXPECT_EQ(assign_lease_order(items), (std::vector<uint32_t>{0, 2, 1}));
  EXPECT_EQ(items[2].position, 1u);
  EXPECT_EQ(items[2].block, 0u);
  EXPECT_EQ(items[1].block, 2u);
}

TEST_F(LeaseOrderTest, KeepsTheSamplesOfAShortPromptInBlocksOf64) {
  for (int i = 0; i < 65; ++i) add("short", 0);
  add("short", 1);
  (void)assign_lease_order(items);
  EXPECT_TRUE(items[63].has_next_sample);
  EXPECT_FALSE(items[64].has_next_sample);
  EXPECT_EQ(items[63].block, 0u);
  EXPECT_EQ(items[64].block, 64u);
  EXPECT_EQ(items[64].prefix, 0u);
  EXPECT_EQ(items[65].prefix, 65u);
}

}  // namespace
}  // namespace muster::roles::coordinator
