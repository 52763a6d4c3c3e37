#include "wire/segments.h"

#include <gtest/gtest.h>

#include "wire/bounds.h"

namespace muster::wire {
namespace {

TEST(Segments, OffsetsNeverSplitACharacter) {
  pb::Response text, segment;
  text.set_text("a\u20ac");
  segment.set_text("\u00e9");
  segment.set_text_offset(3);
  segment.set_answer_offset(2);
  append_segment(segment, text);
  EXPECT_EQ(text.text(), "a\u00e9");
  EXPECT_EQ(without_voting_fields(text).answer_offset(), 1u);
}

TEST(Segments, TheLargestTextFitsAnEnvelopeWithAllItsVoters) {
  pb::Envelope envelope;
  pb::ItemResult& result = *envelope.mutable_commit_items()->mutable_chunk()->add_results();
  pb::Response& text = *result.add_responses();
  pb::Response segment;
  segment.set_text(std::string(kMaxGeneratedBytes, 'x'));
  segment.mutable_token_ids()->Resize(kSegmentTokens, kTokenIdLimit - 1);
  segment.set_text_offset(UINT32_MAX);
  segment.set_continues(true);
  text.set_text(std::string(kMaxTextBytesSoFar - 1, 'x'));
  append_segment(segment, text);
  EXPECT_FALSE(text.continues());
  EXPECT_EQ(text.ending(), pb::ENDING_LIMIT);
  EXPECT_TRUE(text.token_ids().empty());
  for (size_t i = 0; i < kMaxVotersOfText; ++i) {
    pb::ItemVote& vote = *result.add_votes();
    vote.set_machine(std::string(64, 'm'));
    vote.set_owner(std::string(64, 'o'));
    vote.set_numeric_class(std::string(100, 'c'));
  }
  EXPECT_TRUE(check_bounds(envelope));
}

TEST(Segments, ComparedPositionsCoverTheSegment) {
  EXPECT_EQ(compared_positions(1, 3), (std::vector<uint32_t>{0, 1, 2}));
  const std::vector<uint32_t> positions = compared_positions(1, 4096);
  ASSERT_EQ(positions.size(), 256u);
  for (uint32_t i = 0; i < 256; ++i) EXPECT_EQ(positions[i] / 16, i);
  EXPECT_NE(positions, compared_positions(2, 4096));
}

}  // namespace
}  // namespace muster::wire
