#include "roles/server/state/kept_runs.h"

#include <algorithm>
#include <set>

#include "base/check.h"

namespace muster::roles::server {
namespace {

size_t hash_of(const std::string& job) { return std::hash<std::string>{}(job); }

}  // namespace

pb::LiveJob KeptRuns::Packed::run() const {
  pb::LiveJob run;
  run.ParseFromString(bytes);
  return run;
}

bool KeptRuns::Packed::operator<(const Packed& other) const {
  if (ended_at_ms != other.ended_at_ms) return ended_at_ms < other.ended_at_ms;
  return run().job() < other.run().job();
}

void KeptRuns::add(const KeptRun& over) {
  drop(over.run.job());
  Packed run{over.ended_at_ms, hash_of(over.run.job()), over.run.SerializeAsString()};
  bytes_ += run.room();
  const auto place = std::upper_bound(runs_.begin(), runs_.end(), run);
  runs_.insert(place, std::move(run));
  has_overflowed_ |= bytes_ > kMostFound;
  while (bytes_ > kMostFound) erase(runs_.begin());
}

std::deque<KeptRuns::Packed>::const_iterator KeptRuns::position_of(const std::string& job) const {
  const size_t hash = hash_of(job);
  return std::find_if(runs_.begin(), runs_.end(), [&](const Packed& kept) {
    return kept.hash_of_job == hash && kept.run().job() == job;
  });
}

void KeptRuns::drop(const std::string& job) {
  if (const auto found = position_of(job); found != runs_.end()) erase(found);
}

std::optional<pb::LiveJob> KeptRuns::find(const std::string& job) const {
  const auto found = position_of(job);
  return found == runs_.end() ? std::nullopt : std::optional(found->run());
}

void KeptRuns::erase(const std::deque<Packed>::const_iterator& run) {
  removed_.push_back(run->run().job());
  bytes_ -= run->room();
  runs_.erase(run);
}

std::vector<pb::LiveJob> KeptRuns::list(int64_t now_ms) const {
  std::vector<pb::LiveJob> runs;
  for (auto it = runs_.rbegin(); it != runs_.rend(); ++it) {
    if (it->ended_at_ms + retain_ms_ <= now_ms) break;
    runs.push_back(it->run());
  }
  return runs;
}

void KeptRuns::expire(Instant now, int64_t now_ms, Effects& effects) {
  while (!runs_.empty() && runs_.front().ended_at_ms + retain_ms_ <= now_ms) erase(runs_.begin());
  if (!runs_.empty()) {
    effects.wake_by(now + milliseconds(runs_.front().ended_at_ms + retain_ms_ - now_ms));
  }
}

void KeptRuns::check() const {
  size_t bytes = 0;
  std::set<std::string> jobs;
  for (const Packed& kept : runs_) {
    const std::string job = kept.run().job();
    MUSTER_CHECK(kept.hash_of_job == hash_of(job) && jobs.insert(job).second);
    bytes += kept.room();
  }
  MUSTER_CHECK(std::is_sorted(runs_.begin(), runs_.end()));
  MUSTER_CHECK(bytes == bytes_ && bytes <= kMostFound);
}

pb::LiveJob run_of(const pb::JobRow& row) {
  pb::LiveJob run;
  run.set_job(row.job());
  run.set_run(row.run());
  run.set_epoch(row.epoch());
  *run.mutable_assignments() = row.assignments();
  return run;
}

std::optional<KeptRun> kept_run(const pb::JobRow& row) {
  if (row.frozen_digest().empty()) return std::nullopt;
  return KeptRun{row.ended_at_ms(), run_of(row)};
}

}  // namespace muster::roles::server
