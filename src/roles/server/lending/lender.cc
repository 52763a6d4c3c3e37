#include "roles/server/lending/lender.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/digest.h"
#include "base/name_key.h"
#include "base/probe.h"
#include "roles/server/lending/fair_share.h"
#include "roles/server/lending/lending.h"
#include "roles/server/lending/next_jobs.h"
#include "roles/server/lending/suitability.h"
#include "roles/server/lending/trust.h"
#include "roles/server/state/job_row.h"
#include "wire/envelope.h"
#include "wire/records/run_key.h"
#include "wire/runs/redundancy.h"
#include "wire/short_id.h"

namespace muster::roles::server {

Lender::Lender(const Start& start, const Situation& pool, Nodes& nodes, Loans& loans,
               WeightCopies& copies, JobTable& jobs, const std::string& secret)
    : start_(start),
      pool_(pool),
      nodes_(nodes),
      loans_(loans),
      copies_(copies),
      jobs_(jobs),
      rng_(Rng(0).fork(sha256("voting groups " + secret).hex())) {}

WeightCopies::MayServe Lender::may_serve() const {
  return [this](const std::string& machine, const std::string& id) {
    const Nodes::Node* node = nodes_.find(machine);
    const JobTable::Job* job = jobs_.find(id);
    return node != nullptr && job != nullptr && may_compute(pool_, machine, *node) &&
           can_serve(*node, job->row.model());
  };
}

void Lender::on_holding(Instant now, const std::string& machine, const pb::Holding& holding,
                        Effects& effects) {
  if (loans_.is_known(machine)) return;
  loans_.set_known(machine);
  copies_.on_holding(machine, holding, may_serve());
  nodes_.mark_stale(machine);
  const std::string& id = holding.key().job();
  const JobTable::Job* job = jobs_.find(id);
  if (job == nullptr || job->row.run() == 0 || job->row.run() != holding.key().run()) return;
  const bool is_known = loans_.may_go_on(now, machine, id);
  const Nodes::Node& node = *nodes_.find(machine);
  const bool is_welcome = may_compute(pool_, machine, node) && !loans_.has_released(id, machine) &&
                          !pool_.standings.is_paused(machine) && can_serve(node, job->row.model());
  if ((!is_known && !start_.in_grace(now)) || !is_welcome) return;
  loans_.lend(machine, id);
  loans_.begin_turn(now, job->row);
  copies_.on_lent(now, machine, id);
  loans_.tell_soon(id);
  effects.note("machine " + short_id(machine) + " is already working on job " + short_id(id),
               {.job = id, .machine = machine});
}

void Lender::on_want(Instant now, const std::string& from, const pb::WantWorkers& want,
                     Effects& effects) {
  const JobTable::Job* job = jobs_.current(want.key(), from);
  if (job == nullptr) return;
  loans_.watch_turn(now, job->row);
  for (const std::string& machine : loans_.want(job->row.job(), want)) {
    MUSTER_PROBE("a job gives a machine back before it is over");
    nodes_.mark_stale(machine);
  }
  copies_.on_want(job->row.job(), want);
  returns_within_s_.erase(job->row.job());
  if (want.returns_within_s() > 0) returns_within_s_[job->row.job()] = want.returns_within_s();
  if (loans_.is_due(now, job->row.job())) tell(now, job->row, effects);
}

void Lender::on_queue_report(Instant now, const pb::Envelope& call) {
  const pb::Holder& holder = call.holder();
  queued_until_.erase(holder.token());
  if (call.get_status().has_queued_workers() && has_trusted_token(pool_, holder) &&
      pool_.tokens.may_be_here(holder))
    queued_until_[holder.token()] = now + kQueueReportLifetime;
}

void Lender::lend(Instant now, Effects& effects) {
  if (next_open_plan_ && now >= *next_open_plan_) loans_.note_change();
  if (loans_.take_changed() || copies_.has_changed()) change_loans(now, effects);
  copies_.wake(effects);
  if (next_open_plan_) effects.wake_by(*next_open_plan_);
  report_losses(now, effects);
  for (const std::string& id : std::exchange(stale_, {})) tell(now, jobs_.at(id).row, effects);
}

void Lender::report_losses(Instant now, Effects& effects) {
  // A job in stale_ is told anyway, and a new coordinator learns all of its loans when it asks.
  std::erase_if(lost_, [this](const std::string& id) {
    return stale_.contains(id) || !jobs_.live().contains(id) ||
           jobs_.at(id).row.coordinator().empty();
  });
  if (lost_.empty()) return;
  if (now < next_loss_report_) return effects.wake_by(next_loss_report_);
  next_loss_report_ = now + kLossInterval;
  stale_.merge(lost_);
}

bool Lender::plan_open_jobs(Instant now) {
  constexpr Duration kPlanInterval = seconds(1);
  if (next_open_plan_ && now < *next_open_plan_ && !loans_.has_moved()) return false;
  OpenShares::Plan plan = open_shares_.plan(now, pool_);
  loans_.set_limits(std::move(plan.limits));
  next_open_plan_ = plan.depends_on_time ? std::optional(now + kPlanInterval) : std::nullopt;
  return std::exchange(open_recalls_, plan.recalls) != plan.recalls;
}

void Lender::change_loans(Instant now, Effects& effects) {
  for (const std::string& machine : copies_.update(jobs_, loans_, may_serve())) {
    if (nodes_.contains(machine)) nodes_.mark_stale(machine);
  }
  std::erase_if(returns_within_s_,
                [this](const auto& entry) { return !jobs_.live().contains(entry.first); });
  const bool has_other_turns = copies_.take_changed();
  bool has_new_recalls = plan_open_jobs(now);
  const std::vector<NextLoan> loans = next_loans(pool_, rng_);
  for (const auto& [machine, job] : loans) {
    loans_.lend(machine, job);
    loans_.begin_turn(now, jobs_.at(job).row);
    copies_.on_lent(now, machine, job);
    stale_.insert(job);
    effects.note("machine " + short_id(machine) + " is lent to job " + short_id(job),
                 {.job = job, .machine = machine});
    nodes_.mark_stale(machine);
  }
  if (!loans.empty()) has_new_recalls |= plan_open_jobs(now);
  if (!loans_.take_moved() && !has_new_recalls && !has_other_turns) return;
  for (const auto& [machine, job] : plan_next_jobs(pool_, rng_)) {
    loans_.plan(machine, job);
    nodes_.mark_stale(machine);
  }
  auto recalled = recalls(pool_);
  for (const auto& [id, machines] : open_recalls_)
    recalled[id].insert(machines.begin(), machines.end());
  for (const std::string& id : jobs_.live()) {
    if (!loans_.recall(id, recalled[id])) continue;
    if (!loans_.recalled(id).empty()) MUSTER_PROBE("a machine is to go to another researcher");
    stale_.insert(id);
  }
}

// A job reports only its first return, so all its recalled machines must suit the waiting one.
uint32_t Lender::free_within_s(const pb::JobRow& run) const {
  uint32_t first = 0;
  for (const auto& [id, time_s] : returns_within_s_) {
    const JobTable::Job* job = jobs_.find(id);
    if (job == nullptr || key_of(job->row.researcher()) == key_of(run.researcher())) continue;
    const auto suits = [&](const std::string& machine) {
      return loans_.job_of(machine) == job->row.job() &&
             may_take(pool_, run, machine, *nodes_.find(machine));
    };
    if (loans_.recalled(id).empty() || !std::ranges::all_of(loans_.recalled(id), suits)) continue;
    if (first == 0 || time_s < first) first = time_s;
  }
  return first;
}

void Lender::tell(Instant now, const pb::JobRow& run, Effects& effects) {
  if (run.coordinator().empty()) return;
  pb::Envelope envelope = envelope_to(address(pb::ROLE_COORDINATOR, run.coordinator()));
  *envelope.mutable_lend() = lend_message(pool_, run);
  trusted_voters_.add_to(pool_, start_, run, *envelope.mutable_lend());
  std::erase_if(queued_until_, [now](const auto& entry) { return entry.second <= now; });
  // A researcher who sets --quorum_wait has said how long to wait.
  envelope.mutable_lend()->set_has_queued_workers(
      !queued_until_.empty() && run.request().quorum_wait_ms() == wire::kDefaultQuorumWaitMs);
  const bool can_do_alone = expects_no_other_worker_ || !envelope.lend().trusted_machines().empty();
  envelope.mutable_lend()->set_is_lone_worker(
      can_do_alone && run.has_default_wait() && queued_until_.empty() &&
      pool_.sightings.size() <= nodes_.coordinators().size() + 1);
  if (envelope.lend().loans().empty())
    envelope.mutable_lend()->set_free_within_s(free_within_s(run));
  constexpr int kMaxPaused = 1024;  // The coordinator takes any others for disconnected.
  for (const std::string& machine : loans_.paused(run.job())) {
    if (envelope.lend().paused_size() < kMaxPaused) envelope.mutable_lend()->add_paused(machine);
  }
  envelope.mutable_lend()->set_revision(nodes_.next_revision());
  effects.send.push_back({std::move(envelope)});
  loans_.note_told(now, run.job());
}

void Lender::on_pause_change(const std::string& machine) {
  if (!nodes_.contains(machine)) return;
  nodes_.mark_stale(machine);
  if (!pool_.standings.is_paused(machine)) return;
  if (const std::string job = loans_.take_back_paused(machine); !job.empty()) stale_.insert(job);
}

void Lender::tell_borrower(Instant now, const std::string& machine, Effects& effects) {
  const JobTable::Job* job = jobs_.find(loans_.job_of(machine));
  if (job != nullptr) tell(now, job->row, effects);
}

}  // namespace muster::roles::server
