#include "roles/server/state/store_lapses.h"

#include <gtest/gtest.h>

namespace muster::roles::server {
namespace {

constexpr Instant kStart{};

TEST(StoreLapses, AStoreThatCannotBeWrittenIsTakenAgainTheFirstTime) {
  StoreLapses store("m1");
  store.note_store_problem(kStart, "no space");
  EXPECT_FALSE(store.is_out(kStart));
  store.note_store_problem(kStart, "no space");
  EXPECT_TRUE(store.is_out(kStart + seconds(59)));
  EXPECT_FALSE(store.is_out(kStart + seconds(60)));
}

TEST(StoreLapses, APardonEndsTheSuspensionAndItsDoubling) {
  StoreLapses store("m1");
  Effects effects;
  store.note_lapse(kStart, "has fed nothing", effects);
  store.forgive();
  EXPECT_FALSE(store.is_out(kStart));
  EXPECT_EQ(store.lapse_of(), "");
  store.note_lapse(kStart, "has not copied", effects);
  EXPECT_TRUE(store.is_out(kStart + seconds(59)));
  EXPECT_FALSE(store.is_out(kStart + seconds(60)));
}

}  // namespace
}  // namespace muster::roles::server
