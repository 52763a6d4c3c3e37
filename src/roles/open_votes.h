#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"

// The stored form of the votes on open items (docs/internals/reuse.md). All functions are pure.
namespace muster::roles {

// Sets the responses of one of the part's votes. A generated text goes into `part.texts`, unless it
// is there.
void set_responses(std::vector<pb::Response> responses, pb::StoredVote& vote, pb::OpenVotes& part);

// The reverse. Empty if the part lacks the vote's text.
[[nodiscard]] std::vector<pb::Response> responses_of(const pb::StoredVote& vote,
                                                     const pb::OpenVotes& part);

// Stores `part` over `stored`, whose texts stay if it has none.
void replace_votes(const pb::OpenVotes& part, pb::OpenVotes& stored);

// A database of release 8 has "unfinished answers" instead, which pb::ItemResult.first_votes
// describes. These functions convert them.

[[nodiscard]] std::vector<pb::OpenVotes> from_unfinished_answer(const pb::ItemResult& item);
// Removes them from the chunk, in which their items are then like other open ones.
[[nodiscard]] std::vector<pb::OpenVotes> take_unfinished_answers(pb::ItemChunk& chunk);

}  // namespace muster::roles
