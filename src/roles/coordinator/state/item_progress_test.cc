#include "roles/coordinator/state/item_progress.h"

#include <gtest/gtest.h>

namespace muster::roles::coordinator {
namespace {

TEST(ItemProgress, AnItemIsOpenUntilItSettlesOrFails) {
  ItemProgress progress;
  progress.set_size(3);
  progress.note_settled();
  progress.note_acknowledged();
  progress.note_failed();
  EXPECT_EQ(progress.open(), 1U);
  progress.set_size(5);
  EXPECT_EQ(progress.open(), 3U) << "an open job has gained two items";
}

TEST(ItemProgress, KeepsOnlyTheFirstClasses) {
  ItemProgress progress;
  for (size_t i = 0; i < wire::kMostClasses; ++i) progress.note_class("b" + std::to_string(i));
  progress.note_class("a");
  EXPECT_EQ(progress.answered_classes().size(), size_t{wire::kMostClasses});
  EXPECT_FALSE(progress.answered_classes().contains("a"));
}

}  // namespace
}  // namespace muster::roles::coordinator
