#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/ended_run.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "client/scored_responses.h"
#include "eval/task_data.h"
#include "host/scores/final_answers.h"
#include "host/scores/response_set.h"
#include "host/scores/scorer.h"
#include "host/scores/task_grades.h"
#include "wire/pb.h"

// Applies a scorer on this machine to answers that a pool has stored (docs/reference/answers.md).
namespace muster::client {

// Reads a value of --scorer that is no judge. Empty: the targets decide. kInvalidArgument: it is
// neither the name of a scorer nor FILE.py:NAME.
Result<host::Grading> parse_scorer(const std::string& text);

// kUnsupported if the scorer cannot use the targets of one of these generating tasks.
Status check_targets_fit(const host::Grading& grading, const std::vector<eval::TaskData>& tasks);

// The responses to each item of the task; none for an item that failed. With `scores`, it also
// collects what the pool stores of each item's score.
Result<std::vector<roles::Responses>> read_settled(wire::ItemCursor answers,
                                                   const eval::TaskData& task,
                                                   pb::ItemScores* scores = nullptr);

struct GradedTask {
  ScoredResponses responses;  // Without texts if the task does not only generate them.
  host::TaskGrading applied;
};

// Applies host::grade_task() to a task of an ended run. A task with an overlaid grading keeps that.
// If `scores` has no items, it first gets the stored ones. Documents with a failed item are removed
// from it, with a note.
Result<GradedTask> grade_stored_task(wire::ItemCursor answers, const eval::TaskData& task,
                                     const pb::JobRow& run, const host::Grading& grading,
                                     pb::TaskResult& result, pb::ItemScores& scores);

struct RunGrading {
  host::Grading grading;  // Automatic: the overlaid grading, or else the job's scorer.
  std::string rubric;
  bool shows_images = false;                         // The judge gets those of the run.
  bool leads = false;                                // As in pb::Grading.
  std::string only;                                  // A task or a group. Empty: all.
  std::function<Status(const GradedTask&)> on_task;  // May be empty.
};

// Grades the generating tasks of an ended run. Unless the grading is automatic, it is overlaid on
// the result and kept with the run; `pool.on_news` says why if it cannot be kept. A task that the
// scorer does not suit gets a note, and it is an error if that applies to all.
Result<ScoredRun> grade_run(PoolClient& pool, const pb::JobRow& row, const RunGrading& asked);

// Replaces the muster_acc of the run's finished task `task.task`, and of its groups, with that of
// the current rules. Returns the scores of all its items, and stores nothing. The scorer stays the
// same, and a judge's stored verdicts are reused.
//
// On an error the row is unchanged. kUnsupported: the rules now miss a text that the judge has not
// seen, or this machine lacks the scorer. Other errors are those of `answers`.
Result<pb::ItemScores> regrade_by_current_rules(wire::ItemCursor answers,
                                                const eval::TaskData& task, pb::JobRow& run);

// The same for a server. It starts no process, so it lacks the scorer math.
Result<pb::ItemScores> regrade_without_python(wire::ItemCursor answers, const eval::TaskData& task,
                                              pb::JobRow& run);

// Whether the job asks for the scorer math, and its coordinator could not apply that.
bool lacks_requested_math(const pb::JobRow& row);

}  // namespace muster::client
