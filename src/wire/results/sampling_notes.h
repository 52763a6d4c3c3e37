#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/results/task_answers.h"

namespace muster::wire {

// Sets `out.generation` to the numbers and switches that applied to the task's first text. Stop
// strings and a user's markers are left out, because a result is public, and so are the settings
// that a server has refused. Adds a note if those settings leave sampling no choice, or if all
// samples of each document are equal. Returns whether they are equal although there was a choice.
bool add_sampling(const pb::JobRow& row, const TaskAnswers& answers, pb::TaskResult& out);

// How the run's chat tasks were sampled, in a few lines. None if it has no such task.
std::vector<std::string> protocol_lines(const pb::JobRow& run);

}  // namespace muster::wire
