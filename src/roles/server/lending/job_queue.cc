#include "roles/server/lending/job_queue.h"

#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <vector>

#include "roles/server/lending/fair_share.h"
#include "roles/server/lending/least_busy.h"
#include "roles/server/lending/lending.h"
#include "roles/server/lending/suitability.h"
#include "wire/failure.h"
#include "wire/route.h"

namespace muster::roles::server {
namespace {

// A job may have thousands of tasks, so only the first is compared.
std::string sweep_key(const pb::JobRow& job) {
  const auto& tasks = job.request().tasks();
  return std::to_string(votes_per_item(job)) + " " + std::to_string(tasks.size()) + " " +
         (tasks.empty() ? "" : tasks[0]);
}

// The jobs of one researcher that have left the queue, and the machines that need more of them.
class AdmittedJobs {
 public:
  AdmittedJobs(const Situation& pool, const JobRows& jobs) : pool_(pool) {
    for (const std::string& machine : pool.loans.idle()) {
      if (may_compute(pool, machine, *pool.nodes.find(machine))) idle_.push_back(machine);
    }
    machines_ = idle_.size();
    for (const pb::JobRow* job : jobs) {
      for (const std::string& machine : pool.loans.lent(job->job()))
        planned_.insert(pool.loans.next_job(machine));
      machines_ += pool.loans.lent(job->job()).size();
      if (pool.jobs.at(job->job()).is_admitted()) add(*job);
    }
  }

  // The text is empty if the job may leave the queue.
  [[nodiscard]] WaitReason reason_to_wait(const pb::JobRow& job) {
    if (count_ < kMinActiveJobs || !wire::route_of(job.request()).ends_by_itself()) return {};
    if (std::string why = why_nobody_can(pool_, job.model()); !why.empty())
      return {std::move(why), Cause::kNoSuitableMachine};
    const bool is_due =
        active_ < kMinActiveJobs || planned_.contains(job.job()) ||
        std::ranges::any_of(idle_, [&](const std::string& machine) { return suits(job, machine); });
    if (is_due && by_sweep_[sweep_key(job)] < 2 * machines_ + kMaxSpareSweepJobs) return {};
    return {"queued behind the same researcher's earlier jobs", Cause::kQueued};
  }

  void add(const pb::JobRow& job) {
    if (!wire::route_of(job.request()).ends_by_itself()) return;  // No job may wait for it.
    ++count_;
    if (!why_nobody_can(pool_, job.model()).empty()) return;
    ++by_sweep_[sweep_key(job)];
    const size_t lent = pool_.loans.lent(job.job()).size();
    const bool wants_more = pool_.loans.wants(job.job()) > lent
                                ? has_candidate(job)
                                : will_want_machines(pool_, job) && !lacks_fit_coordinator(job);
    if (lent > 0 || wants_more) ++active_;
    if (wants_more)
      std::erase_if(idle_, [&](const std::string& machine) { return suits(job, machine); });
  }

 private:
  [[nodiscard]] bool suits(const pb::JobRow& job, const std::string& machine) const {
    return may_take(pool_, job, machine, *pool_.nodes.find(machine));
  }

  // A job that has rejected no machine is not stalled, even in a pool without workers.
  [[nodiscard]] bool has_candidate(const pb::JobRow& job) const {
    return pool_.loans.released(job.job()).empty() ||
           std::ranges::any_of(pool_.nodes.all(),
                               [&](const auto& entry) { return suits(job, entry.first); });
  }

  [[nodiscard]] bool lacks_fit_coordinator(const pb::JobRow& job) const {
    return job.coordinator().empty() && !pool_.nodes.coordinators().empty() &&
           least_busy(pool_.nodes, pool_.standings, pool_.jobs, needs_of(job.request())).empty();
  }

  const Situation& pool_;
  std::vector<std::string> idle_;  // Workers that none of these jobs is about to take.
  std::set<std::string> planned_;  // Jobs.
  std::map<std::string, size_t> by_sweep_;
  size_t machines_ = 0, count_ = 0, active_ = 0;
};

}  // namespace

std::map<std::string, WaitReason> queued_jobs(const Situation& pool) {
  std::map<std::string, WaitReason> queued;
  for (const auto& [researcher, jobs] : jobs_by_researcher(pool)) {
    if (jobs.size() <= kMinActiveJobs) continue;
    AdmittedJobs admitted(pool, jobs);
    for (const pb::JobRow* job : jobs) {
      if (pool.jobs.at(job->job()).is_admitted()) continue;
      if (WaitReason reason = admitted.reason_to_wait(*job); reason.text.empty()) {
        admitted.add(*job);
      } else {
        queued[job->job()] = std::move(reason);
      }
    }
  }
  return queued;
}

std::map<std::string, pb::QueuePlace> queue_places(const Situation& pool) {
  constexpr size_t kMaxNamedAhead = 3;
  const auto machines_of = [&](const pb::JobRow* job) {
    return pool.loans.lent(job->job()).size();
  };
  JobRows running;
  std::vector<std::tuple<Claim, int64_t, std::string>> waiting;
  for (const auto& [researcher, jobs] : jobs_by_researcher(pool)) {
    size_t share = 0;  // The researcher's machines, if each earlier waiting job had got one.
    for (const pb::JobRow* job : jobs) share += machines_of(job);
    for (const pb::JobRow* job : jobs) {
      const Cause cause = wire::waiting_cause(*job);
      if (machines_of(job) > 0) {
        running.push_back(job);
      } else if (cause == Cause::kQueued || cause == Cause::kNoFreeMachine) {
        waiting.emplace_back(claim_of(pool, researcher, share++), job->accepted_at_ms(),
                             job->job());
      }
    }
  }
  std::map<std::string, pb::QueuePlace> places;
  if (running.empty() && waiting.size() < 2) return places;  // No other job is in the way.
  std::ranges::sort(waiting);
  std::ranges::stable_sort(running, std::greater(), machines_of);
  pb::QueuePlace place;
  place.set_running(static_cast<uint32_t>(running.size()));
  running.resize(std::min(running.size(), kMaxNamedAhead));
  for (const pb::JobRow* job : running) {
    pb::JobAhead& ahead = *place.add_ahead();
    ahead.set_job(job->job());
    ahead.set_researcher(job->researcher());
    ahead.set_model(job->model().name());
    ahead.set_is_private(job->request().is_private());
  }
  for (const auto& [share, accepted_at_ms, job] : waiting) {
    place.set_place(place.place() + 1);
    places[job] = place;
  }
  return places;
}

}  // namespace muster::roles::server
