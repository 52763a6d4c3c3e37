#include "cli/cluster/worker_fleet.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <set>

namespace muster::cli {

bool WorkerFleet::Worker::is_connected() const {
  return job.phase == BatchJob::Phase::kRunning &&
         (stage == WorkerStage::kConnected || stage == WorkerStage::kWorked);
}

size_t WorkerFleet::connected() const {
  return static_cast<size_t>(std::ranges::count_if(
      workers_, [](const auto& entry) { return entry.second.is_connected(); }));
}

bool WorkerFleet::has_queued_workers() const {
  return std::ranges::any_of(workers_, [](const auto& entry) {
    return !entry.second.is_connected() && entry.second.job.advice.empty();
  });
}

Status WorkerFleet::step(Instant now, const pb::Demand& demand) {
  const bool starts_all = options_.has_own_nodes && once_connected_.empty();
  const bool is_wanted = starts_all || demand.wanted() > 0;
  if (is_wanted) wanted_at_ = now;
  if (now >= poll_at_) MUSTER_TRY_STATUS(poll(now));
  if (!is_wanted && !options_.has_own_nodes) backoffs_.clear();  // The next job may suit it better.
  return submit(now, starts_all ? options_.limit : demand.missing());
}

// Only a write shows a quota.
Status WorkerFleet::check_disk() const {
  constexpr size_t kProbeBytes = size_t{256} << 10;
  const Path probe = options_.folder / "disk-probe";
  Status written = write_file_atomically(probe, std::string(kProbeBytes, 'x'));
  std::error_code ignored;
  std::filesystem::remove(probe, ignored);
  if (!written) written.error().message += "; free some space, then run the same command to resume";
  return written;
}

Status WorkerFleet::poll(Instant now) {
  if (options_.is_temporary_pool && now >= probe_at_) {
    probe_at_ = options_.has_own_nodes ? now + kMaxPoll : now;
    MUSTER_TRY_STATUS(check_disk());
  }
  poll_interval_ = std::min(poll_interval_ * 3 / 2, kMaxPoll);
  poll_at_ = options_.has_own_nodes ? now : now + poll_interval_;
  const auto jobs = queue_.list();
  if (!jobs) {
    warn_once(jobs.error().message + "; retrying");
    return {};
  }
  std::map<size_t, Worker> ended, failed;
  for (auto& [slot, worker] : workers_) {
    const auto found = std::ranges::find(*jobs, worker.job.id, &BatchJob::id);
    worker.job =
        found != jobs->end() ? *found : BatchJob{worker.job.id, BatchJob::Phase::kExited, "", ""};
    const WorkerStage before =
        std::exchange(worker.stage, WorkerSlot::at(options_.folder, slot).stage());
    if (worker.is_connected()) once_connected_.insert(slot);
    if (worker.stage == WorkerStage::kWorked && before != worker.stage) {
      has_worked_ = true;
      backoff_of(slot).last = {};
      node_failures_.erase(slot);
    }
    if (worker.job.is_hopeless && !has_worked_) {
      return fail(Code::kUnsupported, options_.scheduler + " will never start the workers (" +
                                          worker.job.reason + "); " + worker.job.advice);
    }
    if (!worker.job.advice.empty() && advised_.insert(worker.job.reason).second)
      options_.warn(options_.scheduler + " is not starting a worker (" + worker.job.reason + "); " +
                    worker.job.advice);
    if (worker.job.has_ended()) (worker.job.failure ? failed : ended).emplace(slot, worker);
  }
  for (const auto& [slot, worker] : ended) {
    workers_.erase(slot);
    MUSTER_TRY_STATUS(on_ended(now, slot, worker));
  }
  MUSTER_TRY_STATUS(on_nodes_failed(now, failed));
  cancel_unwanted(now, *jobs);
  if (const std::string text = summary(); std::exchange(last_summary_, text) != text) {
    options_.note(text);
  }
  if (workers_.empty() && !options_.has_own_nodes) poll_at_ = Instant::max();
  return {};
}

// Each cause is told once, and the last one is the error if no node is left.
Status WorkerFleet::on_nodes_failed(Instant now, const std::map<size_t, Worker>& failed) {
  std::vector<std::string> news;
  for (const auto& [slot, worker] : failed) {
    const Error error = worker.job.failure.value_or(Error());
    const auto is_same = [&](const auto& entry) { return entry.second.message == error.message; };
    if (std::ranges::none_of(node_failures_, is_same)) news.push_back(error.message);
    node_failures_.insert_or_assign(slot, error);
    workers_.erase(slot);
    back_off(now, slot);
  }
  const bool have_all_failed = node_failures_.size() == options_.limit;
  outage_since_ = have_all_failed ? outage_since_.value_or(now) : std::optional<Instant>();
  // A node that has connected again may be loading a large model.
  const bool is_outage = have_all_failed && connected() == 0;
  const bool may_return = std::ranges::any_of(node_failures_, [&](const auto& entry) {
    const Code code = entry.second.code;
    return once_connected_.contains(entry.first) &&
           (code == Code::kUnavailable || code == Code::kTryLater);
  });
  const bool waits = may_return && now - outage_since_.value_or(now) < kMaxOutage;
  const bool gives_up =
      is_outage && !waits && (options_.is_temporary_pool || once_connected_.empty());
  if (!gives_up) {
    for (const std::string& message : news) options_.warn(message);
    return {};
  }
  Error error = node_failures_.rbegin()->second;
  const bool has_one_cause = std::ranges::all_of(
      node_failures_, [&](const auto& entry) { return entry.second.message == error.message; });
  if (has_one_cause && !news.empty()) return fail(error);
  for (const std::string& message : news) options_.warn(message);
  error.message =
      has_worked_ ? "no node is left; run the same command to resume" : "no node can run the job";
  return fail(error);
}

Status WorkerFleet::on_ended(Instant now, size_t slot, const Worker& worker) {
  const BatchJob::Phase phase = worker.job.phase;
  const bool has_exited = phase == BatchJob::Phase::kExited;
  if (phase == BatchJob::Phase::kStopped || (has_exited && worker.stage == WorkerStage::kWorked)) {
    backoff_of(slot).until = std::min(backoff_of(slot).until, now + kRefusalPause);
    return {};
  }
  back_off(now, slot);
  if (has_exited && worker.stage == WorkerStage::kConnected) {
    if (wanted_at_ != now || connected() > 0) return {};
    const std::string text =
        "the workers have exited without answering anything; see their logs in " +
        options_.folder.string();
    if (options_.is_temporary_pool && !has_worked_) return fail(Code::kUnsupported, text);
    warn_once(text);
    return {};
  }
  const Error error = failure_of(slot, worker);
  if (has_worked_ || connected() > 0) {
    warn_once(error.message);
  } else if (++failures_ >= std::min(options_.limit, kMaxFailures)) {
    return fail(error);
  }
  return {};
}

Error WorkerFleet::failure_of(size_t slot, const Worker& worker) const {
  const WorkerSlot files = WorkerSlot::at(options_.folder, slot);
  const std::string log = " (log: " + files.log().string() + ")";
  if (worker.stage == WorkerStage::kUnreachable) {
    return {Code::kUnavailable,
            "a compute node cannot reach the server at " + options_.server +
                "; pass an address that it can reach as --slurm_address HOST[:PORT]" + log};
  }
  const std::string& state = worker.job.state;
  const std::string what =
      "Slurm job " + worker.job.id + " ended" + (state.empty() ? "" : " as " + state);
  const std::string line = files.last_log_line();
  if (!line.empty()) return {Code::kUnsupported, what + ": " + line + log};
  return {Code::kDisk, what + " without writing a log; check that the compute nodes share " +
                           options_.folder.string() +
                           " and that its quota is not full, or set XDG_STATE_HOME"};
}

// A job without a slot comes from a submission that succeeded although sbatch timed out.
void WorkerFleet::cancel_unwanted(Instant now, const std::vector<BatchJob>& jobs) {
  std::set<std::string> known;
  for (const auto& [slot, worker] : workers_) known.insert(worker.job.id);
  const bool is_idle = now - wanted_at_ > options_.idle_time;
  std::vector<std::string> ids;
  for (const BatchJob& job : jobs) {
    const bool is_unneeded = is_idle && job.phase == BatchJob::Phase::kPending;
    if (is_unneeded || (!job.has_ended() && !known.contains(job.id))) ids.push_back(job.id);
  }
  if (ids.empty()) return;
  if (const Status cancelled = queue_.cancel(ids); !cancelled) warn_once(cancelled.error().message);
}

Status WorkerFleet::submit(Instant now, uint64_t missing) {
  constexpr size_t kMaxPerStep = 20;  // Keeps the caller responsive.
  // Own nodes cost nothing while they start, and one that hangs must not hold back the others.
  size_t arriving = options_.has_own_nodes ? 0 : workers_.size() - connected();
  const uint64_t target = std::min<uint64_t>(missing, arriving + kMaxPerStep);
  for (size_t slot = 0; slot < options_.limit && arriving < target; ++slot) {
    if (workers_.contains(slot) || now < backoff_of(slot).until) continue;
    poll_interval_ = kMinPoll;
    poll_at_ = std::min(poll_at_, options_.has_own_nodes ? now : now + kMinPoll);
    const auto id =
        WorkerSlot::at(options_.folder, slot).reset().and_then([&] { return queue_.submit(slot); });
    if (!id && !has_submitted_ && id.error().code != Code::kUnavailable) return fail(id.error());
    if (!id) {
      warn_once("cannot submit more workers for now: " + id.error().message);
      backoff_of(slot).until = now + kRefusalPause;
      break;
    }
    has_submitted_ = true;
    workers_[slot].job.id = *id;
    ++arriving;
  }
  return {};
}

// Workers that end together count once.
void WorkerFleet::back_off(Instant now, size_t slot) {
  Backoff& backoff = backoff_of(slot);
  if (now < backoff.until) return;
  backoff.last = options_.has_own_nodes
                     ? std::clamp(2 * backoff.last, kMinNodeBackoff, kMaxNodeBackoff)
                     : std::clamp(4 * backoff.last, kMinBackoff, kMaxBackoff);
  backoff.until = now + backoff.last;
}

void WorkerFleet::warn_once(const std::string& text) {
  if (std::exchange(last_warning_, text) != text) options_.warn(text);
}

std::string WorkerFleet::summary() const {
  size_t running = 0, pending = 0;
  std::set<std::string> reasons;
  for (const auto& [slot, worker] : workers_) {
    running += worker.job.phase == BatchJob::Phase::kRunning ? 1 : 0;
    if (worker.job.phase != BatchJob::Phase::kPending) continue;
    ++pending;
    if (!worker.job.reason.empty()) reasons.insert(worker.job.reason);
  }
  std::string text = std::to_string(running) + (running == 1 ? " worker" : " workers") + " running";
  if (pending > 0) text += ", " + std::to_string(pending) + " pending";
  if (!reasons.empty()) text += " (" + CLI::detail::join(reasons, "; ") + ")";
  return text;
}

}  // namespace muster::cli
