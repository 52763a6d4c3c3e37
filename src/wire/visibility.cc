#include "wire/visibility.h"

#include "base/name_key.h"
#include "compat/phrases.h"
#include "wire/route.h"

namespace muster::wire {

bool has_paths(const pb::ModelPin& model) {
  return !model.path().empty() || !model.options().adapter().path().empty() ||
         !model.options().tokenizer().path().empty();
}

JobViewer job_viewer_of(const pb::Holder& holder) {
  const pb::PoolRole role = holder.role();
  return {.sees_all = role == pb::POOL_ROLE_OPERATOR || role == pb::POOL_ROLE_COORDINATOR,
          .name = role == pb::POOL_ROLE_RESEARCHER ? holder.owner() : ""};
}

bool is_lab_run(const pb::JobRow& run) {
  return route_of(run.request()).is_upload() || has_paths(run.model());
}

bool is_hidden_from_visitors(const pb::JobRow& run) {
  return is_lab_run(run) && !run.is_published() && !run.has_published_scores();
}

bool may_see(const JobViewer& viewer, const pb::JobRow& job) {
  if (viewer.sees_all) return true;
  if (job.request().is_private()) {
    const std::string key = muster::key_of(viewer.name);
    return !key.empty() && key == muster::key_of(job.researcher());
  }
  return !viewer.is_visitor || !is_hidden_from_visitors(job) ||
         (viewer.has_link && viewer.has_link(job));
}

std::string shown_user_name(const JobViewer& viewer, const std::string& name) {
  const bool is_withheld =
      viewer.withheld_names != nullptr && viewer.withheld_names->contains(muster::key_of(name));
  return is_withheld ? "(former user)" : name;
}

bool is_private(const pb::Charge& charge) {
  return charge.is_private() || compat::is_private_difference(charge.difference());
}

}  // namespace muster::wire
