#pragma once

#include <set>
#include <string>

#include "wire/pb.h"

// What a later job, or a later coordinator of the same run, can use of the items that a database
// has (docs/internals/reuse.md). All functions are pure.
namespace muster::roles {

[[nodiscard]] inline bool supports_answer(const pb::ItemVote& vote) {
  return vote.agrees() && !vote.late();
}

// Whether the item is settled, and by more than the votes of earlier runs.
[[nodiscard]] bool is_new_answer(const pb::ItemResult& item);

// The answer as a lookup returns it: with the votes that support it, and apart from them those that
// it has outvoted. Only an answer of the run that asks has `at_ms`.
[[nodiscard]] pb::ItemResult reusable_part(const pb::ItemResult& item, bool is_own);
[[nodiscard]] inline bool is_own_answer(const pb::ItemResult& found) { return found.at_ms() != 0; }

// A coordinator that takes over a run does not send the votes of its settled answers again. This
// restores them from `earlier`, so that the answers stay reusable and their machines keep the
// credit. `revoked` are the machines whose votes in this run do not count.
void keep_own_votes(const pb::ItemChunk& earlier, const std::set<std::string>& revoked,
                    pb::ItemChunk& chunk);

}  // namespace muster::roles
