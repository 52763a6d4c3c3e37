#include "roles/server/lending/next_jobs.h"

#include <algorithm>
#include <map>
#include <set>

#include "roles/server/lending/voting_group.h"

namespace muster::roles::server {
namespace {

using PlannedJobs = std::map<std::string, std::string>;  // By machine.

// The machines of one job become free together, so they stay adjacent, in random order.
std::vector<std::string> shuffled_machines(const Situation& pool, const JobRows& jobs,
                                           const Rng& rng) {
  std::vector<std::string> machines;
  for (const pb::JobRow* job : jobs) {
    std::set<std::pair<uint64_t, std::string>> drawn;
    for (const std::string& machine : pool.loans.lent(job->job()))
      drawn.emplace(rng.fork(job->job() + machine).next(), machine);
    for (const auto& [key, machine] : drawn) machines.push_back(machine);
  }
  return machines;
}

PlannedJobs fill_groups(const Situation& pool, const JobRows& jobs,
                        const std::vector<std::string>& machines, const Rng& rng) {
  std::vector<VotingGroup> groups;
  std::map<std::string, size_t> positions;  // By job.
  for (const pb::JobRow* job : jobs) {
    if (pool.loans.wants(job->job()) == 0 && !will_want_machines(pool, *job)) continue;
    positions[job->job()] = groups.size();
    groups.emplace_back(pool, *job);
  }
  PlannedJobs planned;
  for (const std::string& machine : machines) {
    const auto kept = positions.find(pool.loans.next_job(machine));
    if (kept != positions.end() && groups[kept->second].add(machine))
      planned[machine] = kept->first;
  }
  for (const std::string& machine : machines) {
    if (planned.contains(machine)) continue;
    VotingGroup* group = choose_group(groups, machine, machines.size(), rng);
    if (group != nullptr && group->add(machine)) planned[machine] = group->job().job();
  }
  return planned;
}

void spread_the_rest(const Situation& pool, JobRows jobs, const std::vector<std::string>& machines,
                     PlannedJobs& planned) {
  std::erase_if(jobs, [&](const pb::JobRow* job) { return !pool.loans.lent(job->job()).empty(); });
  std::map<std::string, size_t> counts;  // Machines, by job.
  for (const auto& [machine, job] : planned) ++counts[job];
  for (const std::string& machine : machines) {
    if (planned.contains(machine)) continue;
    const std::string before = pool.loans.next_job(machine);
    const auto rank = [&](const pb::JobRow* job) {
      return std::pair(job->job() != before, counts[job->job()]);
    };
    const pb::JobRow* best = nullptr;
    for (const pb::JobRow* job : jobs) {
      if (best != nullptr && rank(job) >= rank(best)) continue;
      if (counts[job->job()] < pool.loans.wants(job->job()) &&
          may_take(pool, *job, machine, *pool.nodes.find(machine))) {
        best = job;
      }
    }
    if (best == nullptr) continue;
    ++counts[best->job()];
    planned[machine] = best->job();
  }
}

}  // namespace

std::vector<NextLoan> plan_next_jobs(const Situation& pool, const Rng& rng) {
  std::vector<NextLoan> changes;
  for (const auto& [researcher, jobs] : jobs_by_researcher(pool)) {
    if (jobs.size() < 2) continue;
    const std::vector<std::string> machines = shuffled_machines(pool, jobs, rng);
    if (machines.empty()) continue;
    PlannedJobs planned = fill_groups(pool, jobs, machines, rng);
    spread_the_rest(pool, jobs, machines, planned);
    for (const std::string& machine : machines) {
      if (planned[machine] != pool.loans.next_job(machine))
        changes.push_back({machine, planned[machine]});
    }
  }
  return changes;
}

}  // namespace muster::roles::server
