#include "wire/visibility.h"

#include "base/name_key.h"
#include "compat/phrases.h"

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

bool is_private(const pb::Charge& charge) {
  return charge.is_private() || compat::is_private_difference(charge.difference());
}

}  // namespace muster::wire
