#pragma once

#include <functional>
#include <string>

#include "wire/pb.h"

// Who may see a private job (docs/pools/private-runs.md). Privacy is part of a job's id, so all
// runs of a job are visible to the same users.
namespace muster::wire {

// The user who asks about jobs. The default is an anonymous visitor.
struct JobViewer {
  bool sees_all = false;  // An operator, a coordinator or the pool itself.
  std::string name;       // Empty: the viewer owns no job.

  static JobViewer all_seeing() { return {.sees_all = true, .name = ""}; }
};

JobViewer job_viewer_of(const pb::Holder& holder);

// The visibility check: a job is public, or the viewer is its owner or an operator. A job that
// fails it must be treated as one that does not exist. io/database/schema/private_jobs.h has it in
// SQL.
bool may_see(const JobViewer& viewer, const pb::JobRow& job);

// Replaces the details of a charge in a private job. A machine's record outlives the job and is
// shown to everyone, so the details stay in the job's own event log.
inline constexpr const char* kPrivateDifference = "an item of a private run";

bool is_private(const pb::Charge& charge);

}  // namespace muster::wire
