#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "host/scores/scorer.h"
#include "roles/role.h"
#include "wire/pb.h"

namespace muster::host {

// The tasks that got no question of a subset, by name.
using OmittedTasks = std::map<std::string, eval::Subset::OmittedTask>;
OmittedTasks omitted_tasks_of(const std::vector<eval::TaskData>& tasks);

// Adds each group that has a task in `result`. As in lm-eval, a pooled metric is the mean over the
// group's tasks with the pooled standard error; it is omitted if a task lacks it. Metrics over
// --repeats are always pooled, because a scorer's standard error is that of one round.
// A group that asks only for metrics that its tasks lack gets their muster_acc, if they have it.
// A group with an incomplete task is incomplete. `earlier` has further tasks of the groups.
// A group that weights its tasks equally has no metrics if one of them is `omitted`, because small
// tasks are omitted more often than large ones.
void add_group_results(const std::vector<GroupScores>& groups, uint32_t repeats,
                       pb::JobResult& result, const roles::ScoredTasks& earlier = {},
                       const OmittedTasks& omitted = {});

// The names of these tasks, and of every group that contains one of them.
std::set<std::string> with_their_groups(std::set<std::string> names,
                                        const std::vector<GroupScores>& groups);

// Gives each group with metrics the muster_acc of all its tasks' documents, in place of an earlier
// one. Every task of the group must have it.
void add_group_grades(pb::JobResult& result, const roles::ScoredTasks& earlier = {});

}  // namespace muster::host
