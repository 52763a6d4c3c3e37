#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/cause.h"
#include "roles/server/state/situation.h"

// Keeps jobs from the coordinators until machines are about to be free for them. A queued job is
// only a row, so a coordinator's memory depends on the size of the pool and not of a sweep.
namespace muster::roles::server {

// This many jobs of each researcher never queue, so that the researcher can claim a fair share.
constexpr size_t kMinActiveJobs = 3;
// A sweep has at most this many assigned jobs, plus two per machine. Otherwise a fault that stalls
// each of them, or a fast machine that outruns its checkers, would assign them all.
constexpr size_t kMaxSpareSweepJobs = 8;

// The jobs that stay in the queue, with the reason for each. A job never returns to it.
//
// A job leaves when a busy machine is planned for it (next_jobs.h), when an idle machine has no
// other job in sight, or when its researcher has fewer than kMinActiveJobs that can use machines.
// Stalled jobs do not count, so they block nothing outside their own sweep. A sweep is a
// researcher's jobs with the same tasks and votes. Open jobs never queue, and do not count.
//
// The cost is at most the number of jobs times the number of nodes.
[[nodiscard]] std::map<std::string, WaitReason> queued_jobs(const Situation& pool);

// The jobs that have no machine because of other jobs, with their places. As in lending, the
// researcher with the first claim_of() comes first, and then the earlier job. A later submission of
// another researcher can therefore change a place. It costs a sort of the jobs.
[[nodiscard]] std::map<std::string, pb::QueuePlace> queue_places(const Situation& pool);

}  // namespace muster::roles::server
