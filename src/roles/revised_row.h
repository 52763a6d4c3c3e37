#pragma once

#include "roles/database.h"

namespace muster::roles {

// Applies to a run's row what `revision` says about it. It ignores `revision.removed`.
inline void revise_row(const ReviseJob& revision, pb::JobRow& row) {
  for (const ReviseJob::Owners& owners : revision.owners) {
    if (owners.run != row.run()) continue;
    // Without its publisher, a run would count as an operator's and show that one's gradings.
    if (owners.researcher != row.researcher()) row.set_is_published(false);
    row.set_researcher(owners.researcher);
    row.mutable_submitters()->Assign(owners.submitters.begin(), owners.submitters.end());
    if (revision.makes_private) row.mutable_request()->set_is_private(true);
    if (revision.publishes) row.set_is_published(*revision.publishes);
  }
}

}  // namespace muster::roles
