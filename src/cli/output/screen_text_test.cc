#include "cli/output/screen_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "cli/output/terminal.h"

namespace muster::cli {
namespace {

TEST(ScreenText, ShortenedNamesFitAndStillDiffer) {
  const std::string narrow(30, 'x'), wide = "模型模型模型模型模型模型模型";
  for (const std::string& fill : {narrow, wide}) {
    for (size_t columns = 8; columns < 20; ++columns) {
      const auto names = shortened(
          {"a" + fill, "b" + fill, fill + "1", fill + "2", fill + "1" + fill, fill + "2" + fill},
          columns);
      EXPECT_EQ(std::set(names.begin(), names.end()).size(), 6U);
      for (const std::string& name : names) EXPECT_LE(display_columns(name), columns) << name;
    }
  }
  EXPECT_THAT(shortened({"checkpoint-1000", "base"}, 9), testing::ElementsAre("che…-1000", "base"));
}

TEST(ScreenText, AlignsByColumnsAndOmitsEmptyOnes) {
  ScreenText screen(80, true);
  screen.add_columns({{{"東京"}, {}, {"1.0", Ink::kBad}, {"worse", Ink::kPlain, true}},
                      {{"a"}, {}, {"10.0"}, {}}});
  EXPECT_EQ(screen.text(), "東京   \033[1;31m1.0\033[0m  worse\na     10.0\n");
}

TEST(ScreenText, NeverBreaksACommand) {
  EXPECT_THAT(
      lines_of_words("it's missing; try './dev install --extras vllm', or not", 24),
      testing::ElementsAre("it's missing; try", "'./dev install --extras vllm',", "or not"));
  EXPECT_THAT(lines_of_words("use its files: muster run --local ./m", 24),
              testing::ElementsAre("use its files:", "muster run --local ./m"));
}

TEST(ScreenText, BreaksBetweenWordsAndColumns) {
  const std::string word(20, 'w');
  ScreenText screen(40, false);
  screen.add_paragraph(word + " " + word + " end", Ink::kBold);
  screen.add_columns({{{"m"}, {word}, {word}}});
  EXPECT_EQ(screen.text(), word + "\n" + word + " end\nm  " + word + "\n\nm  " + word + "\n");
}

}  // namespace
}  // namespace muster::cli
