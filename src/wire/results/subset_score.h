#pragma once

#include <set>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "wire/pb.h"
#include "wire/results/task_notes.h"

// What a result says about --subset (docs/reference/subsets.md).
namespace muster::wire {

// Sets the result's `subset`, if the task has one.
void describe_subset(const eval::TaskData& task, pb::TaskResult& result);

// Whether the score of this task or group is from a random part of its questions.
inline bool is_subset(const pb::TaskResult& task) {
  return task.subset().drawn() > 0 && task.subset().drawn() < task.subset().questions();
}

// "200 random of 14042 questions".
std::string subset_in_words(const pb::TaskResult& task);

// The tasks of the request that got no question, as far as these scores show them.
std::set<std::string> omitted_tasks(const pb::JobResult& scores);

// The number of the request's tasks that get a score, as far as the run's scores show it.
int count_asked_tasks(const pb::JobRow& run);

// The notes for each requested task or group that is a subset, and for its omitted tasks.
ResultNotes subset_notes(const pb::JobResult& result);

}  // namespace muster::wire
