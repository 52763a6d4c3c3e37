#include "eval/item_list.h"

#include <gtest/gtest.h>

namespace muster::eval {
namespace {

ItemList two_prompts() {
  return {{.doc_id = 0, .requests = {{"a", "", Kind::kGenerate}}},
          {.doc_id = 1, .requests = {{"b", "", Kind::kGenerate, {.repeat = 1}}}}};
}

TEST(ItemList, FactsAreThoseOfTheWrittenOutSamples) {
  ItemList counted = two_prompts().repeated(3);
  counted.keep_facts();
  counted = counted.with_generation([](size_t index, Generation& asked) { asked.seed = index; });
  ItemList written = counted;
  ASSERT_EQ(written.edit().size(), 6U);
  EXPECT_EQ(written[5].requests[0].generation, (Generation{.seed = 1, .repeat = 65'538}));
  for (const auto& facts : {counted.facts(), written.facts()}) {
    for (size_t i = 0; i < 6; ++i) {
      EXPECT_EQ(facts->at(i).digest, request_digest(written[i].requests));
      EXPECT_EQ(facts->at(i).follows_sample, i % 3 != 0);
    }
  }
}

TEST(ItemList, JoinedListsKeepTheirOrder) {
  const ItemList all = ItemList::joined({two_prompts().slice(1, 2), ItemList(), two_prompts()});
  std::string prompts;
  for (const Item& item : all) prompts += item.requests[0].context;
  EXPECT_EQ(prompts, "bab");
}

TEST(ItemList, ViewsKeepTheirSampleNumbers) {
  const ItemList all = two_prompts().repeated(3);
  const ItemList some = all.slice(1, 5).select({3, 0});
  ASSERT_EQ(some.size(), 2U);
  EXPECT_EQ(some[0].requests, all[4].requests);
  EXPECT_EQ(some[1].requests, all[1].requests);
}

TEST(ItemList, AnEditChangesNoCopy) {
  ItemList list = two_prompts();
  list.keep_facts();
  const ItemList copy = list;
  list.edit()[0].doc_id = 7;
  EXPECT_EQ(list.facts()->at(0).doc_id, 7);
  EXPECT_EQ(copy[0].doc_id, 0);
}

}  // namespace
}  // namespace muster::eval
