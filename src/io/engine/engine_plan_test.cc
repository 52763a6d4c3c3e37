#include "io/engine/engine_plan.h"

#include <gtest/gtest.h>

#include "base/cause.h"
#include "wire/model/capabilities.h"

namespace muster::io {
namespace {

using CardGroups = std::vector<std::vector<int>>;

// The sizes are in gigabytes.
EnginePlan plan_for(uint64_t weights, const std::vector<uint64_t>& cards, uint64_t memory = 0,
                    pb::ModelPin pin = {}) {
  constexpr uint64_t kUnit = 1'000'000'000;
  pb::Abilities abilities;
  abilities.set_memory_bytes(memory * kUnit);
  for (const char* name : {"transformers", "vllm"}) {
    pb::Engine& offer = *abilities.add_offers() = wire::offer_of(*find_engine(name));
    offer.set_on_gpu(true);
    for (const uint64_t free : cards) {
      offer.add_card_free_bytes(free * kUnit);
      offer.set_memory_bytes(offer.memory_bytes() + free * kUnit);
    }
  }
  pin.set_dtype("bfloat16");
  pin.set_parameters(weights * kUnit / 2);
  pin.add_features(pb::FEATURE_GENERATION);
  return {abilities, pin, memory * kUnit};
}

// Empty if the plan has ended.
CardGroups after_failure(EnginePlan& plan) {
  EnginePlan::Faults faults;
  for (const auto& cards : plan.current().copies)
    faults.push_back({plan.current().engine, cards, {}, true});
  return plan.advance(faults) ? plan.current().copies : CardGroups();
}

// Empty if the model cannot be spread further.
CardGroups after_long_text(EnginePlan& plan, EnginePlan::Faults faults = {}) {
  const std::vector<int> cards = plan.current().copies.back();
  if (!plan.can_spread(cards, faults)) return {};
  faults.push_back({"vllm", cards, {Code::kFailed, "", Cause::kCacheTooSmall}});
  EXPECT_TRUE(plan.advance(faults));
  return plan.current().copies;
}

// The model has the cache of Qwen3-32B, which takes 256 KiB per token.
CardGroups copies_for(uint64_t weights, const std::vector<uint64_t>& cards, uint32_t text_tokens,
                      uint32_t tensor_parallel_size = 0) {
  pb::ModelPin pin;
  pin.set_cache_values_per_token(131'072);
  pin.set_text_tokens(text_tokens);
  pin.mutable_options()->set_tensor_parallel_size(tensor_parallel_size);
  return plan_for(weights, cards, 0, pin).current().copies;
}

TEST(EnginePlan, CopiesHaveRoomForTheCacheOfLongTexts) {
  EXPECT_EQ(copies_for(64, {80, 80, 80, 80}, 2048), (CardGroups{{0}, {1}, {2}, {3}}));
  EXPECT_EQ(copies_for(64, {80, 80, 80, 80}, 32768), (CardGroups{{0, 1}, {2, 3}}));
  EXPECT_EQ(copies_for(64, {80, 80, 80}, 32768), (CardGroups{{0, 1}, {2}}));
  EXPECT_EQ(copies_for(64, {80, 80}, UINT32_MAX), (CardGroups{{0, 1}}));
  EXPECT_EQ(copies_for(64, {80, 10}, 32768), CardGroups(1, {0}));
}

TEST(EnginePlan, EqualCardsFormEqualCopiesThatUseThemAll) {
  const std::vector<uint64_t> four = {85, 84, 85, 85}, eight(8, 85);
  const CardGroups halves = {{0, 1, 2, 3}, {4, 5, 6, 7}};
  EXPECT_EQ(copies_for(141, four, 32768), (CardGroups{{0, 1, 2, 3}}));
  EXPECT_EQ(copies_for(141, eight, 32768), halves);
  EXPECT_EQ(copies_for(200, eight, 0), halves);
  EXPECT_EQ(copies_for(200, eight, 0, 2), halves);
  EXPECT_EQ(copies_for(200, eight, 0, 3), (CardGroups{{0, 1, 2}, {3, 4, 5}}));
  EXPECT_EQ(copies_for(141, {85, 85, 85, 10}, 32768), (CardGroups{{0, 1, 2}}));
}

TEST(EnginePlan, APackedCopyHasRoomForOneLongText) {
  const auto copies = [](uint32_t text_tokens, uint32_t window_tokens) {
    pb::Engine cards;
    for (int card = 0; card < 3; ++card) cards.add_card_free_bytes(24'000'000'000);
    pb::ModelPin pin;  // It has the cache of Gemma 3 27B.
    pin.set_dtype(kPackedDtype);
    pin.set_bytes(17'000'000'000);
    pin.set_cache_values_per_token(uint64_t{10} * 4096);
    pin.set_window_values_per_token(uint64_t{52} * 4096);
    pin.set_window_tokens(window_tokens);
    pin.set_text_tokens(text_tokens);
    return wire::copies_on_cards(cards, pin);
  };
  EXPECT_EQ(copies(32'768, 1024), (CardGroups{{0}, {1}, {2}}));
  EXPECT_EQ(copies(131'072, 1024), (CardGroups{{0, 1}, {2}}));
  EXPECT_EQ(copies(32'768, 32'768), (CardGroups{{0, 1}, {2}}));
}

TEST(EnginePlan, TensorParallelSizeAppliesAsFarAsTheCardsAllow) {
  EXPECT_EQ(copies_for(10, {24, 24, 24, 24}, 0, 2), (CardGroups{{0, 1}, {2, 3}}));
  EXPECT_EQ(copies_for(64, {80, 80}, 32768, 1), (CardGroups{{0}, {1}}));
  EXPECT_EQ(copies_for(10, {24, 24}, 0, 8), (CardGroups{{0, 1}}));
  EXPECT_EQ(copies_for(30, {24, 24}, 0, 1), (CardGroups{{0, 1}}));
}

TEST(EnginePlan, EachEngineGetsOneMoreAttemptOnSpareCards) {
  EnginePlan plan = plan_for(10, {24, 24, 24, 24, 24}, 4);
  for (const int card : {1, 2, 3}) {
    EXPECT_EQ(after_failure(plan), CardGroups(1, {card}));
    EXPECT_EQ(plan.current().engine, card == 1 ? "vllm" : "transformers");
  }
  EXPECT_EQ(after_failure(plan), CardGroups());
}

TEST(EnginePlan, ASpareCardJoinsAGroupOnlyInPlaceOfAnother) {
  EnginePlan plan = plan_for(30, {24, 24, 24});
  EXPECT_EQ(after_failure(plan), (CardGroups{{0, 2}}));
  EXPECT_EQ(after_failure(plan), (CardGroups{{1, 2}}));
  plan = plan_for(30, {24, 80});
  EXPECT_EQ(after_failure(plan), CardGroups(1, {1}));
  EXPECT_EQ(plan.current().engine, "transformers");
}

TEST(EnginePlan, LongTextsSpreadAModelWhileThatAddsRoom) {
  EnginePlan plan = plan_for(18, {24, 24, 24, 24, 24, 24});
  EXPECT_EQ(after_long_text(plan, {{"vllm", {1}, {}, true}}), (CardGroups{{0, 2}, {3, 4}}));
  EXPECT_EQ(after_long_text(plan), (CardGroups{{0, 2, 3, 4}}));
  EXPECT_EQ(after_long_text(plan), (CardGroups{{0, 2, 3, 4, 5}}));
  EXPECT_EQ(after_long_text(plan), CardGroups());
  plan = plan_for(18, {24, 80});
  EXPECT_EQ(after_long_text(plan), CardGroups(1, {1}));
  EXPECT_EQ(after_long_text(plan), CardGroups());
}

TEST(EnginePlan, ReturnsToSmallerCopiesIfSpreadOnesFail) {
  EnginePlan plan = plan_for(18, {24, 24});
  EXPECT_EQ(after_long_text(plan), (CardGroups{{0, 1}}));
  EXPECT_EQ(after_failure(plan), (CardGroups{{0}, {1}}));
  EXPECT_EQ(plan.current().engine, "vllm");
  EXPECT_EQ(after_long_text(plan), CardGroups());
}

}  // namespace
}  // namespace muster::io
