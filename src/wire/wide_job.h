#pragma once

#include "wire/pb.h"

// A wide job has more than 256 tasks, more than 64 groups, or a task or group whose name exceeds 64
// bytes. Its server and coordinator need FEATURE_WIDE_JOBS. Its row can take megabytes, so lists
// and frequent calls use an abridged row.
namespace muster::wire {

bool is_wide(const pb::JobRequest& request);
bool is_wide(const pb::ResolvedTasks& tasks);
// More than 256.
bool has_many_tasks(const pb::JobRow& row);

// A copy without the request's tasks and groups, and without `result`, `partial` and `appended`.
// Its cost does not depend on them.
pb::JobRow without_tasks(const pb::JobRow& row);

// The row itself, unless it has many tasks or would nearly fill a list. Otherwise it has
// `abridged`, only the first few tasks and their scores, and no scores of groups. The request's
// last task is then a phrase such as "and 2492 more", so that no client of any release presents the
// list as complete. No abridged row has `appended`.
pb::JobRow abridged(const pb::JobRow& row);

}  // namespace muster::wire
