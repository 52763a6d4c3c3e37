#pragma once

#include <vector>

#include "base/result.h"
#include "client/job_request.h"
#include "eval/task_data.h"

namespace muster::client {

// Returns the error with which the job would fail once its tasks are built: --repeats without
// sampling, or thinking with log-likelihoods. It reads no data. It checks `files`, and those of
// `run.tasks` that are built in, also if lm-eval builds them. Other names pass.
Status check_options_fit_tasks(const RunOptions& run, const std::vector<eval::TaskData>& files);

}  // namespace muster::client
