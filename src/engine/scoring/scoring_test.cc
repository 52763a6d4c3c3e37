// How requests become windows, and how the scores of their parts add up.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/source_path_for_test.h"
#include "engine/scoring/encoder.h"
#include "engine/scoring/scorer.h"
#include "engine/scoring/whitespace.h"
#include "engine/tokenizer/tokenizer.h"

namespace muster::engine {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr int64_t kVocabulary = 50304;

Tokenizer neox_tokenizer() {
  return Tokenizer::load(source_path("build/models/random-neox")).value();
}

template <typename T>
std::string failure(const Result<T>& result) {
  return result ? "no failure" : result.error().message;
}

TEST(Whitespace, IsWhatPythonStripsFromTheRight) {
  EXPECT_EQ(length_without_trailing_space("ab \t\r\n\x1c\x1f"), 2u);
  EXPECT_EQ(length_without_trailing_space("ab\u00a0\u0085\u1680\u2003\u2028\u3000"), 2u);
  EXPECT_EQ(length_without_trailing_space("ab\u200b"), 5u);  // A zero-width space stays.
  EXPECT_EQ(length_without_trailing_space("\u00e9"), 2u);
  EXPECT_EQ(length_without_trailing_space("  "), 0u);
}

// One test, because loading the tokenizer is slow under the sanitizers.
TEST(Encoder, FollowsTheRulesOfLmEval) {
  Tokenizer tokenizer = neox_tokenizer();
  const auto id = [&](const char* word) { return tokenizer.encode(word, false).value().at(0); };
  const TokenId a = id(" a"), b = id(" b"), c = id(" c"), d = id(" d"), e = id(" e");
  const TokenId prefix = tokenizer.prefix_token();
  Encoder encoder(tokenizer, 3, kVocabulary);

  // Trailing white space moves to the continuation, and a long context is cut from the left.
  for (const auto& window :
       {encoder.loglikelihood(" a b c", " d e"), encoder.loglikelihood(" a b c ", "d e")}) {
    EXPECT_THAT(window.value().tokens, ElementsAre(b, c, d));
    EXPECT_THAT(window.value().targets, ElementsAre(d, e));
  }
  for (const char* continuation : {" a b", "<|endoftext|> a b"}) {
    const Window window = encoder.loglikelihood("", continuation).value();
    EXPECT_THAT(window.tokens, ElementsAre(prefix, a));
    EXPECT_THAT(window.targets, ElementsAre(a, b));
  }
  EXPECT_THAT(failure(encoder.loglikelihood(" a", "")), HasSubstr("the continuation is empty"));
  EXPECT_THAT(failure(encoder.loglikelihood(" th", "e")), HasSubstr("adds no token"));
  EXPECT_THAT(failure(encoder.loglikelihood("  ", "b")), HasSubstr("white space only"));
  EXPECT_THAT(failure(encoder.loglikelihood(" a", " b c d e")), HasSubstr("has 4 tokens"));
  EXPECT_THAT(failure(Encoder(tokenizer, 3, b).loglikelihood(" a", " b")), HasSubstr("vocabulary"));

  const std::vector<Window> windows = encoder.rolling(" a b c d e").value();
  ASSERT_EQ(windows.size(), 2u);
  EXPECT_THAT(windows[0].tokens, ElementsAre(prefix, a, b));
  EXPECT_THAT(windows[0].targets, ElementsAre(a, b, c));
  EXPECT_THAT(windows[1].tokens, ElementsAre(b, c, d));
  EXPECT_THAT(windows[1].targets, ElementsAre(d, e));
  EXPECT_TRUE(encoder.rolling("").value().empty());

  EXPECT_THAT(encoder.prompt(" a b c", 1).value().tokens, ElementsAre(b, c));
  EXPECT_THAT(encoder.prompt("", 2).value().tokens, ElementsAre(prefix));
  EXPECT_THAT(failure(encoder.prompt(" a", 3)), HasSubstr("must be less than 3"));
}

TEST(Score, MarginIsTheSmallestLeadOrTheLargestDeficit) {
  const Score lead{-1, true, 1, 5}, small_lead{-2, true, 2, 0.5};
  const Score deficit{-4, false, 1, 2}, large_deficit{-8, false, 1, 3};
  const Score greedy = combine(combine(Score(), lead), small_lead);
  EXPECT_TRUE(greedy.is_greedy);
  EXPECT_EQ(greedy.margin, 0.5);
  EXPECT_EQ(combine(lead, deficit).margin, 2);
  EXPECT_EQ(combine(deficit, lead).margin, 2);
  const Score all = combine(combine(greedy, large_deficit), deficit);
  EXPECT_FALSE(all.is_greedy);
  EXPECT_EQ(all.margin, 3);
  EXPECT_EQ(all.loglikelihood, -15);
  EXPECT_EQ(all.tokens, 5);
}

}  // namespace
}  // namespace muster::engine
