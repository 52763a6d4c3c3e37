#include "io/mesh/reply_budget.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::io {
namespace {

TEST(ReplyBudget, BoundsUnreadLargeRepliesOfOneUserAndOfAll) {
  constexpr size_t kLarge = wire::kMaxEnvelopeBytes + 1;
  ReplyBudget budget;
  std::vector<std::optional<ReplyBudget::Reservation>> unread;
  for (int user = 0; user < 8; ++user) {
    unread.push_back(budget.reserve(std::to_string(user), ReplyBudget::kMaxBytesOfUser));
    EXPECT_TRUE(unread.back());
    EXPECT_FALSE(budget.reserve(std::to_string(user), kLarge));
  }
  EXPECT_FALSE(budget.reserve("another", kLarge));
  EXPECT_TRUE(budget.reserve("0", wire::kMaxEnvelopeBytes));
  unread.pop_back();
  EXPECT_TRUE(budget.reserve("7", kLarge));
}

}  // namespace
}  // namespace muster::io
