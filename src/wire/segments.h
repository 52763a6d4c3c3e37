#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/generation_limits.h"
#include "wire/pb.h"

// The segments of a generated text (docs/internals/voting.md). Most texts have only one.
namespace muster::wire {

// Names the request for the segment after `prefix`. Without a prefix it is the text's own digest.
std::string segment_digest(const std::string& text_digest,
                           const google::protobuf::RepeatedField<uint32_t>& prefix);

// The positions in a segment whose log-probabilities an answer reports, one from each equal part.
std::vector<uint32_t> compared_positions(uint64_t seed, uint32_t tokens);

// Whether the response has the form and size of the segment after `earlier_tokens` of a text with
// the limit `max_tokens`. That includes its log-probabilities, without which no check can be
// verified.
bool is_valid_generation(const pb::Response& response, uint32_t max_tokens,
                         uint32_t earlier_tokens = 0);

// Adds the next segment to a text, which starts empty. The text's continues() says whether another
// must follow. It stays valid UTF-8 whatever offsets the segment claims.
void append_segment(const pb::Response& segment, pb::Response& text);

// A settled response as results have it, without the fields that serve only voting.
pb::Response without_voting_fields(pb::Response response);

}  // namespace muster::wire
