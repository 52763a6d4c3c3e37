#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "roles/server/state/situation.h"

namespace muster::roles::server {

// Whether what happened may give a machine to a job. Most of what is heard says only that somebody
// lives; what a coordinator wants says itself whether it is anything new (Loans::want).
[[nodiscard]] bool may_change_lending(const Event& event);

// Whether the machine may work for anybody at all.
[[nodiscard]] bool may_compute(const Situation& pool, const std::string& machine,
                               const Nodes::Node& node);

// Whether the machine could be lent to this job, if it were free.
[[nodiscard]] bool may_take(const Situation& pool, const pb::JobRow& job,
                            const std::string& machine, const Nodes::Node& node);

// At least 1.
[[nodiscard]] size_t votes_per_item(const pb::JobRow& job);

// Whether the job is queued or being prepared, and its requests do not wait for their data.
[[nodiscard]] bool will_want_machines(const Situation& pool, const pb::JobRow& job);

// The live jobs by the key_of() of their researcher, oldest first.
using JobRows = std::vector<const pb::JobRow*>;
[[nodiscard]] std::map<std::string, JobRows> jobs_by_researcher(const Situation& pool);

struct NextLoan {
  std::string machine, job;
};
// What to lend next, in this order. One machine at a time to the researcher with the first
// claim_of(), and of these to the one that has the fewest, while any wants more; of those it has
// use for and that can run its model, in the order they joined. Among one researcher's jobs, a
// machine first fills a place in a VotingGroup, preferably the one planned for it. Storage nodes
// come last. A retiring or leaving machine gets no new loan. An idle open job gets only machines
// that no other job wants. A job with shared weights gets those that DownloadTurns admits, in its
// order.
[[nodiscard]] std::vector<NextLoan> next_loans(const Situation& pool, const Rng& rng = Rng(0));

// What the job's coordinator is told: the machines it has, and what it may expect of the others.
// Without a revision.
[[nodiscard]] pb::Lend lend_message(const Situation& pool, const pb::JobRow& job);

}  // namespace muster::roles::server
