#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// The request's tasks as a user would name them: a requested group stands for all of its tasks.
std::vector<std::string> selection_of(const pb::JobRequest& request);

}  // namespace muster::wire
