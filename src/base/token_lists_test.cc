#include "base/token_lists.h"

#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <map>
#include <string>

#include "base/token_lists_for_test.h"

namespace muster {
namespace {

TEST(TokenLists, SurviveTheirEncodingAndFitARecord) {
  const TokenLists lists = ListedModel{.positions = 3}.lists();
  const std::string bytes = encode_token_lists(lists);
  EXPECT_EQ(bytes.size(), 4U + 3 + 3 * 239);
  EXPECT_EQ(decode_token_lists(bytes).value(), lists);
  EXPECT_TRUE(are_valid_token_lists(bytes, 3));
  EXPECT_TRUE(are_valid_token_lists(encode_token_lists(ListedModel{.vocabulary = 5}.lists()), 8));
  EXPECT_LE(4 + 3 * kMaxListContext + 239 * kMaxListedPositions, 48U << 10U);
}

TEST(TokenLists, MalformedOnesAreRefused) {
  const TokenLists honest = ListedModel{.positions = 2}.lists();
  const std::map<std::string, std::function<void(TokenList&)>> changes = {
      {"no token", [](TokenList& list) { list.listed.clear(); }},
      {"a token too few", [](TokenList& list) { list.listed.pop_back(); }},
      {"a token too many",
       [](TokenList& list) {
         list.listed.push_back({999, -9});
       }},
      {"a token twice", [](TokenList& list) { list.listed[1].id = list.listed[0].id; }},
      {"not a number", [](TokenList& list) { list.listed[3].logprob = NAN; }},
      {"a probability above 1", [](TokenList& list) { list.listed[3].logprob = 0.1F; }},
      {"a key below the threshold", [](TokenList& list) { list.listed[3].logprob = -99; }},
      {"an infinite threshold", [](TokenList& list) { list.threshold = -INFINITY; }},
      {"a negative margin", [](TokenList& list) { list.margin = -1; }}};
  for (const auto& [name, change] : changes) {
    TokenLists lists = honest;
    change(lists.lists[1]);
    EXPECT_FALSE(are_valid_token_lists(encode_token_lists(lists), 2)) << name;
  }
  const std::string bytes = encode_token_lists(honest);
  for (const std::string& other : {std::string(), bytes + "x", bytes.substr(0, bytes.size() - 1)})
    EXPECT_FALSE(decode_token_lists(other));
  EXPECT_FALSE(are_valid_token_lists(bytes, 3)) << "a position is missing";
}

}  // namespace
}  // namespace muster
