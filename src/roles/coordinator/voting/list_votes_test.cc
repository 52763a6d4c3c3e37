#include "roles/coordinator/voting/list_votes.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>

#include "base/token_lists_for_test.h"
#include "roles/coordinator/voting/votes.h"

namespace muster::roles::coordinator {
namespace {

Vote vote_with(const TokenLists& lists, const std::string& numeric_class = "approximate") {
  pb::Response response;
  response.set_tokens(static_cast<uint32_t>(lists.lists.size()));
  response.set_token_lists(encode_token_lists(lists));
  return {"m", "m", sha256("m"), numeric_class, std::vector{response}};
}

TEST(ListVotes, MayDifferByRoundingUnlessTheirClassIsExact) {
  const TokenLists honest = ListedModel().lists(), rounded = ListedModel{.error = 0.002}.lists();
  EXPECT_TRUE(agree(vote_with(honest), vote_with(rounded)));
  EXPECT_TRUE(agree(vote_with(honest, "A"), vote_with(honest, "A")));
  EXPECT_FALSE(agree(vote_with(honest, "A"), vote_with(rounded, "A")));
  const Vote noisy = vote_with(ListedModel{.error = 0.3}.lists());
  EXPECT_FALSE(agree(vote_with(honest), noisy, 0.05));
  EXPECT_TRUE(agree(vote_with(honest), noisy, 0.5));
  EXPECT_TRUE(difference(noisy, vote_with(honest)).starts_with("token lists that differ by 0.2"));
}

TEST(ListVotes, CoverTheListItsThresholdAndTheTopToken) {
  const TokenLists honest = ListedModel().lists();
  const std::map<std::string, std::function<void(TokenLists&)>> forgeries = {
      {"a value", [](TokenLists& own) { own.lists[2].listed[0].logprob -= 0.1F; }},
      {"a token left out",
       [](TokenLists& own) { own.lists[2].listed.erase(own.lists[2].listed.begin()); }},
      {"a token added",
       [](TokenLists& own) {
         own.lists[2].listed.back() = {999, -1.5F};
       }},
      {"the threshold", [](TokenLists& own) { own.lists[2].threshold -= 0.1F; }},
      {"the top token", [](TokenLists& own) { own.lists[2].top_token = 1; }},
      {"the top token, as if tied",
       [](TokenLists& own) {
         own.lists[2].top_token = 1;
         own.lists[2].margin = 0;
       }},
      {"the text", [](TokenLists& own) { ++own.tokens.back(); }}};
  for (const auto& [name, forge] : forgeries) {
    TokenLists forged = honest;
    forge(forged);
    EXPECT_FALSE(agree(vote_with(honest), vote_with(forged))) << name;
    EXPECT_FALSE(agree(vote_with(forged), vote_with(honest))) << name;
  }
}

TEST(ListVotes, MayNameOtherTopTokensOfANearTie) {
  TokenLists a = ListedModel().lists();
  a.lists[0].margin = 0.001F;
  TokenLists b = a;
  b.lists[0].top_token = 1;
  EXPECT_TRUE(agree(vote_with(a), vote_with(b)));
}

}  // namespace
}  // namespace muster::roles::coordinator
