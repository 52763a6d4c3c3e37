#include "roles/coordinator/state/frozen_requests.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace muster::roles::coordinator {
namespace {

eval::Item source(const std::string& context, uint32_t max_tokens = 0) {
  const auto kind = max_tokens > 0 ? eval::Kind::kGenerate : eval::Kind::kLoglikelihood;
  return {.doc_id = 7, .requests = {{context, "", kind, {.max_tokens = max_tokens}}}};
}

struct TwoTasks {
  TwoTasks(const eval::Item& a, const eval::Item& b)
      : items(frozen.freeze(std::make_shared<FrozenTasks>(
            FrozenTasks{{.task = "a", .items = {a}}, {.task = "b", .items = {b}}}))) {}
  FrozenRequests frozen;
  std::vector<Item> items;
};

TEST(FrozenRequests, NumbersAndMeasuresItemsAcrossTasks) {
  TwoTasks job(source("abc"), source("de", 9000));
  EXPECT_EQ(job.items[1].index(), 1u);
  EXPECT_EQ(job.items[0].bytes, 4u);
  EXPECT_EQ(job.items[1].bytes, 3u + 64 * 4096) << "only the first segment counts";
  EXPECT_EQ(job.frozen.index_limit(), 6u);
  EXPECT_EQ(job.frozen.name_of(job.items[1]), "b item 7");
  job.items[1].segment = 1;
  EXPECT_EQ(job.frozen.name_of(job.items[1]), "b item 7, segment 2");
}

TEST(FrozenRequests, ATasksDigestCoversOnlyItsOwnRequests) {
  const TwoTasks one(source("x"), source("z")), other(source("y"), source("z"));
  EXPECT_NE(one.frozen.digest(), other.frozen.digest());
  EXPECT_NE(one.frozen.task_digest(0), other.frozen.task_digest(0));
  EXPECT_EQ(one.frozen.task_digest(1), other.frozen.task_digest(1));
}

TEST(FrozenRequests, NamesTheFirstItemThatNoMessageCanHold) {
  const auto verdict = [](const eval::Item& item) {
    return TwoTasks(item, item).frozen.too_large();
  };
  EXPECT_EQ(verdict(source(std::string(8192 << 10, 'x'), 131'072)), "");
  EXPECT_EQ(verdict(source(std::string(8200 << 10, 'x'))),
            "a item 7 asks for 8200 KiB of text; an item may have 8192 KiB");
  EXPECT_EQ(verdict(source("x", 131'073)),
            "a item 7 asks for 131073 tokens; max_gen_toks must be 1 to 131072");
  eval::Item item = source("x", 8);
  item.requests.emplace_back();
  EXPECT_EQ(verdict(item), "a item 7 has other requests beside a generation");
}

}  // namespace
}  // namespace muster::roles::coordinator
