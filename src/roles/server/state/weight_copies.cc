#include "roles/server/state/weight_copies.h"

#include <algorithm>

#include "roles/server/state/job_table.h"
#include "roles/server/state/loans.h"
#include "wire/model/shared_weights.h"

namespace muster::roles::server {

bool WeightCopies::follow_jobs(const JobTable& jobs) {
  for (const std::string& id : jobs.live()) {
    const pb::JobRow& row = jobs.at(id).row;
    if (!row.model().has_shared() || jobs_.contains(id)) continue;
    // A coordinator that does not say when a machine helps gets one whenever a turn is free.
    const SharedJob& job = jobs_[id] = {wire::shared_files_id(row.model()), std::nullopt};
    Files& files = files_[job.files];
    files.jobs.insert(id);
    if (!files.first_run.empty()) continue;
    files.first_run = id + " " + std::to_string(row.run());
    for (const pb::SharedFile& file : row.model().shared().files())
      files.chunks += (file.bytes() + wire::kSharedChunkBytes - 1) / wire::kSharedChunkBytes;
  }
  return std::erase_if(jobs_, [&](const auto& entry) {
           if (jobs.live().contains(entry.first)) return false;
           files_.at(entry.second.files).jobs.erase(entry.first);
           return true;
         }) > 0;
}

std::set<std::string> WeightCopies::update(const JobTable& jobs, const Loans& loans,
                                           const MayServe& may_serve) {
  const bool has_job_ended = follow_jobs(jobs);
  const auto has_ended = [&](const auto& entry) {
    const auto& [machine, download] = entry;
    if (!jobs_.contains(download.job)) return true;
    if (loans.job_of(machine) == download.job) return false;
    // It may lack the disk space, and would otherwise be drawn first again after each refusal.
    Copy& copy = copies_.at(machine).at(download.files);
    copy.has_stalled |= copy.chunks == 0;
    return true;
  };
  changed_ |= std::erase_if(downloads_, has_ended) > 0;
  std::set<std::string> deleting;
  if (!has_job_ended) return deleting;
  for (auto& entry : copies_) {
    const std::string& machine = entry.first;
    const auto is_gone = [&](const std::string& files, const Copy& copy) {
      if (jobs_.contains(copy.job) && loans.job_of(machine) == copy.job) return false;
      return !is_needed(machine, files, may_serve);
    };
    if (forget_copies(entry.second, is_gone)) deleting.insert(machine);
  }
  std::erase_if(copies_, [](const auto& entry) { return entry.second.empty(); });
  std::erase_if(files_, [](const auto& entry) { return entry.second.jobs.empty(); });
  return deleting;
}

bool WeightCopies::is_needed(const std::string& machine, const std::string& files,
                             const MayServe& may_serve) const {
  const auto found = files_.find(files);
  return found != files_.end() &&
         std::ranges::any_of(found->second.jobs,
                             [&](const std::string& job) { return may_serve(machine, job); });
}

bool WeightCopies::forget_copies(
    Copies& copies, const std::function<bool(const std::string& files, const Copy&)>& is_gone) {
  return std::erase_if(copies, [&](const auto& entry) {
           if (!is_gone(entry.first, entry.second)) return false;
           files_.at(entry.first).whole_copies -= entry.second.is_whole ? 1 : 0;
           return true;
         }) > 0;
}

void WeightCopies::on_holding(const std::string& machine, const pb::Holding& holding,
                              const MayServe& may_serve) {
  downloads_.erase(machine);
  const std::set<std::string> claimed(holding.weights().begin(), holding.weights().end());
  Copies& copies = copies_[machine];
  forget_copies(copies, [&](const std::string& files, const Copy& copy) {
    return !claimed.contains(files) && (copy.job.empty() || copy.job != holding.key().job());
  });
  for (const std::string& files : claimed) {
    if (is_needed(machine, files, may_serve)) copies.try_emplace(files);
  }
  if (copies.empty()) copies_.erase(machine);
}

void WeightCopies::on_lent(Instant now, const std::string& machine, const std::string& job) {
  const SharedJob* shared = find(job);
  if (shared == nullptr) return;
  Copy& copy = copies_[machine][shared->files];
  copy.job = job;
  if (copy.is_whole) return;
  downloads_[machine] = {.job = job,
                         .files = shared->files,
                         .began = now,
                         .deadline = now + kMaxSilence,
                         .is_resumed = copy.chunks > 0};
}

void WeightCopies::on_chunk(Instant now, const std::string& machine) {
  const auto found = downloads_.find(machine);
  if (found == downloads_.end()) return;
  Download& download = found->second;
  download.deadline = std::min(download.deadline + kTimePerChunk, now + kMaxSilence);
  Files& files = files_.at(download.files);
  files.is_downloaded = true;
  if (++copies_.at(machine).at(download.files).chunks < files.chunks) return;
  if (const Duration time = now - download.began; !download.is_resumed)
    files.download_time = std::min(time, files.download_time.value_or(time));
  finish_download(machine);
}

void WeightCopies::finish_download(const std::string& machine) {
  const auto download = downloads_.extract(machine);
  Copy& copy = copies_.at(machine).at(download.mapped().files);
  copy.is_whole = true;
  copy.has_stalled = false;
  ++files_.at(download.mapped().files).whole_copies;
  changed_ = true;
}

void WeightCopies::on_want(const std::string& job, const pb::WantWorkers& want) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end()) return;
  std::optional<Duration> helps_within;
  if (want.has_helps_within_s()) helps_within = seconds(want.helps_within_s());
  changed_ |= std::exchange(found->second.helps_within, helps_within) != helps_within;
  for (const std::string& machine : want.ready()) {
    const auto download = downloads_.find(machine);
    if (download != downloads_.end() && download->second.job == job) finish_download(machine);
  }
}

