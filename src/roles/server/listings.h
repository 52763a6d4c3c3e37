#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "roles/counts.h"
#include "roles/server/state/list_changes.h"
#include "roles/server/state/situation.h"
#include "wire/visibility.h"

namespace muster::roles::server {

// How things stand, as messages. A list ends where a message has no more room (kMostFound); a
// researcher is told how many are left out, and may ask for the machines behind.

// Whether the machine is told which runs are kept: it is in the view, or still has records.
[[nodiscard]] bool lists_kept_to(const Situation& pool, const std::string& machine);

// What this node is to be, as far as it is known now; `row` is the pool's. The kept runs come
// latest first: what is not named is not kept. With `changed`, the lists have only those jobs, if
// they fit into a message. Without a revision.
[[nodiscard]] pb::PoolState pool_state(const Situation& pool, const pb::PoolRow& row,
                                       const std::string& machine, int64_t now_ms,
                                       const std::optional<ChangedJobs>& changed = {});

// What goes on, and who is there, in order of their ids. `now_ms`: Unix time. Version, wanted
// copies and the disk are the caller's.
[[nodiscard]] pb::PoolStatus pool_status(const Situation& pool, const pb::GetStatus& asked,
                                         int64_t now_ms, const wire::JobViewer& viewer = {});

// The same in numbers.
void count_all(const Situation& pool, Gauges& gauges);

// The latest run of each job, those that were accepted last first: as far as they go on as it is
// known here, the others as the database has `found` them. With `after`, as in pb::ListJobs, the
// list is a page that a further call continues without a gap.
[[nodiscard]] pb::JobList job_list(const JobTable& jobs, const FoundJobs& found,
                                   const wire::JobViewer& viewer = {},
                                   const std::string& selected = "",
                                   const pb::JobRow* after = nullptr);

}  // namespace muster::roles::server
