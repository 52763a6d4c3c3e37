#pragma once

#include <vector>

#include "base/result.h"
#include "cli/experiments/recorded_command.h"
#include "cli/jobs/job_output.h"
#include "cli/jobs/run_plan.h"
#include "client/pool_client.h"

namespace muster::cli {

// Submits one job for each model and plan, follows them and prints the results. While the pool's
// limit on running jobs or its quota for shared weights is reached, the remaining models wait here;
// a single job is refused. Sweep::exit_status() describes the errors.
Status run_sweep(client::PoolClient& pool, const std::vector<RunPlan>& plans,
                 const JobOutput& output, const RecordedCommand& command);

// Submits the jobs and prints their ids, one a line, without waiting for them or for a limit.
Status submit_and_detach(client::PoolClient& pool, const std::vector<RunPlan>& plans, bool json,
                         const RecordedCommand& command);

}  // namespace muster::cli
