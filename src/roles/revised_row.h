#pragma once

#include "roles/database.h"

namespace muster::roles {

// Applies to a run's row what `revision` says about it. It ignores `revision.removed`.
inline void revise_row(const ReviseJob& revision, pb::JobRow& row) {
  for (const ReviseJob::Owners& owners : revision.owners) {
    if (owners.run != row.run()) continue;
    // Without its publisher, a run would count as an operator's and show that one's gradings.
    using Published = ReviseJob::Published;
    const auto published = owners.researcher != row.researcher()
                               ? std::optional(Published::kNothing)
                               : revision.publishes;
    row.set_researcher(owners.researcher);
    row.mutable_submitters()->Assign(owners.submitters.begin(), owners.submitters.end());
    if (revision.makes_private) row.mutable_request()->set_is_private(true);
    if (!published) continue;
    row.set_is_published(published == Published::kTexts);
    row.set_has_published_scores(published == Published::kScores);
  }
}

}  // namespace muster::roles
