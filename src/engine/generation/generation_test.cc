// The choice of tokens and the stop rule. python/tests/native_engine_test.py compares whole
// generations with the transformers engine.
#include <gtest/gtest.h>

#include <cmath>
#include <random>
#include <string>
#include <vector>

#include "base/source_path_for_test.h"
#include "engine/generation/choice.h"
#include "engine/generation/draft_check.h"
#include "engine/generation/stop_rule.h"
#include "engine/tokenizer/tokenizer.h"

namespace muster::engine {
namespace {

const std::vector<Decoding> kDecodings = {
    {},
    {.repetition_penalty = 1.7},
    {.temperature = 1, .noise_seed = 5},
    {.temperature = 0.7, .top_k = 6, .noise_seed = 6},
    {.temperature = 1.5, .top_p = 0.6, .noise_seed = 7},
    {.temperature = 1, .min_p = 0.3, .presence_penalty = 1.5, .frequency_penalty = -0.5},
    {.temperature = 1, .top_p = 0.9, .min_p = 0.2},
    {.temperature = 0.8, .top_k = 9, .top_p = 0.8, .repetition_penalty = 1.3, .noise_seed = 8}};

TEST(Choice, NoiseComesFromSplitMix64) {
  // The generator's first output from the state 0 is 0xE220A8397B1DCDAF. The seed is chosen so that
  // the outer generator starts at that state.
  const uint64_t seed = 0 - uint64_t{0x9E3779B97F4A7C15};
  const double uniform = (static_cast<double>(0xE220A8397B1DCDAF >> 12) + 0.5) * 0x1p-52;
  EXPECT_NEAR(gumbel_noise(seed, 0, 0), -std::log(-std::log(uniform)), 1e-13);
}

TEST(Choice, GreedyTakesTheLowestIdAndPenalizesARepeatedTokenOnce) {
  const std::vector<float> positive = {1, 4, 4, 1.5}, negative = {-1, -1.5, -3};
  const Decoding penalty{.repetition_penalty = 2};
  EXPECT_EQ(Choice({}, positive, 0, {}).best(), 1);
  EXPECT_EQ(Choice(penalty, positive, 0, TokenCounts(std::vector<TokenId>{1})).best(), 2);
  EXPECT_EQ(Choice(penalty, positive, 0, TokenCounts(std::vector<TokenId>{1, 2, 1, 2})).best(), 1);
  EXPECT_EQ(Choice(penalty, negative, 0, TokenCounts(std::vector<TokenId>{0})).best(), 1);
}

TEST(Choice, SamplesFollowTheFilteredSoftmax) {
  constexpr size_t kSamples = 4000;
  // At temperature 0.5 the probabilities are as 1 : 8 : 2 : 4.
  std::vector<float> logits;
  for (const float weight : {1.F, 8.F, 2.F, 4.F}) logits.push_back(std::log(weight) / 2);
  struct Case {
    int64_t top_k;
    double top_p;
    std::vector<double> weights;
  };
  for (const Case& one :
       {Case{0, 1, {1, 8, 2, 4}}, Case{3, 1, {0, 8, 2, 4}}, Case{0, 0.82, {0, 8, 2, 4}},
        Case{3, 0.82, {0, 8, 0, 4}}, Case{0, 0, {0, 8, 0, 0}}}) {
    const Decoding decoding{.temperature = 0.5, .top_k = one.top_k, .top_p = one.top_p};
    std::vector<double> counts(logits.size());
    for (size_t position = 0; position < kSamples; ++position) {
      ++counts.at(static_cast<size_t>(Choice(decoding, logits, position, {}).best()));
    }
    const double total = one.weights[0] + one.weights[1] + one.weights[2] + one.weights[3];
    for (size_t token = 0; token < counts.size(); ++token) {
      const double expected = kSamples * one.weights[token] / total;
      EXPECT_NEAR(counts[token], expected, 4 * std::sqrt(expected)) << one.top_k << one.top_p;
    }
  }
}

// The logits are coarse, so ties and tokens on a border are common.
TEST(Choice, AllowsHonestChoicesAndNoOthers) {
  constexpr float kTolerance = 0.1F;
  constexpr TokenId kTokens = 20;
  TokenCounts earlier(std::vector<TokenId>{1, 2});
  earlier.add_generated(std::vector<TokenId>{2, 3, 3});
  std::mt19937 random(2);  // NOLINT(bugprone-random-generator-seed): the test must repeat.
  for (const Decoding& decoding : kDecodings) {
    int differing = 0;
    for (size_t position = 0; position < 200; ++position) {
      std::vector<float> coarse, moved, fine;
      for (TokenId token = 0; token < kTokens; ++token) {
        coarse.push_back(static_cast<float>(random() % 40) / 10 - 2);
        moved.push_back(coarse.back() + (random() % 2 == 0 ? 0.49F : -0.49F) * kTolerance);
        fine.push_back(coarse.back() + static_cast<float>(token) / 997);
      }
      Choice own(decoding, coarse, position, earlier);
      const TokenId other = Choice(decoding, moved, position, earlier).best();
      EXPECT_TRUE(own.allows(other, kTolerance));
      differing += own.best() != other ? 1 : 0;
      Choice untied(decoding, fine, position, earlier);
      for (TokenId token = 0; token < kTokens; ++token) {
        EXPECT_EQ(untied.allows(token, 1e-9), token == untied.best());
      }
    }
    EXPECT_GT(differing, 0);
  }
}

// allows() sorts the scores, and best() avoids that. Some of these borders are exactly at top_p.
TEST(Choice, TopPIsTheSameWithoutSorting) {
  std::vector<float> logits;
  for (const float weight : {1.F, 8.F, 2.F, 5.F}) logits.push_back(std::log(weight));
  for (const double top_p : {0.0, 0.5 - 1e-6, 0.5, 0.5 + 1e-6, 13.0 / 16, 0.9}) {
    for (size_t position = 0; position < 100; ++position) {
      Choice choice({.temperature = 1, .top_p = top_p}, logits, position, {});
      EXPECT_TRUE(choice.allows(choice.best(), 0)) << top_p;
    }
  }
}

TEST(DraftCheck, RoundsTheSlackUp) {
  const auto rounded = [](double slack) {
    return relative_slack([&](double share) { return share >= slack; }, {.refute = 2});
  };
  EXPECT_EQ(rounded(0), 1.0 / 64);
  EXPECT_EQ(rounded(0.3), 20.0 / 64);
  EXPECT_EQ(rounded(1), 1);
  EXPECT_EQ(rounded(1.01), 2);
  EXPECT_GT(rounded(2.01), 2);
}

TEST(DraftCheck, AcceptsRepairsOrRefutes) {
  const auto verdict = [](const std::vector<double>& slacks, bool is_exact = false) -> std::string {
    DraftCheck check({.block = 4, .base = 1, .per_token = 0.25, .refute = 2}, slacks.size(),
                     is_exact);
    for (const double slack : slacks) check.add(slack);
    if (check.is_refuted()) return "refuted";
    return check.needs_repair() ? std::to_string(check.kept()) + " kept" : "accepted";
  };
  EXPECT_EQ(verdict({1, 1, 0, 0, 1, 0.5}), "accepted");
  EXPECT_EQ(verdict({1, 1, 0, 0.1}), "refuted");
  EXPECT_EQ(verdict({0, 0, 0, 0, 1, 0.6}), "refuted");
  EXPECT_EQ(verdict({0.5, 0, 2, 0}), "2 kept");
  EXPECT_EQ(verdict({0.5, 0.5, 2, 0}), "1 kept");
  EXPECT_EQ(verdict({0, 2, 0, 0, 3}), "refuted");
  EXPECT_EQ(verdict({0, 0, 0}, true), "accepted");
  EXPECT_EQ(verdict({0, 0.1, 0}, true), "1 kept");
}

std::string text_of(StopRule rule, const std::vector<TokenId>& tokens) {
  for (const TokenId token : tokens) rule.append(token);
  return rule.result().text;
}

// One test, because loading the tokenizer is slow under the sanitizers.
TEST(StopRule, EndsAndCutsTheText) {
  Tokenizer tokenizer = Tokenizer::load(source_path("build/models/random-neox")).value();
  const auto ids = [&](const std::vector<std::string>& parts) {
    std::vector<TokenId> all;
    for (const std::string& part : parts) {
      const std::vector<TokenId> more = tokenizer.encode(part, false).value();
      all.insert(all.end(), more.begin(), more.end());
    }
    return all;
  };
  GenerateRequest request{.until = {"", "Question"}, .max_new_tokens = 9, .end_tokens = ids({"!"})};
  const StopRule local = StopRule::create(tokenizer, request, 99).value();
  request.is_for_pool = true;
  const StopRule pool = StopRule::create(tokenizer, request, 99).value();

  EXPECT_TRUE(pool.ends_exactly(ids({" a b c d e f g h i"})));
  EXPECT_FALSE(pool.ends_exactly(ids({" a b c d e f g h"})));
  EXPECT_FALSE(pool.ends_exactly(ids({" a b c d e f g h i j"})));
  EXPECT_FALSE(pool.ends_exactly({}));
  EXPECT_TRUE(pool.ends_exactly(ids({" a", "!"})));
  EXPECT_FALSE(pool.ends_exactly(ids({"!", "!"})));

  // The stop string has one token, so the search covers three.
  const auto stopped = ids({" a", "Qu", "est", "ions"});
  EXPECT_TRUE(pool.ends_exactly(stopped));
  EXPECT_FALSE(pool.ends_exactly(ids({"Q", "u", "est", "ion"})));
  EXPECT_EQ(text_of(pool, stopped), " aQuestions");
  EXPECT_EQ(text_of(local, stopped), " a");
  for (const auto& ended : {ids({" a<|endoftext|>"}), ids({" a", "<|endo", "ftext|>"})}) {
    EXPECT_EQ(text_of(pool, ended), " a");
  }
  EXPECT_TRUE(pool.ends_exactly(ids({" a<|endoftext|>"})));

  // Five tokens may have 320 bytes. These have 257, 32 and 32, and the last character has 2.
  std::string letters;
  for (int i = 0; i < 16; ++i) letters += "\u00c3\u00c2";
  const auto wide = ids({" " + std::string(256, '-'), letters});
  ASSERT_EQ(wide.size(), 3u);
  request.max_new_tokens = 5;
  const StopRule limited = StopRule::create(tokenizer, request, 99).value();
  EXPECT_TRUE(limited.ends_exactly(wide));
  EXPECT_EQ(text_of(limited, wide).size(), 319u);
  EXPECT_FALSE(local.ends_exactly(wide));
  EXPECT_EQ(text_of(local, wide).size(), 321u);

  // The last token of this marker also starts the answer.
  request = {.until = {"\n", ".c"}, .max_new_tokens = 20, .think_end = {.text = "</think>"}};
  const StopRule thinks = StopRule::create(tokenizer, request, 99).value();
  ASSERT_EQ(ids({">."}).size(), 1u);
  EXPECT_TRUE(thinks.ends_exactly(ids({"a\n</think", ">.", "c"})));
  EXPECT_TRUE(thinks.ends_exactly(ids({"a\n</think>", "\n", "\n", "b", "\n"})));
  EXPECT_EQ(text_of(thinks, ids({"a</think>b</think", ">.", "d\n"})), ".d");
  EXPECT_EQ(text_of(thinks, ids({"a\nb"})), "");
}

}  // namespace
}  // namespace muster::engine
