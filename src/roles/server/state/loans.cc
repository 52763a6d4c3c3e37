#include "roles/server/state/loans.h"

#include <algorithm>

#include "base/check.h"

namespace muster::roles::server {

void Loans::join(const std::string& machine, bool is_known) {
  machines_[machine] = {is_known, ""};
  is_known ? void(idle_.insert(machine)) : void(idle_.erase(machine));
}

std::string Loans::leave(Instant now, const std::string& machine) {
  std::string job = take_back(machine);
  machines_.erase(machine);
  next_jobs_.erase(machine);
  idle_.erase(machine);
  if (job.empty()) return job;
  auto& before = jobs_[job].lent_before;
  std::erase_if(before, [now](const auto& entry) { return now - entry.second >= kLentFor; });
  before[machine] = now;
  return job;
}

bool Loans::is_known(const std::string& machine) const {
  const auto found = machines_.find(machine);
  return found != machines_.end() && found->second.is_known;
}

void Loans::set_known(const std::string& machine) {
  const auto found = machines_.find(machine);
  MUSTER_CHECK(found != machines_.end());
  found->second.is_known = true;
  if (found->second.job.empty()) idle_.insert(machine);
}

const std::string& Loans::job_of(const std::string& machine) const {
  static const std::string none;
  const auto found = machines_.find(machine);
  return found == machines_.end() ? none : found->second.job;
}

bool Loans::may_go_on(Instant now, const std::string& machine, const std::string& job) const {
  const auto& before = this->job(job).lent_before;
  const auto found = before.find(machine);
  return found != before.end() && now - found->second < kLentFor;
}

bool Loans::may_go_on(Instant now, const std::string& machine) const {
  return std::any_of(jobs_.begin(), jobs_.end(),
                     [&](const auto& entry) { return may_go_on(now, machine, entry.first); });
}

void Loans::lend(const std::string& machine, const std::string& job) {
  Machine& lent = machines_.at(machine);
  MUSTER_CHECK(lent.is_known && lent.job.empty());
  MUSTER_CHECK(!has_released(job, machine));
  lent.job = job;
  next_jobs_.erase(machine);
  jobs_[job].lent.insert(machine);
  jobs_[job].paused.erase(machine);
  ++jobs_[job].times_lent;
  idle_.erase(machine);
  moved_ = true;
}

std::string Loans::next_job(const std::string& machine) const {
  const auto found = next_jobs_.find(machine);
  return found == next_jobs_.end() ? "" : found->second;
}

std::string Loans::take_back(const std::string& machine) {
  const auto found = machines_.find(machine);
  if (found == machines_.end()) return "";
  std::string job = std::exchange(found->second.job, "");
  if (job.empty()) return job;
  jobs_.at(job).lent.erase(machine);
  idle_.insert(machine);
  moved_ = true;
  return job;
}

std::string Loans::take_back_paused(const std::string& machine) {
  std::string job = take_back(machine);
  if (!job.empty()) jobs_.at(job).paused.insert(machine);
  return job;
}

std::vector<std::string> Loans::want(const std::string& job, const pb::WantWorkers& want) {
  Job& wish = jobs_[job];
  std::set<std::string> released(want.released().begin(), want.released().end());
  const bool is_news =
      wish.wants != want.count() || wish.is_idle != want.is_idle() || wish.released != released;
  changed_ |= is_news;
  moved_ |= is_news;
  wish.wants = want.count();
  wish.is_idle = want.is_idle();
  wish.stage = std::max(wish.stage, wish.wants > 0 ? Stage::kComputing : Stage::kReading);
  wish.late = {want.late().begin(), want.late().end()};
  wish.unable = {want.unable().begin(), want.unable().end()};
  wish.released = std::move(released);
  std::vector<std::string> given_back;
  for (const std::string& machine : wish.released) {
    if (!wish.lent.contains(machine)) continue;
    take_back(machine);
    given_back.push_back(machine);
  }
  return given_back;
}

void Loans::stop_wanting(const std::string& job) {
  moved_ |= std::exchange(jobs_[job].wants, 0) != 0;
  jobs_[job].stage = Stage::kBuilding;
}

bool Loans::recall(const std::string& job, const std::set<std::string>& machines) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end() || found->second.recalled == machines) return false;
  found->second.recalled = machines;
  moved_ = true;
  return true;
}

const std::set<std::string>& Loans::recalled(const std::string& job) const {
  return this->job(job).recalled;
}

void Loans::begin_run(const std::string& job) {
  jobs_[job].released.clear();
  jobs_[job].lent_before.clear();
  moved_ = true;
}

std::vector<std::string> Loans::end_run(const std::string& job) {
  turns_.forget(job);
  const std::set<std::string> lent = this->lent(job);
  std::vector<std::string> machines(lent.begin(), lent.end());
  for (const std::string& machine : machines) take_back(machine);
  jobs_.erase(job);
  std::erase_if(next_jobs_, [&](const auto& entry) { return entry.second == job; });
  moved_ = true;
  return machines;
}

const Loans::Job& Loans::job(const std::string& id) const {
  static const Job none;
  const auto found = jobs_.find(id);
  return found == jobs_.end() ? none : found->second;
}

const std::set<std::string>& Loans::lent(const std::string& job) const {
  return this->job(job).lent;
}

uint32_t Loans::wants(const std::string& job) const { return this->job(job).wants; }

size_t Loans::claims(const std::string& id) const {
  const auto limit = limits_.find(id);
  return limit == limits_.end() ? wants(id) : std::min<size_t>(wants(id), limit->second);
}

void Loans::set_limits(std::map<std::string, size_t> by_job) {
  moved_ |= by_job != limits_;
  limits_ = std::move(by_job);
}

bool Loans::has_released(const std::string& job, const std::string& machine) const {
  return this->job(job).released.contains(machine);
}

bool Loans::is_due(Instant now, const std::string& job) const { return this->job(job).due <= now; }

size_t Loans::size() const {
  size_t count = 0;
  for (const auto& [id, job] : jobs_) count += job.lent.size();
  return count;
}

void Loans::check() const {
  size_t lent = 0;
  size_t idle = 0;
  for (const auto& [machine, state] : machines_) {
    const bool is_idle = state.is_known && state.job.empty();
    MUSTER_CHECK(is_idle == idle_.contains(machine));
    idle += is_idle ? 1 : 0;
    if (state.job.empty()) continue;
    ++lent;
    MUSTER_CHECK(state.is_known);
    MUSTER_CHECK(jobs_.at(state.job).lent.contains(machine));
  }
  for (const auto& [id, job] : jobs_) {
    for (const std::string& machine : job.lent) {
      MUSTER_CHECK(machines_.at(machine).job == id);
      MUSTER_CHECK(!job.released.contains(machine));
    }
  }
  MUSTER_CHECK(lent == size());
  MUSTER_CHECK(idle == idle_.size());
}

}  // namespace muster::roles::server
