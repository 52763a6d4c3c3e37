#include "roles/server/permissions.h"

#include <string>

#include "base/name_key.h"
#include "wire/pool_role.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/visibility.h"

namespace muster::roles::server {
namespace {

bool is_for_operators(const pb::Envelope& call) {
  switch (call.body_case()) {
    case pb::Envelope::kSubmit:
    case pb::Envelope::kWatch:
    case pb::Envelope::kListJobs:
    case pb::Envelope::kGetStatus:
    case pb::Envelope::kCancelJob:
    case pb::Envelope::kChangeJob:
    case pb::Envelope::kWhy:
    case pb::Envelope::kGetItems:
    case pb::Envelope::kAppend:
    case pb::Envelope::kAskWeights:
    case pb::Envelope::kAskPages:
      return false;
    // An owner may do these to their own machines (machine_calls.h).
    case pb::Envelope::kRemoveMachine:
      return call.remove_machine().quarantine();
    case pb::Envelope::kPardon:
      return !call.pardon().resume();
    default:
      return true;
  }
}

}  // namespace

Status may_ask(const pb::Envelope& call) {
  const pb::PoolRole role = call.holder().role();
  if (role == pb::POOL_ROLE_OPERATOR) return {};
  if (!call.ask_weights().machine().empty()) {
    if (role == pb::POOL_ROLE_WORKER) return {};
    return fail(Code::kPermission, "only a worker may download shared weights");
  }
  if (call.has_ask_pages() && role == pb::POOL_ROLE_COORDINATOR) return {};
  if (call.get_status().demand_only() && role == pb::POOL_ROLE_WORKER) return {};
  const bool pauses = call.remove_machine().pause() && !call.remove_machine().quarantine();
  if (role == pb::POOL_ROLE_WORKER && (pauses || call.pardon().resume())) return {};
  if (role != pb::POOL_ROLE_RESEARCHER) {
    return fail(Code::kPermission, "a " + std::string(wire::to_word(role)) +
                                       "'s certificate cannot make this request; use a "
                                       "researcher's token");
  }
  if (!is_for_operators(call)) return {};
  return fail(Code::kPermission, "only an operator of the pool may do that");
}

std::string researcher_of(const pb::Holder& holder) {
  return holder.role() == pb::POOL_ROLE_RESEARCHER ? holder.owner() : "";
}

pb::Holder acting_holder(const pb::Envelope& call) {
  const std::string& name = call.has_submit()       ? call.submit().acting_for()
                            : call.has_change_job() ? call.change_job().acting_for()
                                                    : call.cancel_job().acting_for();
  pb::Holder holder = call.holder();
  if (name.empty() || holder.role() != pb::POOL_ROLE_OPERATOR) return holder;
  holder.set_role(pb::POOL_ROLE_RESEARCHER);
  holder.set_owner(name);
  return holder;
}

Status may_cancel(const pb::Holder& holder, const pb::JobRow& job) {
  if (holder.role() == pb::POOL_ROLE_OPERATOR) return {};
  if (!job.researcher().empty() && is_same_name(holder.owner(), job.researcher())) return {};
  if (job.researcher().empty())
    return fail(Code::kPermission, "only an operator may cancel that job");
  return fail(Code::kPermission,
              "that job belongs to another user; only they or an operator may cancel it");
}

Status may_read_items(const pb::Holder& holder, const pb::JobRow& job) {
  if (!wire::route_of(job).is_upload() || wire::is_owner(wire::job_viewer_of(holder), job))
    return {};
  return fail(Code::kPermission, "job " + job.job() +
                                     " is another user's upload; only its owner or an operator may "
                                     "read its requests and answers");
}

}  // namespace muster::roles::server
