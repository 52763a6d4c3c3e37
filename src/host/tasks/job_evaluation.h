#pragma once

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "host/scores/sample_scores.h"
#include "wire/pb.h"

namespace muster::host {

// What wire::merge_scores() adds to a run.
struct JobEvaluation {
  pb::JobResult result;
  std::vector<pb::ItemScores> items;  // Of the tasks whose items cannot be judged one by one.
};

// Appends a task with the score of each item. `repeats` is the job's. kDataLoss: a document does
// not have one score per sample.
Status add_task_scores(const eval::TaskData& task, TaskScores scores, uint32_t repeats,
                       JobEvaluation& evaluation);

// The same for each task that has scores, in the order of `tasks`, and for their groups.
Result<JobEvaluation> evaluation_from_scores(const std::vector<eval::TaskData>& tasks,
                                             JobScores scores, uint32_t repeats);

}  // namespace muster::host
