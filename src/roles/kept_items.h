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
// late. `revoked` is as in keep_own_votes() (stored_answers.h).
pb::ItemChunk kept_items(const pb::ItemChunk& before, const SaveItems& save,
                         const std::set<std::string>& revoked = {});

}  // namespace muster::roles
