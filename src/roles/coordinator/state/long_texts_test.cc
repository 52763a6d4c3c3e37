#include "roles/coordinator/state/long_texts.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::roles::coordinator {
namespace {

// Item 3 of 10 has settled its first segment with one vote.
class LongTextsTest : public testing::Test {
 protected:
  LongTextsTest() {
    item.set_requests(3, {});
    settle("ab", 4096, 1);
  }
  void settle(const std::string& text, int tokens, size_t votes) {
    pb::Response& response = item.value.responses.emplace_back();
    response.set_text(text);
    response.set_text_offset(2 * item.segment);
    response.set_tokens(tokens);
    response.mutable_token_ids()->Resize(tokens, 5);
    response.set_continues(tokens == 4096);
    item.votes_at_settling = votes;
    texts.advance(item, 10);
  }

  eval::ItemList source{{.requests = {{"Q", "", eval::Kind::kGenerate, {.max_tokens = 5000}}}}};
  eval::ItemFacts facts = source.facts()->front();
  Item item{.source = &source, .facts = &facts, .position = 6};
  LongTexts texts;
};

TEST_F(LongTextsTest, OpensTheNextSegmentInPlace) {
  EXPECT_FALSE(item.is_settled());
  EXPECT_EQ(item.index(), 13u);
  EXPECT_EQ(item.position, 6u);
  EXPECT_EQ(item.max_tokens, 904u);
  EXPECT_EQ(item.requests().prefix_size(), 4096);
  EXPECT_EQ(item.previous, texts.find(3));
  EXPECT_EQ(texts.find(13), nullptr);
  EXPECT_EQ(texts.open_tokens(), 4096u);
}

TEST_F(LongTextsTest, TheWholeTextHasTheVotesOfItsWeakestSegment) {
  settle("cd", 9, 2);
  EXPECT_EQ(item.index(), 3u);
  EXPECT_FALSE(item.is_settled_segment());
  EXPECT_EQ(item.value.responses.at(0).text(), "abcd");
  EXPECT_EQ(item.votes_at_settling, 1u);
  ASSERT_EQ(item.segments, (std::vector{texts.find(3), texts.find(13)}));
  EXPECT_EQ(item.segments[1]->requests().prefix_size(), 0);
  EXPECT_EQ(texts.open_tokens(), 0u);
}

}  // namespace
}  // namespace muster::roles::coordinator
