#include "roles/server/state/list_changes.h"

#include <utility>

namespace muster::roles::server {

void ListChanges::Log::note(const std::string& job, uint64_t revision) {
  by_revision.erase(std::exchange(by_job[job], revision));
  by_revision[revision] = job;
  if (by_revision.size() <= kMaxJobs) return;
  const auto oldest = by_revision.begin();
  forgotten = oldest->first;
  by_job.erase(oldest->second);
  by_revision.erase(oldest);
}

bool ListChanges::Log::add_to(ChangedJobs& changed) const {
  if (changed.since < forgotten) return false;
  for (auto next = by_revision.upper_bound(changed.since); next != by_revision.end(); ++next)
    changed.jobs.insert(next->second);
  return true;
}

std::optional<ChangedJobs> ListChanges::since(uint64_t revision, bool with_kept) const {
  ChangedJobs changed{revision, {}};
  if (revision == 0 || !live_.add_to(changed)) return std::nullopt;
  if (with_kept && !kept_.add_to(changed)) return std::nullopt;
  return changed;
}

}  // namespace muster::roles::server
