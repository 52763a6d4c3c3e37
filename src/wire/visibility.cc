#include "wire/visibility.h"

#include <algorithm>

#include "base/name_key.h"
#include "compat/phrases.h"
#include "wire/route.h"

namespace muster::wire {

JobViewer job_viewer_of(const pb::Holder& holder) {
  const pb::PoolRole role = holder.role();
  return {.sees_all = role == pb::POOL_ROLE_OPERATOR || role == pb::POOL_ROLE_COORDINATOR,
          .name = role == pb::POOL_ROLE_RESEARCHER ? holder.owner() : ""};
}

bool may_see(const JobViewer& viewer, const pb::JobRow& job) {
  if (!job.request().is_private() || viewer.sees_all) return true;
  const std::string key = muster::key_of(viewer.name);
  return !key.empty() && key == muster::key_of(job.researcher());
}

bool may_read_restricted(const JobViewer& viewer, const pb::JobRow& job, const pb::PoolRow& pool) {
  if (viewer.sees_all) return true;
  const std::string key = muster::key_of(viewer.name);
  if (key.empty()) return false;
  if (route_of(job.request()).is_upload()) return key == muster::key_of(job.researcher());
  const auto& readers = pool.gated_readers();
  return std::any_of(readers.begin(), readers.end(), [&](const std::string& reader) {
    return reader == "*" || muster::key_of(reader) == key;
  });
}

bool is_private(const pb::Charge& charge) {
  return charge.is_private() || compat::is_private_difference(charge.difference());
}

}  // namespace muster::wire
