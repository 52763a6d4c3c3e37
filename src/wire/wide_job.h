#pragma once

#include "wire/pb.h"

// A wide job has more than 256 tasks. Its row can take megabytes, so lists and frequent calls use
// an abridged row.
namespace muster::wire {

// More than 256.
bool has_many_tasks(const pb::JobRow& row);

// A copy without the request's tasks and groups, and without `result`, `partial` and `appended`.
// Its cost does not depend on them.
pb::JobRow without_tasks(const pb::JobRow& row);

// The row itself, unless it has many tasks or would nearly fill a list. Otherwise it has
// `abridged`, only the first few tasks and their scores, and no scores of groups. The request's
// last task is then a phrase such as "and 2492 more", so that no client presents the
// list as complete. No abridged row has `appended`.
pb::JobRow abridged(const pb::JobRow& row);

}  // namespace muster::wire
