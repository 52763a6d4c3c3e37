#include "roles/server/state/list_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace muster::roles::server {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(ListChanges, NamesEachJobThatChangedLater) {
  ListChanges changes;
  changes.note_live("a", 2);
  changes.note_live("b", 4);
  changes.note_kept("c", 6);
  changes.note_live("a", 8);
  EXPECT_THAT(changes.since(1, false)->jobs, ElementsAre("a", "b"));
  EXPECT_THAT(changes.since(5, false)->jobs, ElementsAre("a"));
  EXPECT_THAT(changes.since(5, true)->jobs, ElementsAre("a", "c"));
  EXPECT_THAT(changes.since(9, true)->jobs, IsEmpty());
  EXPECT_FALSE(changes.since(0, false).has_value());
}

TEST(ListChanges, ANodeThatIsTooFarBehindGetsTheWholeLists) {
  ListChanges changes;
  for (uint64_t i = 0; i <= ListChanges::kMaxJobs; ++i)
    changes.note_kept(std::to_string(i), 10 + 2 * i);
  EXPECT_FALSE(changes.since(9, true).has_value());
  EXPECT_TRUE(changes.since(9, false).has_value());
  EXPECT_EQ(changes.since(11, true)->jobs.size(), ListChanges::kMaxJobs);
}

}  // namespace
}  // namespace muster::roles::server
