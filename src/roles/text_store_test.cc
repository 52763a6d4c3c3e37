#include "roles/text_store.h"

#include <gtest/gtest.h>

namespace muster::roles {
namespace {

class TextStoreTest : public testing::Test {
 protected:
  static pb::Response generated(const std::string& text, uint32_t token = 2, float logprob = -2) {
    pb::Response response;
    response.set_text(text);
    response.set_answer_offset(1);
    for (const uint32_t id : {1U, token}) response.add_token_ids(id);
    for (const float value : {-1.0F, logprob}) response.add_logprobs(value);
    return response;
  }
  Responses stored(const pb::Response& response) {
    Responses responses{response};
    texts.store(responses);
    return responses;
  }
  static bool same(const Responses& a, const Responses& b) {
    return a.compare_with(b, [](const auto& x, const auto& y) {
      return x[0].SerializeAsString() == y[0].SerializeAsString();
    });
  }

  TextStore texts;
};

TEST_F(TextStoreTest, RestoresTheResponse) {
  Responses responses = stored(generated("ab"));
  texts.store(responses);
  EXPECT_EQ(responses[0].text(), "");
  EXPECT_EQ(responses.text().view(), "ab");
  EXPECT_EQ(responses.whole()[0].SerializeAsString(), generated("ab").SerializeAsString());
}

TEST_F(TextStoreTest, AComparisonSeesEveryDifference) {
  const Responses one = stored(generated("ab"));
  EXPECT_TRUE(same(one, stored(generated("ab"))));
  EXPECT_TRUE(same(one, {generated("ab")}));
  EXPECT_FALSE(same(one, stored(generated("ac"))));
  EXPECT_FALSE(same(one, stored(generated("ab", 3))));
  EXPECT_FALSE(same(one, stored(generated("ab", 2, -3))));
}

TEST_F(TextStoreTest, KeepsEqualTextsOnce) {
  const std::string half(TextStore::kBatchBytes / 2, 'a');
  stored(generated(half));
  stored(generated(half, 2, -3));
  EXPECT_TRUE(texts.take_batch().empty());
  stored(generated(half + "b"));
  EXPECT_EQ(texts.take_batch().size(), 4U);  // Two texts, and two lists of log-probabilities.
  EXPECT_TRUE(texts.take_batch().empty());
}

}  // namespace
}  // namespace muster::roles
