#pragma once

#include <map>
#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// For each task of a requested built-in group, that group. Empty if lm-eval builds the tasks.
std::map<std::string, std::string> built_in_groups_of(const pb::JobRequest& request);

// The request's tasks as a user would name them: a requested group stands for all of its tasks.
std::vector<std::string> selection_of(const pb::JobRequest& request);

}  // namespace muster::wire
