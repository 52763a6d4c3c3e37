#include "roles/server/state/job_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/name_key.h"
#include "base/probe.h"
#include "roles/server/state/job_row.h"
#include "wire/job_state.h"
#include "wire/records/run_key.h"
#include "wire/route.h"

namespace muster::roles::server {

void JobTable::restore(pb::JobRow row, bool is_dormant) {
  Job& job = jobs_[row.job()];
  job.is_dormant = is_dormant;
  job.tenure = Tenure(row.coordinator());
  live_.insert(row.job());
  row.clear_coordinator();
  job.history = row.history();
  row.clear_history();
  job.row = std::move(row);
}

const JobTable::Job* JobTable::find(const std::string& id) const {
  const auto found = jobs_.find(id);
  return found == jobs_.end() ? nullptr : &found->second;
}

std::vector<std::string> JobTable::named(const std::string& prefix) const {
  std::vector<std::string> ids;
  if (prefix.empty()) return ids;
  for (auto it = jobs_.lower_bound(prefix); it != jobs_.end() && it->first.starts_with(prefix);
       ++it) {
    ids.push_back(it->first);
  }
  return ids;
}

size_t JobTable::led_by(const std::string& coordinator) const {
  return static_cast<size_t>(std::count_if(live_.begin(), live_.end(), [&](const std::string& id) {
    return jobs_.at(id).row.coordinator() == coordinator;
  }));
}

size_t JobTable::running(const std::string& researcher) const {
  return static_cast<size_t>(std::count_if(jobs_.begin(), jobs_.end(), [&](const auto& entry) {
    return is_same_name(entry.second.row.researcher(), researcher);
  }));
}

const JobTable::Job* JobTable::current(const pb::JobKey& key, const std::string& from) {
  const auto found = jobs_.find(key.job());
  if (found == jobs_.end() || !same_key(key_of(found->second.row), key)) return nullptr;
  if (found->second.row.coordinator() != from) return nullptr;
  found->second.tenure.note_heard();
  return &found->second;
}

bool JobTable::note_progress(const std::string& id, const pb::JobProgress& progress) {
  pb::JobRow& row = jobs_.at(id).row;
  // The coordinator of an open job may not have read its last pages yet.
  const int64_t total =
      wire::route_of(row.request()).takes_appends() ? row.total_items() : progress.total();
  const bool changed =
      row.settled_items() != progress.settled() || row.total_items() != total ||
      row.reason() != progress.reason() ||
      row.activity().SerializeAsString() != progress.activity().SerializeAsString();
  if (progress.has_activity()) *row.mutable_activity() = progress.activity();
  row.set_settled_items(progress.settled());
  row.set_total_items(total);
  row.set_reason(progress.reason());
  row.set_cause(progress.cause());
  return changed;
}

bool JobTable::set_queued(const std::string& id, const WaitReason& reason) {
  Job& job = jobs_.at(id);
  if (reason.text.empty() && job.is_queued()) wait_for_coordinator(job.row);
  job.turn = reason.text.empty() ? Job::Turn::kAdmitted : Job::Turn::kQueued;
  return job.is_queued() && set_reason(id, reason);
}

bool JobTable::set_reason(const std::string& id, const WaitReason& reason) {
  pb::JobRow& row = jobs_.at(id).row;
  if (row.reason() == reason.text) return false;
  row.set_reason(reason.text);
  row.set_cause(to_string(reason.cause));
  return true;
}

bool JobTable::set_place(const std::string& id, const pb::QueuePlace* place) {
  pb::JobRow& row = jobs_.at(id).row;
  if (place == nullptr) {
    const bool had_place = row.has_queue();
    row.clear_queue();
    return had_place;
  }
  if (row.queue().SerializeAsString() == place->SerializeAsString()) return false;
  *row.mutable_queue() = *place;
  return true;
}

void JobTable::checkpoint(Instant now, int64_t now_ms, const std::string& id, Effects& effects) {
  constexpr int64_t kMinIntervalMs = 10'000;
  Job& job = jobs_.at(id);
  if (now < job.checkpoint_due || job.is_writing) return;
  const bool is_first_report = job.checkpoint_due == Instant();
  job.checkpoint_due =
      now + milliseconds(std::max(kMinIntervalMs, (now_ms - job.row.accepted_at_ms()) / 10));
  if (is_first_report || job.history.latest().rows().empty()) return;
  write({.row = job.row, .only_adds = true, .is_checkpoint = true}, effects);
}

std::string JobTable::lose_coordinator(Instant now, const std::string& id,
                                       const std::string& instance) {
  Job& job = jobs_.at(id);
  std::string machine = job.row.coordinator();
  job.row.clear_activity();
  job.row.clear_coordinator();
  job.tenure.lose(now, machine, instance, job.row.settled_items());
  return machine;
}

void JobTable::write(JobChange change, Effects& effects) {
  Job& job = jobs_[change.row.job()];
  MUSTER_CHECK(!job.is_writing);
  if (job.row.run() == 0) {
    job.row.set_job(change.row.job());
    job.row.set_researcher(change.row.researcher());
    if (change.row.request().is_private()) job.row.mutable_request()->set_is_private(true);
  }
  job.is_writing = true;
  job.is_changing = !change.only_adds;
  change.row.clear_queue();
  if (!is_over(change.row.state()) && job.history.ByteSizeLong() > 0)
    *change.row.mutable_history() = job.history;
  pending_.write(std::move(change), effects);
}

std::optional<JobTable::Settled> JobTable::settle(Instant now, const Stored& stored) {
  auto known = pending_.settle(now, stored);
  if (!known) return std::nullopt;
  Settled settled{.outcome = known->outcome};
  if (known->outcome == Outcome::kUnknown) {
    MUSTER_PROBE("a row is written again because its outcome is unknown");
    return settled;
  }
  settled.change = std::move(*known->row);
  Job& job = jobs_.at(settled.change.row.job());
  job.is_writing = job.is_changing = false;
  settled.change.row.clear_history();
  if (settled.change.is_checkpoint) return settled;
  if (known->outcome == Outcome::kDone) {
    commit(now, job, settled.change.row, settled);
  } else {
    fail(now, job, stored.why, settled);
  }
  return settled;
}

// Who asked for a change is told, and asks again or not: the job does not wait for it.
void JobTable::fail(Instant now, Job& job, const std::string& why, Settled& settled) {
  job.tenure.put_off(now);
  settled.why = "the server's database cannot be written: " + why;
  settled.is_news = job.cannot_write != settled.why && job.row.run() > 0;
  if (!settled.change.on_failure.has_to()) job.cannot_write = settled.why;
  if (job.row.run() == 0) jobs_.erase(settled.change.row.job());
}

// What was heard while the row was written is not in it.
void JobTable::commit(Instant now, Job& job, const pb::JobRow& row, Settled& settled) {
  settled.is_new_run = job.row.run() != row.run();
  settled.is_reassigned = !settled.is_new_run && job.row.epoch() != row.epoch();
  settled.row = row;
  if (is_over(row.state())) {
    live_.erase(row.job());
    jobs_.erase(row.job());
    return;
  }
  job.cannot_write.clear();
  const pb::JobRow before = std::exchange(job.row, row);
  live_.insert(row.job());
  if (settled.is_reassigned) {
    job.tenure.begin(now, row.settled_items());
  } else if (!settled.is_new_run) {
    // Not even when it is there again: a new process knows nothing of the job.
    if (before.coordinator().empty()) job.row.clear_coordinator();
    job.row.set_settled_items(before.settled_items());
    job.row.set_total_items(std::max(before.total_items(), row.total_items()));
  }
  settled.row = job.row;
}

void JobTable::check() const {
  std::set<std::string> live;
  size_t writing = 0;
  for (const auto& entry : jobs_) {
    const std::string& id = entry.first;
    const Job& job = entry.second;
    const auto is_of_it = [&](const JobChange& change) { return change.row.job() == id; };
    MUSTER_CHECK(job.row.job() == id);
    MUSTER_CHECK(job.row.run() > 0 || job.is_writing);
    MUSTER_CHECK(!is_over(job.row.state()));
    if (job.row.run() > 0) live.insert(id);
    MUSTER_CHECK(job.is_writing == pending_.holds(is_of_it));
    writing += job.is_writing ? 1 : 0;
  }
  MUSTER_CHECK(live == live_);
  MUSTER_CHECK(writing == pending_.size());
}

bool JobTable::has_private() const {
  return std::ranges::any_of(jobs_,
                             [](const auto& job) { return job.second.row.request().is_private(); });
}

}  // namespace muster::roles::server