std::vector<std::string> WeightCopies::end_stalled_turns(Instant now) {
  std::vector<std::string> machines;
  for (auto& [machine, download] : downloads_) {
    if (!download.has_turn || now < download.deadline) continue;
    download.has_turn = false;
    changed_ = true;
    Copy& copy = copies_.at(machine).at(download.files);
    copy.has_stalled = true;
    if (copy.chunks > 0) machines.push_back(machine);
  }
  return machines;
}

void WeightCopies::wake(Effects& effects) const {
  for (const auto& [machine, download] : downloads_) {
    if (download.has_turn) effects.wake_by(download.deadline);
  }
}

const WeightCopies::SharedJob* WeightCopies::find(const std::string& job) const {
  const auto found = jobs_.find(job);
  return found == jobs_.end() ? nullptr : &found->second;
}

const WeightCopies::Copy* WeightCopies::find_copy(const std::string& machine,
                                                  const SharedJob& job) const {
  const auto copies = copies_.find(machine);
  if (copies == copies_.end()) return nullptr;
  const auto found = copies->second.find(job.files);
  return found == copies->second.end() ? nullptr : &found->second;
}

bool WeightCopies::has_whole(const std::string& machine, const SharedJob& job) const {
  const Copy* copy = find_copy(machine, job);
  return copy != nullptr && copy->is_whole;
}

bool WeightCopies::has_stalled(const std::string& machine, const SharedJob& job) const {
  const Copy* copy = find_copy(machine, job);
  return copy != nullptr && copy->has_stalled;
}

bool WeightCopies::is_stalled(const std::string& machine) const {
  const auto found = downloads_.find(machine);
  return found != downloads_.end() && !found->second.has_turn;
}

size_t WeightCopies::stalled_machines(const std::string& job) const {
  return static_cast<size_t>(std::ranges::count_if(downloads_, [&](const auto& entry) {
    return !entry.second.has_turn && entry.second.job == job;
  }));
}

std::vector<std::string> WeightCopies::needed_on(const std::string& machine) const {
  std::vector<std::string> needed;
  if (const auto copies = copies_.find(machine); copies != copies_.end()) {
    for (const auto& [files, copy] : copies->second) needed.push_back(files);
  }
  return needed;
}

}  // namespace muster::roles::server
