#include "wire/segments.h"

#include <algorithm>
#include <cmath>

#include "base/digest.h"
#include "base/rng.h"

namespace muster::wire {
namespace {

// The last boundary between characters at or before `offset`.
uint32_t boundary_before(const std::string& text, size_t offset) {
  offset = std::min(offset, text.size());
  while (offset > 0 && (static_cast<unsigned char>(text[offset]) & 0xC0) == 0x80) --offset;
  return static_cast<uint32_t>(offset);
}

bool has_valid_logprobs(const pb::Response& response) {
  const auto& values = response.logprobs();
  return static_cast<uint32_t>(values.size()) ==
             std::min(response.tokens(), TextCheck::kComparedTokens) &&
         std::all_of(values.begin(), values.end(),
                     [](float value) { return std::isfinite(value); });
}

}  // namespace

std::string segment_digest(const std::string& text_digest,
                           const google::protobuf::RepeatedField<uint32_t>& prefix) {
  if (prefix.empty()) return text_digest;
  pb::Draft tokens;
  *tokens.mutable_token_ids() = prefix;
  Hasher hasher;
  hasher.add_field(text_digest);
  hasher.add_field(tokens.SerializeAsString());
  return hasher.finish();
}

std::vector<uint32_t> compared_positions(uint64_t seed, uint32_t tokens) {
  const uint64_t count = std::min(tokens, TextCheck::kComparedTokens);
  std::vector<uint32_t> positions;
  Rng rng(seed);
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t begin = i * tokens / count, end = (i + 1) * tokens / count;
    positions.push_back(static_cast<uint32_t>(begin + rng.next() % (end - begin)));
  }
  return positions;
}

bool is_valid_generation(const pb::Response& response, uint32_t max_tokens,
                         uint32_t earlier_tokens) {
  const auto& ids = response.token_ids();
  const uint32_t tokens = response.tokens(),
                 left = max_tokens - std::min(max_tokens, earlier_tokens);
  const bool fits =
      tokens > 0 && tokens == static_cast<uint32_t>(ids.size()) &&
      tokens <= std::min(left, kSegmentTokens) &&
      response.text().size() <= generated_bytes_limit(max_tokens) &&
      std::all_of(ids.begin(), ids.end(), [](uint32_t id) { return id < kTokenIdLimit; });
  if (!fits || (response.continues() && (tokens < kSegmentTokens || tokens == left))) return false;
  return has_valid_logprobs(response) &&
         response.continues() == (response.ending() == pb::ENDING_UNSPECIFIED);
}

void append_segment(const pb::Response& segment, pb::Response& text) {
  std::string& bytes = *text.mutable_text();
  bytes.resize(boundary_before(bytes, segment.text_offset()));
  bytes += segment.text();
  text.set_is_greedy(segment.is_greedy() && (text.tokens() == 0 || text.is_greedy()));
  text.mutable_token_ids()->MergeFrom(segment.token_ids());
  text.set_tokens(text.tokens() + segment.tokens());
  text.set_loglikelihood(text.loglikelihood() + segment.loglikelihood());
  if (text.input_hash() == 0) text.set_input_hash(segment.input_hash());
  text.set_continues(segment.continues() && bytes.size() < kMaxTextBytesSoFar);
  if (text.continues()) return;
  text.set_ending(segment.continues() ? pb::ENDING_LIMIT : segment.ending());
  text.set_filled_context(segment.filled_context());
  text.set_cut_to(segment.cut_to());
  if (segment.has_answer_offset()) text.set_answer_offset(segment.answer_offset());
  if (text.ByteSizeLong() > kMaxWholeTextBytes) text.clear_token_ids();
}

pb::Response without_voting_fields(pb::Response response) {
  response.clear_logprobs();
  response.clear_repairable();
  if (response.has_answer_offset()) {
    response.set_answer_offset(boundary_before(response.text(), response.answer_offset()));
  }
  return response;
}

}  // namespace muster::wire
