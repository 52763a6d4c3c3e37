#include "wire/model/text_cuts.h"

#include <gtest/gtest.h>

namespace muster::wire {
namespace {

TEST(CutWatch, NoticesOnceThatAFifthOfTheTextsReachTheLimit) {
  pb::Response ended, cut;
  ended.set_ending(pb::ENDING_END_TOKEN);
  cut.set_ending(pb::ENDING_LIMIT);
  pb::Response full = cut;
  full.set_filled_context(true);
  CutWatch watch;
  for (int i = 0; i < 20; ++i) EXPECT_FALSE(watch.see(ended) || watch.see(full));
  for (int i = 0; i < 9; ++i) EXPECT_FALSE(watch.see(cut));
  EXPECT_EQ(watch.notice(), "");
  EXPECT_TRUE(watch.see(cut));
  EXPECT_FALSE(watch.see(cut));
  EXPECT_TRUE(watch.notice().starts_with("warning: 10 of the first 50 texts"));
}

}  // namespace
}  // namespace muster::wire
