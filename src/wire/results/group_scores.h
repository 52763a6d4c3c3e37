#pragma once

#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// Whether some of the group's tasks lack its main metric, as in lm-eval's `leaderboard`. That
// metric is then not the group's score.
bool has_partial_metrics(const pb::JobResult& result, const pb::GroupResult& group);

// The groups of a result that have a score, parents first. Each is its entry_as_task() with notes.
std::vector<pb::TaskResult> group_scores(const pb::JobResult& result);

// The groups and tasks that have a score and are not part of a group that has one: mmlu, but
// not its subjects. An incomplete group is not returned, and neither are its tasks.
std::vector<pb::TaskResult> outermost_scores(const pb::JobResult& result);

}  // namespace muster::wire
