#pragma once

#include "eval/task_data.h"
#include "wire/pb.h"
#include "wire/results/task_answers.h"

namespace muster::wire {

// Counts the texts of one task that never finished thinking, and adds notes where thinking is
// mistaken for the answer. It reads the texts that have no end of thinking.
void add_thinking(const pb::JobRow& row, const eval::TaskData& task, const TaskAnswers& answers,
                  pb::TaskResult& out);

}  // namespace muster::wire
