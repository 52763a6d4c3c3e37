#pragma once

#include <set>
#include <string>

#include "roles/database.h"

namespace muster::roles {

// What a database has of a chunk of items once `save` is written, where it had `before`; empty: it
// had none. Pure.
//
// Each item that is settled takes the place of what was there, and keeps the time at which it was
// there first. One that is open stays as it was: a coordinator says of a chunk that has begun what
// is new alone, a successor has yet to hear of what was settled before it, and a message may come
// late.
pb::ItemChunk kept_items(const pb::ItemChunk& before, const SaveItems& save);

// A chunk as a database has it. Either part is empty if it has no such item.
struct KeptChunkParts {
  pb::ItemChunk results;  // Of the items that have settled or failed.
  // The unfinished answers of the others (stored_answers.h). They are apart, because a machine that
  // could read them could copy them.
  pb::ItemChunk unfinished;
};
// Both parts once `save` is written. An open item whose result has a request digest replaces its
// unfinished answer, perhaps by none. `revoked` is as in keep_own_votes().
KeptChunkParts kept_chunk(const KeptChunkParts& before, const SaveItems& save,
                          const std::set<std::string>& revoked);

// Whether unfinished answers are all that the chunk reports, so that the results stay as they are.
[[nodiscard]] bool reports_only_unfinished(const pb::ItemChunk& chunk);

}  // namespace muster::roles
