#pragma once

#include <functional>

#include "base/result.h"
#include "cli/jobs/run_plan.h"
#include "client/pool_client.h"

namespace muster::cli {

using SubmitRequest = std::function<Status(const pb::JobRequest&)>;

// Uploads what the job needs and passes its request to `submit`. If the pool cannot build the
// tasks, it tries once more: with this machine's lm-eval, or without tinyHellaswag's examples.
// Messages go to `pool.on_news`.
Status submit_job(client::PoolClient& pool, const RunPlan& plan, const pb::JobRequest& pinned,
                  const SubmitRequest& submit);

// The same, but this machine's lm-eval builds the tasks. `reason` is for the user.
Status submit_built_here(client::PoolClient& pool, const RunPlan& plan, pb::JobRequest request,
                         const std::string& reason, const SubmitRequest& submit);

// Fails for a name of a task that neither the pool nor this machine can run. It submits nothing.
Status check_task_names(client::PoolClient& pool, const RunPlan& plan,
                        const pb::JobRequest& pinned);

// The same without a server, as far as this machine can tell. It asks lm-eval if that is installed,
// which takes seconds. Otherwise it finds only misspellings of built-in tasks.
Status check_task_names_offline(const RunPlan& plan);

}  // namespace muster::cli
