#pragma once

#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::host {

// Applies the request's think_end_token and --repeats to tasks that have just been built, whatever
// built them. kUnsupported: one of them cannot apply to a task.
Status apply_thinking_and_repeats(const pb::JobRequest& request,
                                  std::vector<eval::TaskData>& tasks);

}  // namespace muster::host
