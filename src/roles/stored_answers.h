#pragma once

#include <set>
#include <string>

#include "wire/pb.h"

// What a later job, or a later coordinator of the same run, can use of the items that a database
// has (docs/internals/reuse.md). All functions are pure.
//
// An open item can have an *unfinished answer*: the votes that it has so far. That is an ItemResult
// without marks or responses, so older coordinators ignore it. Its `first_votes` has, for each
// segment, one entry per response with only `segment`, and then one per voter without it. The first
// voter gave those responses, and the others agreed. `votes` has each voter's owner and class.
namespace muster::roles {

[[nodiscard]] inline bool supports_answer(const pb::ItemVote& vote) {
  return vote.agrees() && !vote.late();
}

[[nodiscard]] inline bool is_unfinished_answer(const pb::ItemResult& item) {
  return item.marks() == 0 && item.responses().empty() && !item.first_votes().empty();
}

// Whether the item is settled, and by more than the votes of earlier runs.
[[nodiscard]] bool is_new_answer(const pb::ItemResult& item);

// The answer with the votes that support it, as a lookup returns it. Only an answer of the run that
// asks has `at_ms`, which a server before release 8 never sets.
[[nodiscard]] pb::ItemResult reusable_part(const pb::ItemResult& item, bool is_own);
[[nodiscard]] inline bool is_own_answer(const pb::ItemResult& found) { return found.at_ms() != 0; }

// A coordinator that takes over a run reports the run's own answers as reused. This gives them back
// the votes that they have in `earlier`, so that they stay reusable and their machines keep the
// credit. `revoked` are the machines whose votes in this run do not count.
void keep_own_votes(const pb::ItemChunk& earlier, const std::set<std::string>& revoked,
                    pb::ItemChunk& chunk);

}  // namespace muster::roles
