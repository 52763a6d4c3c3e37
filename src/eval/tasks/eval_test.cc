// The text functions and the metrics are lm-eval's: worked numbers, and odd cases by name.
#include <gtest/gtest.h>

#include "eval/metric.h"
#include "eval/tasks/hellaswag.h"
#include "eval/tasks/task.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

struct TextCase {
  const char* name;
  std::string got, want;
};

TEST(Text, IsPythons) {
  const TextCase cases[] = {
      {"strip", strip("\u00a0\t a b\u3000\n"), "a b"},
      {"strip of ASCII ends", strip("\x1c a\u00a0b \n"), "a\u00a0b"},
      {"strip of nothing else", strip(" \u2003 "), ""},
      {"capitalize", capitalize("éTÉ Is"), "Été is"},
      {"capitalize a title letter", capitalize("ǆ"), "ǅ"},
      {"capitalize empty", capitalize(""), ""},
      {"three spaces", replace_all("a   b", "  ", " "), "a  b"},
      {"title", clean_hellaswag("[header] How [title] Do. [step] It"), " How. Do. It"},
      {"mark over a line", clean_hellaswag("a [b\nc] d"), "a [b\nc] d"},
      {"shortest mark", clean_hellaswag("x[a]]y"), "x]y"},
  };
  for (const TextCase& c : cases) EXPECT_EQ(c.got, c.want) << c.name;
  EXPECT_EQ(length("é日本"), 3);
}

Item choices_of(std::vector<int64_t> lengths) {
  Item item;
  item.requests.resize(lengths.size());
  item.lengths = std::move(lengths);
  return item;
}

TEST(Metric, TiesGoToTheLowestIndexAndEmptyChoicesNeverWin) {
  const std::vector<Response> tied = {{-2, false}, {-1, false}, {-1, false}};
  EXPECT_EQ(picks_of(choices_of({1, 1, 1}), tied).plain, 1u);
  EXPECT_EQ(picks_of(choices_of({4, 1, 1}), tied).per_length, 0u);
  EXPECT_EQ(picks_of(choices_of({1, 0, 1}), tied).per_length, 2u);
}

// As they are reported everywhere: endings differ in length, letters do not.
TEST(Tasks, HaveAMainMetric) {
  EXPECT_EQ(find_task("tinyHellaswag").value()->scoring.main()->name, "acc_norm_raw");
  EXPECT_EQ(find_task("tinyMMLU").value()->scoring.main()->name, "acc");
}

TEST(Metric, StandardErrorIsTheSamples) {
  EXPECT_DOUBLE_EQ(mean({1, 0, 0, 1}), 0.5);
  EXPECT_DOUBLE_EQ(*mean_stderr({1, 0, 0, 1}), std::sqrt(1.0 / 3) / 2);
  EXPECT_FALSE(mean_stderr({1}));
}

}  // namespace
}  // namespace muster::eval
