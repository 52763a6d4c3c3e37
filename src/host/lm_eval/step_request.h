#pragma once

#include "base/json.h"
#include "base/result.h"
#include "host/lm_eval/task_process.h"
#include "wire/pb.h"

namespace muster::host {

// The child's request.json for a job. With `stock_only` it has no path that a researcher chose, so
// a directory's chat template and metadata fail with Cause::kNeedsClient.
Result<Json> step_request(const LmEvalSettings& settings, const pb::JobRow& job);

}  // namespace muster::host
