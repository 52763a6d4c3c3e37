#pragma once

#include <cstdint>
#include <vector>

#include "host/scores/scorer.h"
#include "wire/pb.h"

namespace muster::host {

// Adds each group that has a task in `result`. As in lm-eval, a pooled metric is the mean over the
// group's tasks with the pooled standard error; it is omitted if a task lacks it. Metrics over
// --repeats are always pooled, because a scorer's standard error is that of one round.
void add_group_results(const std::vector<GroupScores>& groups, uint32_t repeats,
                       pb::JobResult& result);

}  // namespace muster::host
