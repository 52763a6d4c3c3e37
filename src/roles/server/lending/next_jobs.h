#pragma once

#include <vector>

#include "base/rng.h"
#include "roles/server/lending/lending.h"

namespace muster::roles::server {

// Chooses the next job of busy machines, so that they can fetch its model and a coordinator can
// build its requests in time. Returns only the plans that change; an empty job ends a plan.
//
// The candidates are the same researcher's jobs whose VotingGroup has a place, queued ones
// included. A machine keeps its place. Machines that find none are spread evenly over the jobs
// without a machine.
[[nodiscard]] std::vector<NextLoan> plan_next_jobs(const Situation& pool, const Rng& rng = Rng(0));

}  // namespace muster::roles::server
