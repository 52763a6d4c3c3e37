#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/ended_run.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "eval/task_data.h"
#include "host/scores/final_answers.h"
#include "host/scores/response_set.h"
#include "host/scores/scorer.h"
#include "wire/pb.h"

// Applies a scorer on this machine to answers that a pool has stored (docs/reference/answers.md).
namespace muster::client {

// Reads the value of --scorer. Empty: the targets decide. kInvalidArgument: it is neither the name
// of a scorer nor FILE.py:NAME.
Result<host::Grading> parse_scorer(const std::string& text);

// kUnsupported if the scorer cannot use the targets of one of these generating tasks.
Status check_targets_fit(const host::Grading& grading, const std::vector<eval::TaskData>& tasks);

// The responses to each item of the task; none for an item that failed. With `scores`, it also
// collects what the pool stores of each item's score.
Result<std::vector<roles::Responses>> read_settled(wire::ItemCursor answers,
                                                   const eval::TaskData& task,
                                                   pb::ItemScores* scores = nullptr);

// Adds muster_acc and the grades to a task of a run that is done, as host::add_grades() does.
// If `scores` has no items, it first gets the stored ones.
Status grade_stored_task(const EndedRun& run, const eval::TaskData& task, uint32_t repeats,
                         const host::Grading& grading, pb::TaskResult& result,
                         pb::ItemScores& scores);

// The run, which is done, with muster_acc from `grading`. The pool keeps its own scores. A task
// that the scorer does not suit gets a note, and it is an error if that applies to all.
Result<ScoredRun> regrade_run(PoolClient& pool, const pb::JobRow& row,
                              const host::Grading& grading);

// Whether the job asks for the scorer math, and its coordinator could not apply that.
bool lacks_requested_math(const pb::JobRow& row);

}  // namespace muster::client
