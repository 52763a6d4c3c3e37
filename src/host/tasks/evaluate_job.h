#pragma once

#include "base/result.h"
#include "host/tasks/job_evaluation.h"
#include "roles/role.h"

namespace muster::host {

// Carries out an Evaluate command. The result has the groups, and for each task, in order, only
// `task`, `metrics`, `documents_digest` and `note`. The note says why a metric is missing; it does
// not repeat the task's own note. Every value is finite. A bootstrap can take seconds.
//
// kDataLoss if the responses do not match the items. kUnsupported for an unknown group.
Result<JobEvaluation> evaluate_job(const roles::Evaluate& command);

// The event that answers the command.
roles::Evaluated to_event(const roles::Evaluate& command, Result<JobEvaluation> evaluation);

}  // namespace muster::host
